apiVersion: apps/v1
kind: Deployment
metadata:
  name: media-player
  namespace: default
spec:
  replicas: 1
  # Only one pod can claim a controller, so the old pod must end before the new one starts.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: media-player
  template:
    metadata:
      labels:
        app.kubernetes.io/name: media-player
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: player
          image: docker.io/library/busybox:1.37
          # Stands in for your program. It prints no events, because log collectors would keep what
          # a person types.
          command:
            - sh
            - -c
            - |
              ls /dev/input/event*
              trap exit TERM
              sleep 2147483647 & wait
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 10m
              memory: 8Mi
            limits:
              memory: 32Mi
            claims:
              - name: remote
      resourceClaims:
        - name: remote
          resourceClaimTemplateName: remote
