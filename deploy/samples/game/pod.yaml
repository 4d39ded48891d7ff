apiVersion: v1
kind: Pod
metadata:
  name: mrboom
  namespace: default
spec:
  securityContext:
    runAsNonRoot: true
    runAsUser: 65534
    runAsGroup: 65534
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: game
      image: localhost/mrboom:1
      env:
        - name: SDL_AUDIODRIVER
          value: dummy
        - name: HOME
          value: /tmp
      # Without a terminal the log has no output until a buffer is full.
      tty: true
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      resources:
        requests:
          cpu: 250m
          memory: 256Mi
        limits:
          memory: 512Mi
        claims:
          - name: gamepads
      volumeMounts:
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: tmp
      emptyDir:
        medium: Memory
        sizeLimit: 64Mi
  resourceClaims:
    - name: gamepads
      resourceClaimTemplateName: up-to-four-players
