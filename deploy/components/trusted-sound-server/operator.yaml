apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
spec:
  template:
    spec:
      containers:
        # kustomize puts the containers of a patch first, and kubectl logs shows the first one.
        - name: operator
        - name: media-bus
          env:
            - name: TRUSTED_SOUND_SERVER
              value: "true"
