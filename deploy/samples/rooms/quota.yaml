# For the namespace of the kids' room. A DeviceClass that is not listed here is not limited.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: controllers
spec:
  hard:
    kids-room.deviceclass.resource.k8s.io/devices: "1"
    living-room.deviceclass.resource.k8s.io/devices: "0"
    bluetooth-input.deviceclass.resource.k8s.io/devices: "0"
    bluetooth-media.deviceclass.resource.k8s.io/devices: "0"
    game.deviceclass.resource.k8s.io/devices: "0"
    gamepad.deviceclass.resource.k8s.io/devices: "0"
    kiosk.deviceclass.resource.k8s.io/devices: "0"
