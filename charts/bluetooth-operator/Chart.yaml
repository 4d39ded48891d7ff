apiVersion: v2
name: bluetooth-operator
description: Pair Bluetooth game controllers, remotes and keyboards with kubectl, and give each to one pod
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.34.0-0"
keywords: [bluetooth, gamepad, dra]
annotations:
  artifacthub.io/license: MIT
