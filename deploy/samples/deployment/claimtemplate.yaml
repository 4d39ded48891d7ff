apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: remote
  namespace: default
spec:
  spec:
    devices:
      requests:
        - name: remote
          exactly:
            deviceClassName: bluetooth-input
            allocationMode: ExactCount
            count: 1
            selectors:
              - cel:
                  # A device lacks the attribute until it has connected once, so it needs a default.
                  expression: |
                    device.attributes["bluetooth.liken.sh"].?inputKind.orValue("") in ["keyboard", "remote"]
            tolerations:
              - key: bluetooth.liken.sh/disconnected
                operator: Exists
                effect: NoExecute
