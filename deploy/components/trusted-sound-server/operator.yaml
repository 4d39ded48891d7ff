apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
spec:
  template:
    spec:
      containers:
        - name: media-bus
          env:
            - name: TRUSTED_SOUND_SERVER
              value: "true"
