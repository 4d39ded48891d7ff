apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata:
  name: steady-pad
  namespace: default
spec:
  devices:
    requests:
      - name: controller
        exactly:
          deviceClassName: gamepad
          allocationMode: ExactCount
          count: 1
          tolerations:
            - key: bluetooth.liken.sh/disconnected
              operator: Exists
              effect: NoExecute
              tolerationSeconds: 600
    config:
      - requests: [controller]
        opaque:
          driver: bluetooth.liken.sh
          parameters:
            axes:
              ABS_RX: {fuzz: 4}
              ABS_RY: {fuzz: 4}
              ABS_X: {fuzz: 4, flat: 8}
              ABS_Y: {fuzz: 4, flat: 8}
