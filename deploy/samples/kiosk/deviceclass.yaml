# Remotes and keyboards for desktops, browsers and media players. docs/how-to/programs.md explains the parameters.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: kiosk
spec:
  selectors:
    - cel:
        # Headphones, mice and gamepads can have keys too. Some keyboards also have axes.
        expression: |
          device.driver == "bluetooth.liken.sh" &&
          has(device.attributes["bluetooth.liken.sh"].key) &&
          !has(device.attributes["bluetooth.liken.sh"].audioSink) &&
          device.attributes["bluetooth.liken.sh"].?icon.orValue("") != "input-mouse" &&
          (!has(device.attributes["bluetooth.liken.sh"].joystick) ||
          device.attributes["bluetooth.liken.sh"].?icon.orValue("") == "input-keyboard")
  config:
    - opaque:
        driver: bluetooth.liken.sh
        parameters:
          discovery: [udev, names]
