# A page on which a household pairs controllers: docs/web.md. List it after the component `namespace`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - page.yaml
  - access.yaml
components:
  - ../images
