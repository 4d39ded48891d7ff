# The alerts. docs/how-to/alerts.md says how to receive them.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
  labels:
    app.kubernetes.io/name: bluetooth-operator
    app.kubernetes.io/part-of: bluetooth.liken.sh
spec:
  groups:
    - name: bluetooth.liken.sh
      rules:
        - alert: BluetoothOperatorDown
          expr: up{job="bluetooth-operator"} == 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              Prometheus cannot read the metrics of the Bluetooth operator on node {{ $labels.node }}.
            description: >-
              While the operator is down, new pods with controllers do not start, and while its whole pod is
              down, running pods get no input. If the pod does not run, describe it to see why. If it runs,
              look for "cannot serve metrics" in its log, and check that Prometheus can reach port 9477 of the
              node.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothNodeProblem
          expr: bluetooth_node_problem == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              Node {{ $labels.node }} has no Bluetooth radio, or cannot use one of its radios:
              {{ $labels.reason }}.
            description: >-
              Run "kubectl describe node {{ $labels.node }}", whose events say what to do. If you have removed
              the radio for good, unpair its devices and delete its Adapter. An Adapter with spec.unused
              raises no alert.
            runbook: docs/reference/devices.md#adapter
        - alert: BluetoothRadioHung
          expr: increase(bluetooth_adapter_hangs_total[1h]) > 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: >-
              Radio {{ $labels.adapter }} on node {{ $labels.node }} stopped answering within the last hour.
            description: >-
              That has disconnected its controllers. The operator resets the radio, and "kubectl get adapters"
              shows whether it is ready again. If it is not, unplug it and plug it in again, or restart the
              node.
            runbook: docs/how-to/troubleshooting.md#the-radio-stops-answering
        - alert: BluetoothRelayDown
          expr: bluetooth_relay_up == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: >-
              The relay on node {{ $labels.node }} does not answer. Pods there receive no input.
            description: >-
              Find the node's pod of the DaemonSet uinputrelay. Its events and its log say why.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothApiServerLost
          expr: bluetooth_api_server_up == 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              The operator on node {{ $labels.node }} cannot use the API server, so it neither pairs,
              blocks nor unpairs controllers.
            description: >-
              Running pods keep their controllers. To see the cause, run "bluetooth-operator doctor" in the
              container operator of the operator's pod on that node.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothDriverNotRegistered
          expr: draplugin_registered{driver="bluetooth.liken.sh"} == 0
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: >-
              The kubelet on node {{ $labels.node }} has not registered the Bluetooth driver.
              New pods with controllers do not start there.
            description: >-
              The operator's log says what it is waiting for. Usually the kubelet uses another root folder
              than the manifests expect, so install with the component for your kind of cluster.
            runbook: docs/how-to/troubleshooting.md#the-pod-does-not-start
        - alert: BluetoothDevicesNotPublished
          expr: increase(draplugin_publish_failures_total{driver="bluetooth.liken.sh"}[15m]) > 5
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              The operator on node {{ $labels.node }} cannot write its ResourceSlice: {{ $labels.cause }}.
            description: >-
              The scheduler uses old information about the controllers. The operator's log shows the error. If
              it is Forbidden, restore the operator's permissions by repeating your installation with the same
              options.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothTaintsDropped
          # On Kubernetes 1.34, taints have to stay off: docs/start/install.md.
          expr: bluetooth_device_taints_supported == 0 unless bluetooth_kubernetes_minor_version == 34
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: >-
              The API server discards device taints, so a pod can be scheduled with a controller
              that it cannot use.
            description: >-
              No pod is evicted either. Update Kubernetes to 1.36, or switch taints on as the manual
              describes for 1.35.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothClaimRefused
          expr: increase(draplugin_claim_requests_total{driver="bluetooth.liken.sh", operation="prepare", result="error"}[5m]) > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              The operator on node {{ $labels.node }} keeps refusing a ResourceClaim, so the pod
              with that claim does not start.
            description: >-
              Find the pod that stays in ContainerCreating. "kubectl describe pod" shows the cause in its
              events.
            runbook: docs/how-to/troubleshooting.md#the-pod-does-not-start
        - alert: BluetoothActionsFailing
          # A conflict is normal, unless the action never succeeds.
          expr: >-
            increase(bluetooth_actions_total{result="error"}[15m]) > 5
            or increase(bluetooth_actions_total{result="conflict"}[15m]) > 5
            unless ignoring (result) increase(bluetooth_actions_total{result="ok"}[15m]) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              The operator's action {{ $labels.action }} keeps failing on node {{ $labels.node }}.
            description: >-
              The operator's log shows the error. The operator keeps retrying, and the errors of an overloaded
              API server often end by themselves.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothPassesFailing
          expr: increase(bluetooth_pass_failures_total[15m]) > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: >-
              The operator on node {{ $labels.node }} has an internal error and no longer applies changes.
            description: >-
              This is a bug. Save the traceback from the operator's log, delete its pod to start it again, and
              report the traceback.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothBondUnusable
          expr: bluetooth_peripherals{condition=~"Bonded|BondStored", status="False", reason!="SavingBond"} > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              {{ $value }} controllers of node {{ $labels.node }} have a problem with their
              Bluetooth keys: {{ $labels.reason }}.
            description: >-
              "kubectl get peripherals" shows which controller it is, and the message of its condition says
              what to do. Usually you have to pair it again.
            runbook: docs/reference/devices.md#peripheral
        - alert: BluetoothInputNodeFailed
          expr: bluetooth_peripheral_failed_input_nodes > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              Pods do not receive all input of controller {{ $labels.peripheral }} on node {{ $labels.node }}.
            description: >-
              "kubectl describe peripheral" shows the error. If another process has grabbed the device, find
              it with "sudo fuser -v /dev/input/event*" on the node, and stop it.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothControllerFlapping
          expr: max_over_time(bluetooth_peripheral_flapping[5m]) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              Controller {{ $labels.peripheral }} keeps losing its connection to node {{ $labels.node }}.
            description: >-
              Charge the controller, or move it closer to the radio. "kubectl describe peripheral" shows what
              else can help.
            runbook: docs/how-to/troubleshooting.md#the-controller-keeps-disconnecting
        - alert: BluetoothEventsLost
          expr: increase(bluetooth_peripheral_event_losses_total[10m]) > 5
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              Node {{ $labels.node }} is too busy to read all input of controller {{ $labels.peripheral }}.
            description: >-
              The relay corrects the state of all buttons afterwards, but short presses can be lost. Give the
              node less work, or raise the setting resources.relay.requests.cpu.
            runbook: docs/how-to/alerts.md#the-alerts
        - alert: BluetoothBatteryLow
          expr: bluetooth_peripheral_last_battery_ratio and bluetooth_peripheral_battery_low == 1
          for: 5m
          labels:
            severity: info
          annotations:
            summary: >-
              The battery of controller {{ $labels.peripheral }} is at {{ $value | humanizePercentage }}.
            description: >-
              Charge it. "kubectl bluetooth list" shows its name. The alert stays while the controller is off,
              and ends when it reports that it is charging or has reached 20 %.
            runbook: docs/how-to/power.md#batteries
