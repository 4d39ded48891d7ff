apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: kiosk-remote
  namespace: default
spec:
  spec:
    devices:
      requests:
        - name: remote
          exactly:
            deviceClassName: kiosk
            allocationMode: ExactCount
            count: 1
            # The pod also starts and keeps running while the remote is off.
            tolerations:
              - key: bluetooth.liken.sh/disconnected
                operator: Exists
                effect: NoExecute
