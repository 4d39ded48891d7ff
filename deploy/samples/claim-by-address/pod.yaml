apiVersion: v1
kind: Pod
metadata:
  name: living-room-player
  namespace: default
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
      # Stands in for your program. It prints no events, because the controller may be a keyboard,
      # and log collectors would keep what a person types.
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
          - name: controller
  resourceClaims:
    - name: controller
      resourceClaimName: living-room-pad
