# The alerts. docs/how-to/alerts.md says for each what it means and what to do.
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
            runbook: docs/how-to/alerts.md#bluetoothoperatordown
        - alert: BluetoothNodeProblem
          expr: bluetooth_node_problem == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              Node {{ $labels.node }} has no Bluetooth radio, or cannot use one of its radios:
              {{ $labels.reason }}.
            runbook: docs/how-to/alerts.md#bluetoothnodeproblem
        - alert: BluetoothRadioHung
          expr: increase(bluetooth_adapter_hangs_total[1h]) > 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: >-
              Radio {{ $labels.adapter }} on node {{ $labels.node }} stopped answering within the last hour.
            runbook: docs/how-to/alerts.md#bluetoothradiohung
        - alert: BluetoothRelayDown
          expr: bluetooth_relay_up == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: >-
              The relay on node {{ $labels.node }} does not answer. Pods there receive no input.
            runbook: docs/how-to/alerts.md#bluetoothrelaydown
        - alert: BluetoothApiServerLost
          expr: bluetooth_api_server_up == 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              The operator on node {{ $labels.node }} cannot use the API server, so it neither pairs,
              blocks nor unpairs controllers.
            runbook: docs/how-to/alerts.md#bluetoothapiserverlost
        - alert: BluetoothDriverNotRegistered
          expr: draplugin_registered{driver="bluetooth.liken.sh"} == 0
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: >-
              The kubelet on node {{ $labels.node }} has not registered the Bluetooth driver.
              New pods with controllers do not start there.
            runbook: docs/how-to/alerts.md#bluetoothdrivernotregistered
        - alert: BluetoothDevicesNotPublished
          expr: increase(draplugin_publish_failures_total{driver="bluetooth.liken.sh"}[15m]) > 5
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              The operator on node {{ $labels.node }} cannot write its ResourceSlice: {{ $labels.cause }}.
            runbook: docs/how-to/alerts.md#bluetoothdevicesnotpublished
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
            runbook: docs/how-to/alerts.md#bluetoothtaintsdropped
        - alert: BluetoothClaimRefused
          expr: increase(draplugin_claim_requests_total{driver="bluetooth.liken.sh", operation="prepare", result="error"}[5m]) > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              The operator on node {{ $labels.node }} keeps refusing a ResourceClaim, so the pod
              with that claim does not start.
            runbook: docs/how-to/alerts.md#bluetoothclaimrefused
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
            runbook: docs/how-to/alerts.md#bluetoothactionsfailing
        - alert: BluetoothPassesFailing
          expr: increase(bluetooth_pass_failures_total[15m]) > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: >-
              The operator on node {{ $labels.node }} has an internal error and no longer applies changes.
            runbook: docs/how-to/alerts.md#bluetoothpassesfailing
        - alert: BluetoothBondUnusable
          expr: bluetooth_peripherals{condition=~"Bonded|BondStored", status="False", reason!="SavingBond"} > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              {{ $value }} controllers of node {{ $labels.node }} have a problem with their
              Bluetooth keys: {{ $labels.reason }}.
            runbook: docs/how-to/alerts.md#bluetoothbondunusable
        - alert: BluetoothInputNodeFailed
          expr: bluetooth_peripheral_failed_input_nodes > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              Pods do not receive all input of controller {{ $labels.peripheral }} on node {{ $labels.node }}.
            runbook: docs/how-to/alerts.md#bluetoothinputnodefailed
        - alert: BluetoothControllerFlapping
          expr: max_over_time(bluetooth_peripheral_flapping[5m]) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: >-
              Controller {{ $labels.peripheral }} keeps losing its connection to node {{ $labels.node }}.
            runbook: docs/how-to/alerts.md#bluetoothcontrollerflapping
        - alert: BluetoothEventsLost
          expr: increase(bluetooth_peripheral_event_losses_total[10m]) > 5
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: >-
              Node {{ $labels.node }} is too busy to read all input of controller {{ $labels.peripheral }}.
            runbook: docs/how-to/alerts.md#bluetootheventslost
        - alert: BluetoothBatteryLow
          expr: bluetooth_peripheral_last_battery_ratio and bluetooth_peripheral_battery_low == 1
          for: 5m
          labels:
            severity: info
          annotations:
            summary: >-
              The battery of controller {{ $labels.peripheral }} is at {{ $value | humanizePercentage }}.
            runbook: docs/how-to/alerts.md#bluetoothbatterylow
