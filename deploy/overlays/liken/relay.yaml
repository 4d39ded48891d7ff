# The relay runs where the operator's pod runs.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: uinputrelay
  namespace: bluetooth-system
spec:
  template:
    spec:
      # The rule applies only to the scheduling, so the relay keeps running while the operator's pod is
      # replaced.
      affinity:
        nodeAffinity: null
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: bluetooth-operator
