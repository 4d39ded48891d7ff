apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: one-player
  namespace: default
spec:
  spec:
    devices:
      requests:
        - name: gamepads
          exactly:
            deviceClassName: game
            # For a game with more players, increase this number.
            count: 1
            # The pod also starts and keeps running while the gamepad is off.
            tolerations:
              - key: bluetooth.liken.sh/disconnected
                operator: Exists
                effect: NoExecute
