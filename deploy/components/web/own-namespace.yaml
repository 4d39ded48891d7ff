# In the operator's namespace the page could read the bonds. If anything moves the page, these two get
# the same name and kustomize fails. They are never part of its output.
apiVersion: v1
kind: ConfigMap
metadata:
  name: the-page-keeps-its-namespace.list-the-component-web-last
  namespace: bluetooth-web
  annotations:
    config.kubernetes.io/local-config: "true"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: the-page-keeps-its-namespace.list-the-component-web-last
  namespace: bluetooth-system
  annotations:
    config.kubernetes.io/local-config: "true"
