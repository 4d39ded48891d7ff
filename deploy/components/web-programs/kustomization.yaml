# Lets the page read what it needs for `restart` and `play`. List it after the component `web`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: ClusterRoleBinding, name: bluetooth-web-programs}
    patch: |
      - op: add
        path: /subjects
        value: [{kind: ServiceAccount, name: bluetooth-web, namespace: bluetooth-web}]
