# Remotes and keyboards for desktops, browsers and media players. docs/how-to/programs.md explains the parameters.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: kiosk
spec:
  selectors:
    - cel:
        expression: |
          device.driver == "bluetooth.liken.sh" &&
          device.attributes["bluetooth.liken.sh"].?inputKind.orValue("") in ["keyboard", "remote"]
  config:
    - opaque:
        driver: bluetooth.liken.sh
        parameters:
          discovery: [udev, names]
