# A pod with the annotation bluetooth.liken.sh/claim: NAME gets a claim from that ResourceClaimTemplate of its
# namespace. The container is that of bluetooth.liken.sh/container, or kubectl's default one, or the first.
# Only the first of these can name a sidecar, which is an init container that keeps running.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: claim.bluetooth.liken.sh
spec:
  # It sees every pod of the cluster, and must never keep one from being created.
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
        scope: "*"
  matchConditions:
    - name: names-a-template
      expression: object.metadata.?annotations[?'bluetooth.liken.sh/claim'].orValue('') != ''
    # Such as a pod that was copied with `kubectl get -o yaml`.
    - name: lacks-the-claim
      expression: "!object.spec.?resourceClaims.orValue([]).exists(c, c.name == 'bluetooth')"
  variables:
    - name: names
      expression: object.spec.containers.map(c, c.name)
    - name: index
      expression: >-
        (['bluetooth.liken.sh/container', 'kubectl.kubernetes.io/default-container']
        .map(key, variables.names.indexOf(object.metadata.annotations[?key].orValue('')))
        .filter(index, index >= 0) + [0])[0]
    # The index of the sidecar that the annotation names, or -1.
    - name: sidecar
      expression: >-
        object.spec.?initContainers.orValue([]).map(c, c.?restartPolicy.orValue('') == 'Always' ? c.name : '/')
        .indexOf(object.metadata.annotations[?'bluetooth.liken.sh/container'].orValue(''))
    - name: claims
      expression: >-
        (variables.sidecar >= 0 ? '/spec/initContainers/' + string(variables.sidecar) :
        '/spec/containers/' + string(variables.index)) + '/resources/claims'
  mutations:
    # Not an ApplyConfiguration, which fails for a pod that has a variable or a port twice.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (has(object.spec.resourceClaims) ? [] : [JSONPatch{op: 'add', path: '/spec/resourceClaims', value: []}]) +
          ((variables.sidecar >= 0 ? object.spec.initContainers[variables.sidecar] : object.spec.containers[variables.index])
          .?resources.?claims.hasValue() ? [] :
          [JSONPatch{op: 'add', path: variables.claims, value: []}]) +
          [JSONPatch{op: 'add', path: variables.claims + '/-', value: {'name': 'bluetooth'}},
          JSONPatch{op: 'add', path: '/spec/resourceClaims/-', value: {'name': 'bluetooth',
          'resourceClaimTemplateName': string(object.metadata.annotations['bluetooth.liken.sh/claim'])}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: claim.bluetooth.liken.sh
spec:
  policyName: claim.bluetooth.liken.sh
