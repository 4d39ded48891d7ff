apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: two-players
  namespace: default
spec:
  spec:
    devices:
      requests:
        - name: gamepads
          exactly:
            deviceClassName: game
            allocationMode: ExactCount
            count: 2
            # The pod also starts and keeps running while a gamepad is off.
            tolerations:
              - key: bluetooth.liken.sh/disconnected
                operator: Exists
                effect: NoExecute
      config:
        - opaque:
            driver: bluetooth.liken.sh
            parameters:
              # The first gamepad shows this number, and the second one the next.
              lights: {player: 1}
