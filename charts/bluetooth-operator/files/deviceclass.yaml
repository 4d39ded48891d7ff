apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: bluetooth-input
spec:
  selectors:
    - cel:
        # Only input devices have the attribute "input"; the media bus does not. Use has(), because
        # reading an attribute that a device does not have aborts the whole allocation.
        expression: |
          device.driver == "bluetooth.liken.sh" &&
          has(device.attributes["bluetooth.liken.sh"].input)
