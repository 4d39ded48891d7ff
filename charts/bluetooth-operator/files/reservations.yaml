# Keeps the scheduler from giving a reserved device to another namespace, whose pod could not start
# but would occupy the device. The operator enforces spec.reservedFor without this policy too.
#
# Only the claims that Kubernetes creates for a pod get the selector. The spec of a claim is
# immutable, so a claim that a user has written could not be applied again without this policy.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: reservations.bluetooth.liken.sh
spec:
  # An error here must not keep the claims of other drivers from being created.
  failurePolicy: Ignore
  reinvocationPolicy: Never
  # A claim names no driver. So the policy runs for each DeviceClass, and changes only the requests
  # for a class whose selectors mention this driver. The cache of a built-in kind can stop when a
  # policy is deleted (Kubernetes issue 130887). The cache of DeviceClasses does not, because since
  # 1.36 the quotas start it, unless DRAExtendedResource is off (pkg/quota/v1/evaluator/core/registry.go).
  paramKind: {apiVersion: resource.k8s.io/v1, kind: DeviceClass}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [resource.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [resourceclaims]
        scope: "*"
  matchConditions:
    - name: a-pod-owns-the-new-claim
      expression: >-
        oldObject != null ||
        object.metadata.?ownerReferences.orValue([]).exists(o, o.apiVersion == 'v1' && o.kind == 'Pod')
    # Release 0.7.0 also changed written claims, whose manifests still have to be appliable. No other
    # update may match: the server encodes the claim again even for an empty patch (k8s.io/apiserver,
    # mutating/patch/json_patch.go), and then refuses it if its parameters were stored with spaces.
    - name: the-update-drops-the-selector
      expression: >-
        oldObject == null ||
        [[oldObject, object].map(claim, claim.spec.?devices.?requests.orValue([]).map(r,
        (has(r.exactly) ? [dyn(r.exactly)] : dyn(r.firstAvailable)).filter(o,
        o.?selectors.orValue([]).exists(s, s.cel.expression ==
        'device.attributes["bluetooth.liken.sh"].?reservedFor.orValue("' + request.namespace +
        '") == "' + request.namespace + '"'))).flatten().size())]
        .all(counts, counts[0] > counts[1])
    - name: class-is-requested
      expression: >-
        object.spec.?devices.?requests.orValue([]).exists(r,
        r.?exactly.?deviceClassName.orValue('') == params.metadata.name ||
        r.?firstAvailable.orValue([]).exists(s, s.deviceClassName == params.metadata.name))
    - name: class-is-ours
      expression: >-
        params.spec.?selectors.orValue([]).exists(s, s.cel.expression.contains('bluetooth.liken.sh'))
  variables:
    - name: selector
      expression: >-
        'device.attributes["bluetooth.liken.sh"].?reservedFor.orValue("' + request.namespace +
        '") == "' + request.namespace + '"'
    # For the claim and for its stored version: the path of each request or alternative, its class,
    # and its selectors.
    - name: options
      expression: >-
        [object, oldObject == null ? object : oldObject].map(claim,
        claim.spec.devices.requests.transformList(i, r, has(r.exactly) ?
        [[dyn(string(i) + '/exactly'), dyn(r.exactly)]] :
        r.firstAvailable.transformList(j, s, [dyn(string(i) + '/firstAvailable/' + string(j)), dyn(s)]))
        .flatten())
    - name: limited
      expression: >-
        variables.options.map(options, options.filter(o,
        o[1].?selectors.orValue([]).exists(s, s.cel.expression == variables.selector)).map(o, o[0]))
  mutations:
    # A claim that was created without the selector must stay as it is.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.options[0].filter(o, o[1].deviceClassName == params.metadata.name &&
          !(o[0] in variables.limited[0]) && (oldObject == null || o[0] in variables.limited[1]))
          .map(o, has(o[1].selectors) ?
          JSONPatch{op: 'add', path: '/spec/devices/requests/' + string(o[0]) + '/selectors/-',
          value: {'cel': {'expression': variables.selector}}} :
          JSONPatch{op: 'add', path: '/spec/devices/requests/' + string(o[0]) + '/selectors',
          value: [{'cel': {'expression': variables.selector}}]})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: reservations.bluetooth.liken.sh
spec:
  policyName: reservations.bluetooth.liken.sh
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
