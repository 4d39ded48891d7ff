# Gamepads for games, emulators and browsers, with rumble. docs/how-to/programs.md explains the parameters.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: game
spec:
  selectors:
    - cel:
        expression: |
          device.driver == "bluetooth.liken.sh" &&
          device.attributes["bluetooth.liken.sh"].?inputKind.orValue("") == "gamepad"
  config:
    - opaque:
        driver: bluetooth.liken.sh
        parameters:
          # Some gamepads send a few of their buttons as keys. Motion sensors and touchpads stay out.
          inputs: [joystick, key, keyboard]
          wakePress: false
          discovery: [udev, names, joydev]
          feedback: [rumble]
