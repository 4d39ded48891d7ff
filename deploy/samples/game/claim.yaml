apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: up-to-four-players
  namespace: default
spec:
  spec:
    devices:
      requests:
        - name: gamepads
          # The first of these that the free gamepads allow. With the toleration, the pod also starts
          # and keeps running while a gamepad is off.
          firstAvailable:
            - name: four
              deviceClassName: game
              allocationMode: ExactCount
              count: 4
              tolerations: [{key: bluetooth.liken.sh/disconnected, operator: Exists, effect: NoExecute}]
            - name: three
              deviceClassName: game
              allocationMode: ExactCount
              count: 3
              tolerations: [{key: bluetooth.liken.sh/disconnected, operator: Exists, effect: NoExecute}]
            - name: two
              deviceClassName: game
              allocationMode: ExactCount
              count: 2
              tolerations: [{key: bluetooth.liken.sh/disconnected, operator: Exists, effect: NoExecute}]
            - name: one
              deviceClassName: game
              allocationMode: ExactCount
              count: 1
              tolerations: [{key: bluetooth.liken.sh/disconnected, operator: Exists, effect: NoExecute}]
      config:
        - opaque:
            driver: bluetooth.liken.sh
            parameters:
              # A gamepad gets the lowest free player number at its first press.
              order: switchedOn
              lights: {player: 1}
