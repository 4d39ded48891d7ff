apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata:
  name: living-room-pad
  namespace: default
spec:
  devices:
    requests:
      - name: controller
        exactly:
          deviceClassName: bluetooth-input
          allocationMode: ExactCount
          count: 1
          selectors:
            - cel:
                # has() is not necessary here, because every device of this class has an address.
                expression: |
                  device.attributes["bluetooth.liken.sh"].address == "A0:AB:51:33:B7:12"
          # The pod is evicted when the controller has been off for tolerationSeconds. Without that
          # field the pod keeps running. Do not tolerate other taints of this driver: they mean that
          # the pod would have no device to read, or the wrong one.
          tolerations:
            - key: bluetooth.liken.sh/disconnected
              operator: Exists
              effect: NoExecute
              tolerationSeconds: 30
