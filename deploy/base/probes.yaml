# How the kubelet sees whether a container works, without a port on the host's network. /usr/local/bin/healthy
# reads files that the programs write.
# The operator completes a pass at least once a minute, and the relay every 10 s. A node that was suspended
# continues with old files, so only several failures in a row restart a container.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
spec:
  template:
    spec:
      initContainers:
        # Without a startup probe, because the operator starts after this container, and bluetoothd waits for the
        # operator. Until then the container is alive, but not ready.
        - name: bluetoothd
          # Its main loop answers. The call does not reach a radio.
          livenessProbe:
            exec:
              command:
                - sh
                - -c
                - >-
                  [ ! -e /var/lib/bluetooth/restored ] || exec dbus-send --system --print-reply
                  --reply-timeout=5000 --dest=org.bluez / org.freedesktop.DBus.Peer.Ping
            periodSeconds: 60
            timeoutSeconds: 10
            failureThreshold: 3
          readinessProbe:
            exec:
              command: [dbus-send, --system, --print-reply, --reply-timeout=5000, --dest=org.bluez, /,
                        org.freedesktop.DBus.Peer.Ping]
            periodSeconds: 30
            timeoutSeconds: 10
      containers:
        - name: operator
          startupProbe:
            exec: {command: [healthy, alive, "180"]}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 18
          livenessProbe:
            exec: {command: [healthy, alive, "180"]}
            periodSeconds: 60
            timeoutSeconds: 10
            failureThreshold: 3
          # Registered with the kubelet, and all objects read. A missing radio is no reason to be unready: the
          # operator publishes it with a taint.
          readinessProbe:
            exec: {command: [healthy, ready]}
            timeoutSeconds: 10
        # Without a liveness probe, because it cannot answer while bluetoothd is away, and a restart would
        # disconnect its clients for nothing.
        - name: media-bus
          readinessProbe:
            exec:
              command:
                - sh
                - -c
                - >-
                  [ ! -e /run/dbus/system_bus_socket ] || exec dbus-send
                  --bus=unix:path=/var/run/bluetooth.liken.sh/dbus/system_bus_socket --print-reply
                  --reply-timeout=5000 --dest=org.freedesktop.DBus / org.freedesktop.DBus.GetId
            periodSeconds: 30
            timeoutSeconds: 10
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
          startupProbe:
            exec: {command: [healthy, alive, "180"]}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 18
          livenessProbe:
            exec: {command: [healthy, alive, "180"]}
            periodSeconds: 60
            timeoutSeconds: 10
            failureThreshold: 3
          # /dev/uinput can be used.
          readinessProbe:
            exec: {command: [healthy, ready]}
            periodSeconds: 30
            timeoutSeconds: 10
