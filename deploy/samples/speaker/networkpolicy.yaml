# PulseAudio's port has no password, and a client can record what the other clients play. So only
# the pods of this namespace may connect.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: speaker
  namespace: default
spec:
  podSelector:
    matchLabels:
      app: speaker
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
      ports:
        - port: 4713
