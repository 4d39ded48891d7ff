apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: media-bus
  namespace: default
spec:
  spec:
    devices:
      requests:
        - name: bus
          exactly:
            deviceClassName: bluetooth-media
            allocationMode: ExactCount
            count: 1
