# How the kubelet sees whether a container works, without a port on the host's network. /usr/local/bin/healthy
# reads files that the programs write.
# Each probe starts runc, which costs more than the idle programs do, so probes are rare. The kubelet also runs a
# readiness probe when its container has started (UpdatePodStatus in pkg/kubelet/prober/prober_manager.go), and
# `healthy within` then waits, so the long period does not delay a pod. A startup probe would only add its own period.
# Only a kubelet that is younger than the period first waits a random part of it (run in worker.go).
# The operator completes a pass at least once a minute, and the relay every 10 s. A node that was suspended
# continues with old files, so only a second failure in a row restarts a container.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
spec:
  template:
    spec:
      initContainers:
        # bluetoothd waits for the operator, which starts after this container. Until then the container is
        # alive, but not ready.
        - name: bluetoothd
          # Its main loop answers. The call does not reach a radio.
          livenessProbe:
            exec:
              command:
                - sh
                - -c
                - >-
                  [ ! -e /var/lib/bluetooth/restored ] || exec healthy within 60 dbus-send --system --print-reply
                  --reply-timeout=5000 --dest=org.bluez / org.freedesktop.DBus.Peer.Ping
            periodSeconds: 120
            timeoutSeconds: 90
            failureThreshold: 2
          readinessProbe:
            exec:
              command: [healthy, within, "60", dbus-send, --system, --print-reply, --reply-timeout=5000,
                        --dest=org.bluez, /, org.freedesktop.DBus.Peer.Ping]
            periodSeconds: 60
            timeoutSeconds: 90
            failureThreshold: 1
      containers:
        - name: operator
          livenessProbe:
            exec: {command: [healthy, alive, "180"]}
            initialDelaySeconds: 60
            periodSeconds: 120
            timeoutSeconds: 10
            failureThreshold: 2
          # Registered with the kubelet, and all objects read. A missing radio is no reason to be unready: the
          # operator publishes it with a taint.
          readinessProbe:
            exec: {command: [healthy, within, "60", healthy, ready]}
            periodSeconds: 60
            timeoutSeconds: 90
            failureThreshold: 1
        # Without a liveness probe, because it cannot answer while bluetoothd is away, and a restart would
        # disconnect its clients for nothing.
        - name: media-bus
          readinessProbe:
            exec:
              command:
                - sh
                - -c
                - >-
                  [ ! -e /run/dbus/system_bus_socket ] || exec healthy within 60 dbus-send
                  --bus=unix:path=/var/run/bluetooth.liken.sh/dbus/system_bus_socket --print-reply
                  --reply-timeout=5000 --dest=org.freedesktop.DBus / org.freedesktop.DBus.GetId
            periodSeconds: 120
            timeoutSeconds: 90
            failureThreshold: 1
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: uinputrelay
  namespace: bluetooth-system
spec:
  template:
    spec:
      containers:
        - name: relay
          livenessProbe:
            exec: {command: [healthy, alive, "180"]}
            initialDelaySeconds: 60
            periodSeconds: 120
            timeoutSeconds: 10
            failureThreshold: 2
            # Otherwise a relay that hangs would get the long grace period of its pod.
            terminationGracePeriodSeconds: 30
          # /dev/uinput can be used.
          readinessProbe:
            exec: {command: [healthy, within, "60", healthy, ready]}
            periodSeconds: 60
            timeoutSeconds: 90
            failureThreshold: 1
