# Lets kubectl apply warn about a claim that is valid but can never match, because its pod would only stay Pending.
# A policy sees a selector as text. `draplugin lint` finds more, and prints the corrected selector.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: spelling.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [resource.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [resourceclaims, resourceclaimtemplates, deviceclasses]
        scope: "*"
  matchConditions:
    - name: has-another-spec
      expression: oldObject == null || oldObject.spec != object.spec
  variables:
    # What has the selectors and the configuration: a class, or the devices of a claim or template.
    - name: spec
      expression: >-
        request.resource.resource == 'deviceclasses' ? dyn(object.spec) :
        request.resource.resource == 'resourceclaims' ? dyn(object.spec).?devices.orValue({}) :
        dyn(object.spec).spec.?devices.orValue({})
    # A list for each request. Kubernetes 1.34 refuses flatten() in a new policy, so lists of texts are joined and split.
    - name: requests
      expression: >-
        variables.spec.?requests.orValue([]).map(r, has(r.exactly) ? [r.exactly] :
        r.?firstAvailable.orValue([]))
    - name: selectors
      expression: >-
        (variables.requests + [[variables.spec]]).map(l, l.map(r, r.?selectors.orValue([])
        .map(s, string(s.cel.expression)).join('\x00')).join('\x00')).join('\x00').split('\x00')
    - name: own
      expression: variables.selectors.filter(e, e.contains('bluetooth.liken.sh')).join(' ')
    - name: addresses
      expression: >-
        variables.own.contains('Ascii()') || !variables.own.contains('address') ? [] :
        variables.own.findAll('["\']([0-9A-Fa-f]{2}[:-]){5}[0-9A-Fa-f]{2}["\']')
        .filter(a, a != a.upperAscii().replace('-', ':'))
    - name: drivers
      expression: >-
        (variables.spec.?config.orValue([]).map(c, c.?opaque.?driver.orValue('')) +
        variables.selectors.map(e, e.findAll('["\'][^"\']*["\']').map(t, t.substring(1, size(t) - 1)).join('\x00'))
        .join('\x00').split('\x00'))
        .filter(d, d != 'bluetooth.liken.sh' && d.matches('(?i)^b[a-z]{5,10}[._-]?li[a-z]{2,5}([._-][a-z]{1,4})?$'))
    - name: keys
      expression: >-
        variables.requests.map(l, l.map(r, r.?tolerations.orValue([]).map(t, string(t.?key.orValue('')))
        .join(' ')).join(' ')).join(' ').split(' ')
        .filter(k, k.matches('(?i)^b[a-z]{5,10}[._-]?li[a-z]{2,5}[a-z._-]*/|^disconnected$') &&
        !k.matches('^bluetooth[.]liken[.]sh/(disconnected|no-input-node|node-moved)$'))
  validations:
    - expression: size(variables.addresses) == 0
      messageExpression: >-
        'no device has the address ' + variables.addresses[0] + '; write '
        + variables.addresses[0].upperAscii().replace('-', ':')
      message: write an address in upper case with colons
    - expression: >-
        !variables.own.matches('(majorClass|minorClass|addressType|inputKind)\\s*[=!]=\\s*["\'][a-z-]*[A-Z _]')
      message: >-
        the values of majorClass, minorClass, addressType and inputKind are in lower case with dashes, such as
        "gamepad" and "remote-control"
    - expression: "!variables.own.matches('(?i)[=!]=\\\\s*[\"\\'](true|false)[\"\\']')"
      message: an attribute such as connected is true or false without quotes
    - expression: size(variables.drivers) == 0
      messageExpression: "'there is no driver ' + variables.drivers[0] + '; write bluetooth.liken.sh'"
      message: the name of the driver is bluetooth.liken.sh
    - expression: size(variables.keys) == 0
      messageExpression: >-
        'the driver has no taint ' + variables.keys[0] + '; its keys are bluetooth.liken.sh/ with '
        + 'disconnected, no-input-node or node-moved'
      message: the driver has no such taint
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: spelling.bluetooth.liken.sh
spec:
  policyName: spelling.bluetooth.liken.sh
  validationActions: [Warn]
---
# Lets kubectl apply warn about a Deployment whose next update would wait for the controller of its own old pod.
# The policy runs for each ResourceClaimTemplate in the namespace, so that those of other drivers get no warning.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: updates.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [deployments]
        scope: "*"
  matchConditions:
    - name: has-this-template
      expression: >-
        object.spec.template.?metadata.?annotations[?'bluetooth.liken.sh/claim'].orValue('') == params.metadata.name ||
        object.spec.template.spec.?resourceClaims.orValue([])
        .exists(c, c.?resourceClaimTemplateName.orValue('') == params.metadata.name)
    - name: starts-the-new-pod-first
      expression: >-
        object.spec.strategy.type == 'RollingUpdate' && object.spec.replicas > 0 &&
        !(string(object.spec.strategy.rollingUpdate.maxSurge) in ['0', '0%'])
  variables:
    - name: devices
      expression: dyn(params.spec).spec.?devices.orValue({})
    # The classes of deploy/samples, or any mention of the driver.
    - name: isOurs
      expression: >-
        variables.devices.?config.orValue([]).exists(c, c.?opaque.?driver.orValue('') == 'bluetooth.liken.sh') ||
        variables.devices.?requests.orValue([]).exists(r, (has(r.exactly) ? [r.exactly] : r.firstAvailable).exists(e,
        !e.?adminAccess.orValue(false) && (e.deviceClassName.matches('^(bluetooth-.*|game|gamepad|kiosk)$') ||
        e.?tolerations.orValue([]).exists(t, t.?key.orValue('').startsWith('bluetooth.liken.sh/')) ||
        e.?selectors.orValue([]).exists(s, s.cel.expression.contains('bluetooth.liken.sh')))))
  validations:
    - expression: "!variables.isOurs"
      message: >-
        a rolling update starts the new pod while the old one has the controller, so the new pod waits or
        gets another one; set spec.strategy to {type: Recreate, rollingUpdate: null}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: updates.bluetooth.liken.sh
spec:
  policyName: updates.bluetooth.liken.sh
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Warn]
