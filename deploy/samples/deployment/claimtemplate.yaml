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
            selectors:
              - cel:
                  # Headphones, mice and gamepads can have keys too. A device lacks the attributes
                  # that are not true of it, so test them with has().
                  expression: |
                    has(device.attributes["bluetooth.liken.sh"].key) &&
                    !has(device.attributes["bluetooth.liken.sh"].audioSink) &&
                    device.attributes["bluetooth.liken.sh"].?icon.orValue("") != "input-mouse" &&
                    (!has(device.attributes["bluetooth.liken.sh"].joystick) ||
                    device.attributes["bluetooth.liken.sh"].?icon.orValue("") == "input-keyboard")
            tolerations:
              - key: bluetooth.liken.sh/disconnected
                operator: Exists
                effect: NoExecute
      config:
        - requests: [remote]
          opaque:
            driver: bluetooth.liken.sh
            parameters:
              inputs: [key, keyboard]
