apiVersion: v1
kind: Pod
metadata:
  name: two-players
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
      image: localhost/two-players:1
      env:
        # SDL numbers the players in this order. Its documentation says commas, but it needs colons.
        - name: SDL_JOYSTICK_DEVICE
          value: /dev/input/by-request/gamepads-1/joystick:/dev/input/by-request/gamepads-2/joystick
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      resources:
        requests:
          cpu: 50m
          memory: 16Mi
        limits:
          memory: 64Mi
        claims:
          - name: gamepads
  resourceClaims:
    - name: gamepads
      resourceClaimTemplateName: two-players
