apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: gamepad
spec:
  # The devices that a claim can get.
  selectors:
    - cel:
        expression: |
          device.driver == "bluetooth.liken.sh" &&
          device.attributes["bluetooth.liken.sh"].?inputKind.orValue("") == "gamepad"
  # The events that the pod receives. The parameter inputs of a claim replaces this one.
  config:
    - opaque:
        driver: bluetooth.liken.sh
        parameters:
          apiVersion: bluetooth.liken.sh/v1alpha1
          kind: ControllerParameters
          inputs: [joystick]
