# A page on which a household pairs controllers: docs/how-to/web.md. List it after the component `namespace`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - page.yaml
  - access.yaml
  - own-namespace.yaml
components:
  - ../images
# The policies get the values of the ConfigMap. Unlike `replacements`, `vars` are read at the very end,
# after the patches of whoever uses this component.
configurations:
  - vars.kustomizeconfig
vars:
  - name: WEB_RADIOS
    objref: {apiVersion: v1, kind: ConfigMap, name: bluetooth-web}
    fieldref: {fieldpath: data.RADIOS}
  - name: WEB_ALLOW
    objref: {apiVersion: v1, kind: ConfigMap, name: bluetooth-web}
    fieldref: {fieldpath: data.ALLOW}
  - name: WEB_HOUSEHOLD
    objref: {apiVersion: v1, kind: ConfigMap, name: bluetooth-web}
    fieldref: {fieldpath: data.HOUSEHOLD}
