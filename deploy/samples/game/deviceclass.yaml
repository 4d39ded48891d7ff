# Gamepads for games, emulators and browsers, with rumble. docs/how-to/programs.md explains the parameters.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: game
spec:
  selectors:
    - cel:
        # Some keyboards have axes, so udev calls them joysticks too.
        expression: |
          device.driver == "bluetooth.liken.sh" &&
          has(device.attributes["bluetooth.liken.sh"].joystick) &&
          device.attributes["bluetooth.liken.sh"].?icon.orValue("") != "input-keyboard"
  config:
    - opaque:
        driver: bluetooth.liken.sh
        parameters:
          inputs: [joystick]
          discovery: [udev, names, joydev]
          feedback: [rumble]
