# Validates the parameters of claims for this driver.
#
# The operator checks the same rules when it prepares a claim. With this policy a user already gets the
# error from kubectl apply. tests/deploy checks that the lists of classes and axes match those of the
# operator.
#
# All policies here state the server's defaults in matchConstraints. Otherwise each apply would report a change.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: parameters.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      # All versions, because the policy could be bypassed through a missing one.
      - apiGroups: [resource.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [resourceclaims, resourceclaimtemplates, deviceclasses]
        scope: "*"
  variables:
    # udev's ID_INPUT_* properties in lower case (systemd, src/udev/udev-builtin-input_id.c).
    - name: classes
      expression: >-
        ['accelerometer', 'joystick', 'key', 'keyboard', 'mouse', 'pointingstick', 'switch',
        'tablet', 'tablet_pad', 'touchpad', 'touchscreen']
    # From linux/input-event-codes.h of Linux 7.0, without the counts ABS_MAX and ABS_CNT, and without
    # ABS_MT_SLOT, which has its own validation.
    - name: axisNames
      expression: >-
        ['ABS_X', 'ABS_Y', 'ABS_Z', 'ABS_RX', 'ABS_RY', 'ABS_RZ', 'ABS_THROTTLE', 'ABS_RUDDER',
        'ABS_WHEEL', 'ABS_GAS', 'ABS_BRAKE', 'ABS_HAT0X', 'ABS_HAT0Y', 'ABS_HAT1X', 'ABS_HAT1Y',
        'ABS_HAT2X', 'ABS_HAT2Y', 'ABS_HAT3X', 'ABS_HAT3Y', 'ABS_PRESSURE', 'ABS_DISTANCE',
        'ABS_TILT_X', 'ABS_TILT_Y', 'ABS_TOOL_WIDTH', 'ABS_VOLUME', 'ABS_PROFILE',
        'ABS_SND_PROFILE', 'ABS_MISC', 'ABS_RESERVED', 'ABS_MT_TOUCH_MAJOR', 'ABS_MT_TOUCH_MINOR',
        'ABS_MT_WIDTH_MAJOR', 'ABS_MT_WIDTH_MINOR', 'ABS_MT_ORIENTATION', 'ABS_MT_POSITION_X',
        'ABS_MT_POSITION_Y', 'ABS_MT_TOOL_TYPE', 'ABS_MT_BLOB_ID', 'ABS_MT_TRACKING_ID',
        'ABS_MT_PRESSURE', 'ABS_MT_DISTANCE', 'ABS_MT_TOOL_X', 'ABS_MT_TOOL_Y']
    # The configurations in the new object and in the old one, if there is one.
    - name: newAndOldConfigs
      expression: >-
        [object, oldObject].map(o, o == null ? [] :
        request.resource.resource == 'deviceclasses' ? o.spec.?config.orValue([]) :
        request.resource.resource == 'resourceclaims' ? o.spec.?devices.?config.orValue([]) :
        o.spec.spec.?devices.?config.orValue([]))
    # The parameters for this driver in these configurations.
    - name: newAndOldParameters
      expression: >-
        variables.newAndOldConfigs.map(configs, configs.filter(c, has(c.opaque) &&
        c.opaque.driver == 'bluetooth.liken.sh').map(c, c.opaque.parameters))
    # Only validate changed parameters, so that an invalid object that is older than the policy can
    # still be deleted: removing a finalizer is an update. Compare parsed values, because the specs
    # already differ in white space.
    - name: parameters
      expression: >-
        variables.newAndOldParameters[0] == variables.newAndOldParameters[1] ? [] :
        variables.newAndOldParameters[0]
    - name: inputLists
      expression: >-
        variables.parameters.filter(p, has(p.inputs) && type(p.inputs) == list).map(p, p.inputs)
    - name: axisMaps
      expression: >-
        variables.parameters.filter(p, has(p.axes) && type(p.axes) == map).map(p, p.axes)
    - name: lightMaps
      expression: >-
        variables.parameters.filter(p, has(p.lights) && type(p.lights) == map).map(p, p.lights)
  validations:
    - expression: >-
        variables.parameters.all(p, p.all(k, k in ['apiVersion', 'kind', 'inputs', 'axes',
        'discovery', 'feedback', 'lights', 'order', 'hostUsers', 'wakePress']))
      message: >-
        parameters of bluetooth.liken.sh: unknown field; accepted: apiVersion, axes, discovery,
        feedback, hostUsers, inputs, kind, lights, order, wakePress
    - expression: >-
        variables.parameters.all(p, !has(p.apiVersion) ||
        p.apiVersion == 'bluetooth.liken.sh/v1alpha1')
      message: >-
        parameters of bluetooth.liken.sh: apiVersion must be bluetooth.liken.sh/v1alpha1
    - expression: variables.parameters.all(p, !has(p.kind) || p.kind == 'ControllerParameters')
      message: >-
        parameters of bluetooth.liken.sh: kind must be ControllerParameters
    - expression: variables.parameters.all(p, !has(p.inputs) || type(p.inputs) != string)
      messageExpression: >-
        'parameters of bluetooth.liken.sh: inputs must be a list; write inputs: ['
        + variables.parameters.filter(p, has(p.inputs) && type(p.inputs) == string)[0].inputs + ']'
      message: "parameters of bluetooth.liken.sh: inputs must be a list, such as inputs: [joystick]"
    - expression: >-
        variables.parameters.all(p, !has(p.inputs) || type(p.inputs) == list && size(p.inputs) > 0)
      messageExpression: >-
        'parameters of bluetooth.liken.sh: inputs must list at least one class; without inputs, '
        + 'those of the DeviceClass apply, or else all; accepted: ' + variables.classes.join(', ')
      message: >-
        parameters of bluetooth.liken.sh: inputs must list at least one class; without inputs,
        those of the DeviceClass apply, or else all
    - expression: variables.inputLists.all(l, l.all(i, i in variables.classes))
      messageExpression: >-
        'parameters of bluetooth.liken.sh: inputs has an unknown class; accepted: '
        + variables.classes.join(', ')
      message: "parameters of bluetooth.liken.sh: inputs has an unknown class"
    - expression: variables.parameters.all(p, !has(p.axes) || type(p.axes) == map)
      message: >-
        parameters of bluetooth.liken.sh: axes must be an object of axis names, each with fuzz, flat
        or both
    - expression: variables.axisMaps.all(m, !('ABS_MT_SLOT' in m))
      message: >-
        parameters of bluetooth.liken.sh: axes.ABS_MT_SLOT cannot be set, because the kernel does
        not change the number of contacts that a device reserved
    - expression: >-
        variables.axisMaps.all(m, m.all(k, k == 'ABS_MT_SLOT' || k in variables.axisNames))
      messageExpression: >-
        'parameters of bluetooth.liken.sh: axes has an unknown axis; accepted: '
        + variables.axisNames.join(', ')
      message: "parameters of bluetooth.liken.sh: axes has an unknown axis"
    - expression: >-
        variables.axisMaps.all(m, m.all(k, type(m[k]) == map && size(m[k]) > 0 &&
        m[k].all(f, f in ['fuzz', 'flat'])))
      message: >-
        parameters of bluetooth.liken.sh: an axis must have fuzz, flat or both, and no other field
    - expression: >-
        variables.axisMaps.all(m, m.all(k, type(m[k]) != map || m[k].all(f,
        !(f in ['fuzz', 'flat']) || (type(m[k][f]) == int || type(m[k][f]) == double) &&
        m[k][f] >= 0 && m[k][f] <= 2147483647 && double(int(m[k][f])) == double(m[k][f]))))
      message: >-
        parameters of bluetooth.liken.sh: fuzz and flat must be whole numbers from 0 to 2147483647
    - expression: >-
        variables.parameters.all(p, !has(p.discovery) || type(p.discovery) == list &&
        p.discovery.all(w, w in ['hidraw', 'joydev', 'js0', 'names', 'udev']))
      message: >-
        parameters of bluetooth.liken.sh: discovery must be a list; accepted: hidraw, joydev, js0, names,
        udev
    - expression: >-
        variables.parameters.all(p, !has(p.feedback) || type(p.feedback) == list &&
        p.feedback.all(w, w in ['rumble']))
      message: "parameters of bluetooth.liken.sh: feedback must be a list; accepted: rumble"
    - expression: >-
        variables.parameters.all(p, !has(p.lights) || type(p.lights) == map &&
        p.lights.all(k, k in ['player', 'color']))
      message: >-
        parameters of bluetooth.liken.sh: lights must be an object with player, color, both or
        neither
    - expression: variables.lightMaps.all(m, !has(m.player) || m.player in [1, 2, 3, 4])
      message: "parameters of bluetooth.liken.sh: lights.player must be a whole number from 1 to 4"
    - expression: >-
        variables.lightMaps.all(m, !has(m.color) || type(m.color) == string &&
        m.color.matches('^#[0-9a-fA-F]{6}$'))
      message: 'parameters of bluetooth.liken.sh: lights.color must be like "#ff0040", in quotes'
    - expression: variables.parameters.all(p, !has(p.order) || p.order in ['address', 'connected', 'paired', 'switchedOn'])
      message: "parameters of bluetooth.liken.sh: order must be address, connected, paired or switchedOn"
    - expression: variables.parameters.all(p, !has(p.hostUsers) || type(p.hostUsers) == bool)
      message: "parameters of bluetooth.liken.sh: hostUsers must be true or false, without quotes"
    - expression: variables.parameters.all(p, !has(p.wakePress) || type(p.wakePress) == bool)
      message: "parameters of bluetooth.liken.sh: wakePress must be true or false, without quotes"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: parameters.bluetooth.liken.sh
spec:
  policyName: parameters.bluetooth.liken.sh
  validationActions: [Deny]
---
# Restricts the operator to the ResourceSlices of its own node and its own driver.
#
# RBAC cannot do this, because the pods on all nodes share one role. But the token of a pod contains
# the name of its node (KEP-4193, on by default since Kubernetes 1.32). Without this policy one
# compromised pod could change the devices of the whole cluster. The pool and the name are fixed too:
# a slice in the pool of another node makes that pool invalid, and a slice with the name of another
# node's slice prevents that node from publishing its devices.
#
# This and the next policy apply in every namespace, so that they do not depend on that of the operator.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: own-slices.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [resource.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [resourceslices]
        scope: "*"
  matchConditions:
    # In any namespace. The account of liken's Go operator has the same name, and a verb that ours lacks.
    - name: is-the-operator
      expression: >-
        request.userInfo.username.matches('^system:serviceaccount:[^:]+:bluetooth-operator$') &&
        !authorizer.group('bluetooth.liken.sh').resource('adapters').subresource('status').check('update').allowed()
  variables:
    - name: node
      expression: >-
        request.userInfo.?extra[?'authentication.kubernetes.io/node-name'][?0].orValue('')
    - name: slices
      expression: "[oldObject, object].filter(s, s != null)"
    # The name of the first slice; the others end in -2, -3 and so on.
    - name: firstName
      expression: variables.node + '-bluetooth.liken.sh'
  validations:
    - expression: variables.node != ''
      message: >-
        the token of this request has no node name; use the token of the operator's pod, and
        Kubernetes 1.32 or later
    - expression: >-
        variables.slices.all(s, s.spec.?nodeName.orValue('') == variables.node)
      messageExpression: >-
        'the operator on node ' + variables.node + ' can only write the slices of that node'
      message: the operator can only write the slices of its own node
    - expression: variables.slices.all(s, s.spec.driver == 'bluetooth.liken.sh')
      message: the operator can only write the slices of the driver bluetooth.liken.sh
    # A slice of this node with another pool or name can still be deleted.
    - expression: object == null || object.spec.pool.name == variables.node
      messageExpression: >-
        'the pool of the slices of node ' + variables.node + ' must be ' + variables.node
      message: the pool of a slice must have the name of the node
    - expression: >-
        object == null || object.metadata.name.startsWith(variables.firstName) &&
        object.metadata.name.substring(size(variables.firstName)).matches('^(-[0-9]+)?$')
      messageExpression: >-
        'the slices of node ' + variables.node + ' must be named ' + variables.firstName + ', '
        + variables.firstName + '-2 and so on'
      message: the name of a slice must be the name of the node followed by -bluetooth.liken.sh
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: own-slices.bluetooth.liken.sh
spec:
  policyName: own-slices.bluetooth.liken.sh
  validationActions: [Deny]
---
# Restricts the operator to the Secrets with bonds.
#
# RBAC cannot restrict create to a name or a type. Without this policy an attacker with the token of the
# operator could create a Secret of the type kubernetes.io/service-account-token, and would get a token
# that never expires.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: bond-secrets.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [secrets]
        scope: "*"
  matchConditions:
    # In any namespace. The account of liken's Go operator has the same name, and a verb that ours lacks.
    - name: is-the-operator
      expression: >-
        request.userInfo.username.matches('^system:serviceaccount:[^:]+:bluetooth-operator$') &&
        !authorizer.group('bluetooth.liken.sh').resource('adapters').subresource('status').check('update').allowed()
  validations:
    - expression: >-
        [oldObject, object].all(s, s == null || s.metadata.name.matches('^bluetooth-(bond|identity)-'))
      message: >-
        the operator can only write Secrets whose names start with bluetooth-bond- or
        bluetooth-identity-
    - expression: object == null || object.type == 'bluetooth.liken.sh/bond'
      message: the operator can only write Secrets of the type bluetooth.liken.sh/bond
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: bond-secrets.bluetooth.liken.sh
spec:
  policyName: bond-secrets.bluetooth.liken.sh
  validationActions: [Deny]
