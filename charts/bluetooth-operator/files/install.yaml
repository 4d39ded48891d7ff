# Generated from deploy/base by ./dev nox -s manifests, so change the files there. Their comments say
# why each permission is necessary.
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  name: uinputrelay
  namespace: bluetooth-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - namespaces
  verbs:
  - get
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - list
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: bluetooth.liken.sh
rules:
- apiGroups:
  - resource.k8s.io
  resources:
  - resourceslices
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - delete
- apiGroups:
  - resource.k8s.io
  resources:
  - resourceclaims
  - deviceclasses
  verbs:
  - get
- apiGroups:
  - resource.k8s.io
  resources:
  - deviceclasses
  - devicetaintrules
  verbs:
  - list
  - watch
- apiGroups:
  - resource.k8s.io
  resources:
  - resourceclaims
  verbs:
  - list
  - watch
- apiGroups:
  - resource.k8s.io
  resources:
  - resourceclaims/status
  verbs:
  - patch
- apiGroups:
  - resource.k8s.io
  resourceNames:
  - bluetooth.liken.sh
  resources:
  - resourceclaims/driver
  verbs:
  - associated-node:patch
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - get
- apiGroups:
  - bluetooth.liken.sh
  resources:
  - adapters
  - peripherals
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - bluetooth.liken.sh
  resources:
  - pairingrequests
  verbs:
  - get
  - list
  - watch
  - delete
- apiGroups:
  - bluetooth.liken.sh
  resources:
  - adapters/status
  - peripherals/status
  - pairingrequests/status
  verbs:
  - patch
- apiGroups:
  - apiextensions.k8s.io
  resourceNames:
  - adapters.bluetooth.liken.sh
  - pairingrequests.bluetooth.liken.sh
  - peripherals.bluetooth.liken.sh
  resources:
  - customresourcedefinitions
  verbs:
  - get
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - get
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: bluetooth-operator
subjects:
- kind: ServiceAccount
  name: bluetooth-operator
  namespace: bluetooth-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: bluetooth.liken.sh
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: bluetooth.liken.sh
subjects:
- kind: ServiceAccount
  name: bluetooth-operator
  namespace: bluetooth-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: bond-secrets.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:bluetooth-operator$')
      && !authorizer.group('bluetooth.liken.sh').resource('adapters').subresource('status').check('update').allowed()
    name: is-the-operator
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - secrets
      scope: '*'
  validations:
  - expression: '[oldObject, object].all(s, s == null || s.metadata.name.matches(''^bluetooth-(bond|identity)-''))'
    message: the operator can only write Secrets whose names start with bluetooth-bond-
      or bluetooth-identity-
  - expression: object == null || object.type == 'bluetooth.liken.sh/bond'
    message: the operator can only write Secrets of the type bluetooth.liken.sh/bond
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: claim-mounts.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: '!has(object.metadata.ownerReferences)'
    name: is-applied-by-a-user
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
      scope: '*'
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
      scope: '*'
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
      scope: '*'
  paramKind:
    apiVersion: resource.k8s.io/v1
    kind: ResourceClaim
  validations:
  - expression: '!(variables.containers.exists(c, c.?volumeMounts.orValue([]).exists(m,
      m.mountPath.matches( ''^/*(dev(/+input(/+(event[0-9]+|js[0-9]+|by-request(/.*)?))?)?)?/*$'')))
      && variables.isOurs)'
    message: the container with the Bluetooth controller mounts /dev/input or /dev,
      where its claim puts device files, so it cannot start, finds no controller,
      or loses the devices of the node; remove that mount
  - expression: '!(variables.containers.exists(c, c.?volumeMounts.orValue([]).exists(m,
      m.mountPath.matches(''^/*(var/+)?run(/+udev(/+data)?)?/*$'') && (m.?readOnly.orValue(false)
      || variables.pod.spec.?volumes.orValue([]).exists(v, v.name == m.name && has(v.hostPath)))))
      && variables.hasUdev)'
    message: the container with the Bluetooth controller mounts /run/udev, so the
      node's udev can hide the entries that its claim puts there; remove that mount
  variables:
  - expression: 'request.resource.resource == ''pods'' ? dyn(object) : request.resource.resource
      == ''cronjobs'' ? dyn(object).spec.jobTemplate.spec.template : dyn(object).spec.template'
    name: pod
  - expression: has(dyn(params.spec).spec)
    name: isTemplate
  - expression: 'variables.pod.spec.?resourceClaims.orValue([]).filter(c, params.metadata.name
      == (variables.isTemplate ? c.?resourceClaimTemplateName : c.?resourceClaimName).orValue('''')).map(c,
      c.name)'
    name: claims
  - expression: variables.pod.?metadata.?annotations.orValue({})
    name: annotations
  - expression: variables.pod.spec.containers + variables.pod.spec.?initContainers.orValue([]).filter(c,
      c.?restartPolicy.orValue('') == 'Always')
    name: running
  - expression: '!variables.isTemplate || variables.annotations[?''bluetooth.liken.sh/claim''].orValue('''')
      != params.metadata.name ? '''' : ([''bluetooth.liken.sh/container'', ''kubectl.kubernetes.io/default-container'']
      .map(key, variables.annotations[?key].orValue('''')) .filter(name, variables.running.exists(c,
      c.name == name)) + [variables.pod.spec.containers[0].name])[0]'
    name: annotated
  - expression: variables.running.filter(c, c.name == variables.annotated || c.?resources.?claims.orValue([]).exists(r,
      r.name in variables.claims))
    name: containers
  - expression: '(variables.isTemplate ? dyn(params.spec).spec : dyn(params.spec)).?devices.orValue({})'
    name: devices
  - expression: 'variables.devices.?config.orValue([]).exists(c, c.?opaque.?driver.orValue('''')
      == ''bluetooth.liken.sh'') || variables.devices.?requests.orValue([]).exists(r,
      (has(r.exactly) ? [r.exactly] : r.firstAvailable).exists(e, !e.deviceClassName.matches(''^bluetooth-(media|adapter)'')
      && (e.deviceClassName.matches(''^(bluetooth-.*|game|gamepad|kiosk)$'') || e.?tolerations.orValue([]).exists(t,
      t.?key.orValue('''').startsWith(''bluetooth.liken.sh/'')) || e.?selectors.orValue([]).exists(s,
      s.cel.expression.contains(''bluetooth.liken.sh'') && !s.cel.expression.contains(''mediaBus'')))))'
    name: isOurs
  - expression: 'variables.devices.?config.orValue([]).exists(c, c.?opaque.?driver.orValue('''')
      == ''bluetooth.liken.sh'' && ''udev'' in c.opaque.parameters.?discovery.orValue([]))
      || variables.devices.?requests.orValue([]).exists(r, (has(r.exactly) ? [r.exactly]
      : r.firstAvailable) .exists(e, e.deviceClassName in [''game'', ''kiosk'']))'
    name: hasUdev
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: evictions.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: oldObject.?status.?devices.orValue([]).exists(d, d.driver == 'bluetooth.liken.sh'
      && has(d.conditions) && d.conditions != null && d.conditions.exists(c, c.type
      == 'Evicting'))
    name: is-marked
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - resource.k8s.io
      apiVersions:
      - v1
      operations:
      - UPDATE
      resources:
      - resourceclaims/status
      scope: '*'
  validations:
  - expression: object.?status.?reservedFor.orValue([]).all(r, r.uid in variables.users)
    message: the pods of this claim are being evicted because of its controller; this
      pod waits until the claim is released
  variables:
  - expression: oldObject.status.?reservedFor.orValue([]).map(r, r.uid)
    name: users
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: own-claims.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:bluetooth-operator$')
      && !authorizer.group('bluetooth.liken.sh').resource('adapters').subresource('status').check('update').allowed()
    name: is-the-operator
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - resource.k8s.io
      apiVersions:
      - v1
      operations:
      - UPDATE
      resources:
      - resourceclaims/status
      scope: '*'
  validations:
  - expression: object.?status.?allocation == oldObject.?status.?allocation && object.?status.?reservedFor
      == oldObject.?status.?reservedFor && variables.others[0] == variables.others[1]
    message: the operator can only write the status of the devices of its own node
  variables:
  - expression: request.userInfo.?extra[?'authentication.kubernetes.io/node-name'][?0].orValue('')
    name: node
  - expression: '[object, oldObject].map(o, o.?status.?devices.orValue([]) .filter(d,
      d.driver != ''bluetooth.liken.sh'' || d.pool != variables.node))'
    name: others
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: own-slices.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:bluetooth-operator$')
      && !authorizer.group('bluetooth.liken.sh').resource('adapters').subresource('status').check('update').allowed()
    name: is-the-operator
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - resource.k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - resourceslices
      scope: '*'
  validations:
  - expression: variables.node != ''
    message: the token of this request has no node name; use the token of the operator's
      pod, and Kubernetes 1.32 or later
  - expression: variables.slices.all(s, s.spec.?nodeName.orValue('') == variables.node)
    message: the operator can only write the slices of its own node
    messageExpression: '''the operator on node '' + variables.node + '' can only write
      the slices of that node'''
  - expression: variables.slices.all(s, s.spec.driver == 'bluetooth.liken.sh')
    message: the operator can only write the slices of the driver bluetooth.liken.sh
  - expression: object == null || object.spec.pool.name == variables.node
    message: the pool of a slice must have the name of the node
    messageExpression: '''the pool of the slices of node '' + variables.node + ''
      must be '' + variables.node'
  - expression: object == null || object.metadata.name.startsWith(variables.firstName)
      && object.metadata.name.substring(size(variables.firstName)).matches('^(-[0-9]+)?$')
    message: the name of a slice must be the name of the node followed by -bluetooth.liken.sh
    messageExpression: '''the slices of node '' + variables.node + '' must be named
      '' + variables.firstName + '', '' + variables.firstName + ''-2 and so on'''
  variables:
  - expression: request.userInfo.?extra[?'authentication.kubernetes.io/node-name'][?0].orValue('')
    name: node
  - expression: '[oldObject, object].filter(s, s != null)'
    name: slices
  - expression: variables.node + '-bluetooth.liken.sh'
    name: firstName
---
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
    - apiGroups:
      - resource.k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - resourceclaims
      - resourceclaimtemplates
      - deviceclasses
      scope: '*'
  validations:
  - expression: variables.parameters.all(p, p.all(k, k in ['apiVersion', 'kind', 'inputs',
      'axes', 'discovery', 'feedback', 'lights', 'order', 'hostUsers', 'wakePress']))
    message: 'parameters of bluetooth.liken.sh: unknown field; accepted: apiVersion,
      axes, discovery, feedback, hostUsers, inputs, kind, lights, order, wakePress'
  - expression: variables.parameters.all(p, !has(p.apiVersion) || p.apiVersion ==
      'bluetooth.liken.sh/v1alpha1')
    message: 'parameters of bluetooth.liken.sh: apiVersion must be bluetooth.liken.sh/v1alpha1'
  - expression: variables.parameters.all(p, !has(p.kind) || p.kind == 'ControllerParameters')
    message: 'parameters of bluetooth.liken.sh: kind must be ControllerParameters'
  - expression: variables.parameters.all(p, !has(p.inputs) || type(p.inputs) != string)
    message: 'parameters of bluetooth.liken.sh: inputs must be a list, such as inputs:
      [joystick]'
    messageExpression: '''parameters of bluetooth.liken.sh: inputs must be a list;
      write inputs: ['' + variables.parameters.filter(p, has(p.inputs) && type(p.inputs)
      == string)[0].inputs + '']'''
  - expression: variables.parameters.all(p, !has(p.inputs) || type(p.inputs) == list
      && size(p.inputs) > 0)
    message: 'parameters of bluetooth.liken.sh: inputs must list at least one class;
      without inputs, those of the DeviceClass apply, or else all'
    messageExpression: '''parameters of bluetooth.liken.sh: inputs must list at least
      one class; without inputs, '' + ''those of the DeviceClass apply, or else all;
      accepted: '' + variables.classes.join('', '')'
  - expression: variables.inputLists.all(l, l.all(i, i in variables.classes))
    message: 'parameters of bluetooth.liken.sh: inputs has an unknown class'
    messageExpression: '''parameters of bluetooth.liken.sh: inputs has an unknown
      class; accepted: '' + variables.classes.join('', '')'
  - expression: variables.parameters.all(p, !has(p.axes) || type(p.axes) == map)
    message: 'parameters of bluetooth.liken.sh: axes must be an object of axis names,
      each with fuzz, flat or both'
  - expression: variables.axisMaps.all(m, !('ABS_MT_SLOT' in m))
    message: 'parameters of bluetooth.liken.sh: axes.ABS_MT_SLOT cannot be set, because
      the kernel does not change the number of contacts that a device reserved'
  - expression: variables.axisMaps.all(m, m.all(k, k == 'ABS_MT_SLOT' || k in variables.axisNames))
    message: 'parameters of bluetooth.liken.sh: axes has an unknown axis'
    messageExpression: '''parameters of bluetooth.liken.sh: axes has an unknown axis;
      accepted: '' + variables.axisNames.join('', '')'
  - expression: variables.axisMaps.all(m, m.all(k, type(m[k]) == map && size(m[k])
      > 0 && m[k].all(f, f in ['fuzz', 'flat'])))
    message: 'parameters of bluetooth.liken.sh: an axis must have fuzz, flat or both,
      and no other field'
  - expression: variables.axisMaps.all(m, m.all(k, type(m[k]) != map || m[k].all(f,
      !(f in ['fuzz', 'flat']) || (type(m[k][f]) == int || type(m[k][f]) == double)
      && m[k][f] >= 0 && m[k][f] <= 2147483647 && double(int(m[k][f])) == double(m[k][f]))))
    message: 'parameters of bluetooth.liken.sh: fuzz and flat must be whole numbers
      from 0 to 2147483647'
  - expression: variables.parameters.all(p, !has(p.discovery) || type(p.discovery)
      == list && p.discovery.all(w, w in ['hidraw', 'joydev', 'js0', 'names', 'udev']))
    message: 'parameters of bluetooth.liken.sh: discovery must be a list; accepted:
      hidraw, joydev, js0, names, udev'
  - expression: variables.parameters.all(p, !has(p.feedback) || type(p.feedback) ==
      list && p.feedback.all(w, w in ['rumble']))
    message: 'parameters of bluetooth.liken.sh: feedback must be a list; accepted:
      rumble'
  - expression: variables.parameters.all(p, !has(p.lights) || type(p.lights) == map
      && p.lights.all(k, k in ['player', 'color']))
    message: 'parameters of bluetooth.liken.sh: lights must be an object with player,
      color, both or neither'
  - expression: variables.lightMaps.all(m, !has(m.player) || m.player in [1, 2, 3,
      4])
    message: 'parameters of bluetooth.liken.sh: lights.player must be a whole number
      from 1 to 4'
  - expression: variables.lightMaps.all(m, !has(m.color) || type(m.color) == string
      && m.color.matches('^#[0-9a-fA-F]{6}$'))
    message: 'parameters of bluetooth.liken.sh: lights.color must be like "#ff0040",
      in quotes'
  - expression: variables.parameters.all(p, !has(p.order) || p.order in ['address',
      'connected', 'paired', 'switchedOn'])
    message: 'parameters of bluetooth.liken.sh: order must be address, connected,
      paired or switchedOn'
  - expression: variables.parameters.all(p, !has(p.hostUsers) || type(p.hostUsers)
      == bool)
    message: 'parameters of bluetooth.liken.sh: hostUsers must be true or false, without
      quotes'
  - expression: variables.parameters.all(p, !has(p.wakePress) || type(p.wakePress)
      == bool)
    message: 'parameters of bluetooth.liken.sh: wakePress must be true or false, without
      quotes'
  variables:
  - expression: '[''accelerometer'', ''joystick'', ''key'', ''keyboard'', ''mouse'',
      ''pointingstick'', ''switch'', ''tablet'', ''tablet_pad'', ''touchpad'', ''touchscreen'']'
    name: classes
  - expression: '[''ABS_X'', ''ABS_Y'', ''ABS_Z'', ''ABS_RX'', ''ABS_RY'', ''ABS_RZ'',
      ''ABS_THROTTLE'', ''ABS_RUDDER'', ''ABS_WHEEL'', ''ABS_GAS'', ''ABS_BRAKE'',
      ''ABS_HAT0X'', ''ABS_HAT0Y'', ''ABS_HAT1X'', ''ABS_HAT1Y'', ''ABS_HAT2X'', ''ABS_HAT2Y'',
      ''ABS_HAT3X'', ''ABS_HAT3Y'', ''ABS_PRESSURE'', ''ABS_DISTANCE'', ''ABS_TILT_X'',
      ''ABS_TILT_Y'', ''ABS_TOOL_WIDTH'', ''ABS_VOLUME'', ''ABS_PROFILE'', ''ABS_SND_PROFILE'',
      ''ABS_MISC'', ''ABS_RESERVED'', ''ABS_MT_TOUCH_MAJOR'', ''ABS_MT_TOUCH_MINOR'',
      ''ABS_MT_WIDTH_MAJOR'', ''ABS_MT_WIDTH_MINOR'', ''ABS_MT_ORIENTATION'', ''ABS_MT_POSITION_X'',
      ''ABS_MT_POSITION_Y'', ''ABS_MT_TOOL_TYPE'', ''ABS_MT_BLOB_ID'', ''ABS_MT_TRACKING_ID'',
      ''ABS_MT_PRESSURE'', ''ABS_MT_DISTANCE'', ''ABS_MT_TOOL_X'', ''ABS_MT_TOOL_Y'']'
    name: axisNames
  - expression: '[object, oldObject].map(o, o == null ? [] : request.resource.resource
      == ''deviceclasses'' ? o.spec.?config.orValue([]) : request.resource.resource
      == ''resourceclaims'' ? o.spec.?devices.?config.orValue([]) : o.spec.spec.?devices.?config.orValue([]))'
    name: newAndOldConfigs
  - expression: variables.newAndOldConfigs.map(configs, configs.filter(c, has(c.opaque)
      && c.opaque.driver == 'bluetooth.liken.sh').map(c, c.opaque.parameters))
    name: newAndOldParameters
  - expression: 'variables.newAndOldParameters[0] == variables.newAndOldParameters[1]
      ? [] : variables.newAndOldParameters[0]'
    name: parameters
  - expression: variables.parameters.filter(p, has(p.inputs) && type(p.inputs) ==
      list).map(p, p.inputs)
    name: inputLists
  - expression: variables.parameters.filter(p, has(p.axes) && type(p.axes) == map).map(p,
      p.axes)
    name: axisMaps
  - expression: variables.parameters.filter(p, has(p.lights) && type(p.lights) ==
      map).map(p, p.lights)
    name: lightMaps
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: spelling.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: oldObject == null || oldObject.spec != object.spec
    name: has-another-spec
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - resource.k8s.io
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - resourceclaims
      - resourceclaimtemplates
      - deviceclasses
      scope: '*'
  validations:
  - expression: size(variables.addresses) == 0
    message: write an address in upper case with colons
    messageExpression: '''no device has the address '' + variables.addresses[0] +
      ''; write '' + variables.addresses[0].upperAscii().replace(''-'', '':'')'
  - expression: '!variables.own.matches(''(majorClass|minorClass|addressType|inputKind)\\s*[=!]=\\s*["\''][a-z-]*[A-Z
      _]'')'
    message: the values of majorClass, minorClass, addressType and inputKind are in
      lower case with dashes, such as "gamepad" and "remote-control"
  - expression: '!variables.own.matches(''(?i)[=!]=\\s*["\''](true|false)["\'']'')'
    message: an attribute such as connected is true or false without quotes
  - expression: size(variables.drivers) == 0
    message: the name of the driver is bluetooth.liken.sh
    messageExpression: '''there is no driver '' + variables.drivers[0] + ''; write
      bluetooth.liken.sh'''
  - expression: size(variables.keys) == 0
    message: the driver has no such taint
    messageExpression: '''the driver has no taint '' + variables.keys[0] + ''; its
      keys are bluetooth.liken.sh/ with '' + ''disconnected, no-input-node or node-moved'''
  variables:
  - expression: 'request.resource.resource == ''deviceclasses'' ? dyn(object.spec)
      : request.resource.resource == ''resourceclaims'' ? dyn(object.spec).?devices.orValue({})
      : dyn(object.spec).spec.?devices.orValue({})'
    name: spec
  - expression: 'variables.spec.?requests.orValue([]).map(r, has(r.exactly) ? [r.exactly]
      : r.?firstAvailable.orValue([]))'
    name: requests
  - expression: (variables.requests + [[variables.spec]]).map(l, l.map(r, r.?selectors.orValue([])
      .map(s, string(s.cel.expression)).join('\x00')).join('\x00')).join('\x00').split('\x00')
    name: selectors
  - expression: variables.selectors.filter(e, e.contains('bluetooth.liken.sh')).join('
      ')
    name: own
  - expression: 'variables.own.contains(''Ascii()'') || !variables.own.contains(''address'')
      ? [] : variables.own.findAll(''["\'']([0-9A-Fa-f]{2}[:-]){5}[0-9A-Fa-f]{2}["\'']'')
      .filter(a, a != a.upperAscii().replace(''-'', '':''))'
    name: addresses
  - expression: (variables.spec.?config.orValue([]).map(c, c.?opaque.?driver.orValue(''))
      + variables.selectors.map(e, e.findAll('["\'][^"\']*["\']').map(t, t.substring(1,
      size(t) - 1)).join('\x00')) .join('\x00').split('\x00')) .filter(d, d != 'bluetooth.liken.sh'
      && d.matches('(?i)^b[a-z]{5,10}[._-]?li[a-z]{2,5}([._-][a-z]{1,4})?$'))
    name: drivers
  - expression: variables.requests.map(l, l.map(r, r.?tolerations.orValue([]).map(t,
      string(t.?key.orValue(''))) .join(' ')).join(' ')).join(' ').split(' ') .filter(k,
      k.matches('(?i)^b[a-z]{5,10}[._-]?li[a-z]{2,5}[a-z._-]*/|^disconnected$') &&
      !k.matches('^bluetooth[.]liken[.]sh/(disconnected|no-input-node|node-moved)$'))
    name: keys
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: successors.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: object.?status.?allocation.hasValue() && !oldObject.?status.?allocation.hasValue()
    name: is-being-allocated
  - expression: object.?status.?allocation.?devices.?results.orValue([]).all(result,
      result.device != params.metadata.name)
    name: gets-other-controllers
  - expression: dyn(object.metadata).managedFields.all(entry, timestamp(entry.time)
      < timestamp(dyn(object.metadata).creationTimestamp) + duration('60s'))
    name: has-waited-less-than-a-minute
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchLabels:
        bluetooth.liken.sh/single-replica: "true"
    resourceRules:
    - apiGroups:
      - resource.k8s.io
      apiVersions:
      - v1
      operations:
      - UPDATE
      resources:
      - resourceclaims/status
      scope: '*'
  paramKind:
    apiVersion: bluetooth.liken.sh/v1alpha1
    kind: Peripheral
  validations:
  - expression: '!params.?status.?pods.orValue([]).exists(other, other != variables.pod
      && size(other) == size(variables.pod) && other.startsWith(variables.prefix))'
    message: the previous pod still has its controllers, so this pod waits for them,
      for about a minute at most
  variables:
  - expression: request.namespace + '/' + dyn(object.metadata).ownerReferences[0].name
    name: pod
  - expression: variables.pod.substring(0, size(variables.pod) - 5)
    name: prefix
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: template-mounts.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: '!has(object.metadata.ownerReferences)'
    name: is-applied-by-a-user
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
      scope: '*'
    - apiGroups:
      - batch
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
      scope: '*'
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - statefulsets
      - daemonsets
      scope: '*'
  paramKind:
    apiVersion: resource.k8s.io/v1
    kind: ResourceClaimTemplate
  validations:
  - expression: '!(variables.containers.exists(c, c.?volumeMounts.orValue([]).exists(m,
      m.mountPath.matches( ''^/*(dev(/+input(/+(event[0-9]+|js[0-9]+|by-request(/.*)?))?)?)?/*$'')))
      && variables.isOurs)'
    message: the container with the Bluetooth controller mounts /dev/input or /dev,
      where its claim puts device files, so it cannot start, finds no controller,
      or loses the devices of the node; remove that mount
  - expression: '!(variables.containers.exists(c, c.?volumeMounts.orValue([]).exists(m,
      m.mountPath.matches(''^/*(var/+)?run(/+udev(/+data)?)?/*$'') && (m.?readOnly.orValue(false)
      || variables.pod.spec.?volumes.orValue([]).exists(v, v.name == m.name && has(v.hostPath)))))
      && variables.hasUdev)'
    message: the container with the Bluetooth controller mounts /run/udev, so the
      node's udev can hide the entries that its claim puts there; remove that mount
  variables:
  - expression: 'request.resource.resource == ''pods'' ? dyn(object) : request.resource.resource
      == ''cronjobs'' ? dyn(object).spec.jobTemplate.spec.template : dyn(object).spec.template'
    name: pod
  - expression: has(dyn(params.spec).spec)
    name: isTemplate
  - expression: 'variables.pod.spec.?resourceClaims.orValue([]).filter(c, params.metadata.name
      == (variables.isTemplate ? c.?resourceClaimTemplateName : c.?resourceClaimName).orValue('''')).map(c,
      c.name)'
    name: claims
  - expression: variables.pod.?metadata.?annotations.orValue({})
    name: annotations
  - expression: variables.pod.spec.containers + variables.pod.spec.?initContainers.orValue([]).filter(c,
      c.?restartPolicy.orValue('') == 'Always')
    name: running
  - expression: '!variables.isTemplate || variables.annotations[?''bluetooth.liken.sh/claim''].orValue('''')
      != params.metadata.name ? '''' : ([''bluetooth.liken.sh/container'', ''kubectl.kubernetes.io/default-container'']
      .map(key, variables.annotations[?key].orValue('''')) .filter(name, variables.running.exists(c,
      c.name == name)) + [variables.pod.spec.containers[0].name])[0]'
    name: annotated
  - expression: variables.running.filter(c, c.name == variables.annotated || c.?resources.?claims.orValue([]).exists(r,
      r.name in variables.claims))
    name: containers
  - expression: '(variables.isTemplate ? dyn(params.spec).spec : dyn(params.spec)).?devices.orValue({})'
    name: devices
  - expression: 'variables.devices.?config.orValue([]).exists(c, c.?opaque.?driver.orValue('''')
      == ''bluetooth.liken.sh'') || variables.devices.?requests.orValue([]).exists(r,
      (has(r.exactly) ? [r.exactly] : r.firstAvailable).exists(e, !e.deviceClassName.matches(''^bluetooth-(media|adapter)'')
      && (e.deviceClassName.matches(''^(bluetooth-.*|game|gamepad|kiosk)$'') || e.?tolerations.orValue([]).exists(t,
      t.?key.orValue('''').startsWith(''bluetooth.liken.sh/'')) || e.?selectors.orValue([]).exists(s,
      s.cel.expression.contains(''bluetooth.liken.sh'') && !s.cel.expression.contains(''mediaBus'')))))'
    name: isOurs
  - expression: 'variables.devices.?config.orValue([]).exists(c, c.?opaque.?driver.orValue('''')
      == ''bluetooth.liken.sh'' && ''udev'' in c.opaque.parameters.?discovery.orValue([]))
      || variables.devices.?requests.orValue([]).exists(r, (has(r.exactly) ? [r.exactly]
      : r.firstAvailable) .exists(e, e.deviceClassName in [''game'', ''kiosk'']))'
    name: hasUdev
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: updates.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: object.spec.template.?metadata.?annotations[?'bluetooth.liken.sh/claim'].orValue('')
      == params.metadata.name || object.spec.template.spec.?resourceClaims.orValue([])
      .exists(c, c.?resourceClaimTemplateName.orValue('') == params.metadata.name)
    name: has-this-template
  - expression: object.spec.strategy.type == 'RollingUpdate' && object.spec.replicas
      > 0 && !(string(object.spec.strategy.rollingUpdate.maxSurge) in ['0', '0%'])
    name: starts-the-new-pod-first
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      scope: '*'
  paramKind:
    apiVersion: resource.k8s.io/v1
    kind: ResourceClaimTemplate
  validations:
  - expression: '!variables.isOurs'
    message: 'a rolling update starts the new pod while the old one has the controller,
      so the new pod waits or gets another one; set spec.strategy to {type: Recreate,
      rollingUpdate: null}'
  variables:
  - expression: dyn(params.spec).spec.?devices.orValue({})
    name: devices
  - expression: 'variables.devices.?config.orValue([]).exists(c, c.?opaque.?driver.orValue('''')
      == ''bluetooth.liken.sh'') || variables.devices.?requests.orValue([]).exists(r,
      (has(r.exactly) ? [r.exactly] : r.firstAvailable).exists(e, !e.?adminAccess.orValue(false)
      && (e.deviceClassName.matches(''^(bluetooth-.*|game|gamepad|kiosk)$'') || e.?tolerations.orValue([]).exists(t,
      t.?key.orValue('''').startsWith(''bluetooth.liken.sh/'')) || e.?selectors.orValue([]).exists(s,
      s.cel.expression.contains(''bluetooth.liken.sh'')))))'
    name: isOurs
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: bond-secrets.bluetooth.liken.sh
spec:
  policyName: bond-secrets.bluetooth.liken.sh
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: claim-mounts.bluetooth.liken.sh
spec:
  paramRef:
    parameterNotFoundAction: Allow
    selector: {}
  policyName: claim-mounts.bluetooth.liken.sh
  validationActions:
  - Warn
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: evictions.bluetooth.liken.sh
spec:
  policyName: evictions.bluetooth.liken.sh
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: own-claims.bluetooth.liken.sh
spec:
  policyName: own-claims.bluetooth.liken.sh
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: own-slices.bluetooth.liken.sh
spec:
  policyName: own-slices.bluetooth.liken.sh
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: parameters.bluetooth.liken.sh
spec:
  policyName: parameters.bluetooth.liken.sh
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: spelling.bluetooth.liken.sh
spec:
  policyName: spelling.bluetooth.liken.sh
  validationActions:
  - Warn
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: successors.bluetooth.liken.sh
spec:
  paramRef:
    parameterNotFoundAction: Allow
    selector: {}
  policyName: successors.bluetooth.liken.sh
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: template-mounts.bluetooth.liken.sh
spec:
  paramRef:
    parameterNotFoundAction: Allow
    selector: {}
  policyName: template-mounts.bluetooth.liken.sh
  validationActions:
  - Warn
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: updates.bluetooth.liken.sh
spec:
  paramRef:
    parameterNotFoundAction: Allow
    selector: {}
  policyName: updates.bluetooth.liken.sh
  validationActions:
  - Warn
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  labels:
    app.kubernetes.io/name: bluetooth-operator
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: bluetooth-operator
  namespace: bluetooth-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: bluetooth-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: bluetooth-operator
        app.kubernetes.io/part-of: bluetooth.liken.sh
    spec:
      automountServiceAccountToken: false
      containers:
      - command:
        - bluetooth-operator
        - run
        - --restore
        env:
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        image: docker.io/library/bluetooth-operator:0.8.0
        livenessProbe:
          exec:
            command:
            - healthy
            - alive
            - "180"
          failureThreshold: 2
          initialDelaySeconds: 60
          periodSeconds: 120
          timeoutSeconds: 10
        name: operator
        readinessProbe:
          exec:
            command:
            - healthy
            - within
            - "60"
            - healthy
            - ready
          failureThreshold: 1
          periodSeconds: 60
          timeoutSeconds: 90
        resources:
          limits:
            memory: 128Mi
          requests:
            cpu: 20m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          privileged: false
          readOnlyRootFilesystem: true
          runAsGroup: 0
          runAsUser: 0
          seccompProfile:
            type: RuntimeDefault
        volumeMounts:
        - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
          name: token
          readOnly: true
        - mountPath: /var/lib/bluetooth
          name: bonds
        - mountPath: /run/dbus
          name: bus
          readOnly: true
        - mountPath: /etc/bluetooth/user
          name: settings
          readOnly: true
        - mountPath: /run/bluetooth.liken.sh
          name: relay
          readOnly: true
        - mountPath: /var/lib/kubelet/plugins/bluetooth.liken.sh
          name: plugin
        - mountPath: /var/lib/kubelet/plugins_registry
          name: registry
        - mountPath: /var/run/cdi
          name: cdi
        - mountPath: /run/health
          name: health
      - command:
        - wait-for
        - /run/dbus/system_bus_socket
        - media-bus
        image: docker.io/library/bluetooth-bluetoothd:0.8.0
        name: media-bus
        readinessProbe:
          exec:
            command:
            - sh
            - -c
            - '[ ! -e /run/dbus/system_bus_socket ] || exec healthy within 60 dbus-send
              --bus=unix:path=/var/run/bluetooth.liken.sh/dbus/system_bus_socket --print-reply
              --reply-timeout=5000 --dest=org.freedesktop.DBus / org.freedesktop.DBus.GetId'
          failureThreshold: 1
          periodSeconds: 120
          timeoutSeconds: 90
        resources:
          limits:
            memory: 32Mi
          requests:
            cpu: 1m
            memory: 8Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          privileged: false
          readOnlyRootFilesystem: true
          runAsGroup: 0
          runAsUser: 0
          seccompProfile:
            type: RuntimeDefault
        volumeMounts:
        - mountPath: /run/dbus
          name: bus
        - mountPath: /var/run/bluetooth.liken.sh/dbus
          name: media-bus
      dnsPolicy: ClusterFirstWithHostNet
      hostNetwork: true
      hostUsers: true
      initContainers:
      - command:
        - drop-privileges
        - wait-for
        - /var/lib/bluetooth/restored
        - start-bluetoothd
        image: docker.io/library/bluetooth-bluetoothd:0.8.0
        livenessProbe:
          exec:
            command:
            - sh
            - -c
            - '[ ! -e /var/lib/bluetooth/restored ] || exec healthy within 60 dbus-send
              --system --print-reply --reply-timeout=5000 --dest=org.bluez / org.freedesktop.DBus.Peer.Ping'
          failureThreshold: 2
          periodSeconds: 120
          timeoutSeconds: 90
        name: bluetoothd
        readinessProbe:
          exec:
            command:
            - healthy
            - within
            - "60"
            - dbus-send
            - --system
            - --print-reply
            - --reply-timeout=5000
            - --dest=org.bluez
            - /
            - org.freedesktop.DBus.Peer.Ping
          failureThreshold: 1
          periodSeconds: 60
          timeoutSeconds: 90
        resources:
          limits:
            memory: 64Mi
          requests:
            cpu: 10m
            memory: 32Mi
        restartPolicy: Always
        securityContext:
          privileged: true
          readOnlyRootFilesystem: true
          runAsGroup: 0
          runAsUser: 0
        volumeMounts:
        - mountPath: /var/lib/bluetooth
          name: bonds
        - mountPath: /run/dbus
          name: bus
        - mountPath: /var/lib/bluetooth.liken.sh
          name: node-state
          readOnly: true
      nodeSelector:
        bluetooth.liken.sh/radio: "true"
        kubernetes.io/os: linux
      priorityClassName: system-node-critical
      securityContext:
        appArmorProfile:
          type: Unconfined
      serviceAccountName: bluetooth-operator
      tolerations:
      - operator: Exists
      volumes:
      - name: token
        projected:
          defaultMode: 256
          sources:
          - serviceAccountToken:
              expirationSeconds: 3600
              path: token
          - configMap:
              items:
              - key: ca.crt
                path: ca.crt
              name: kube-root-ca.crt
          - downwardAPI:
              items:
              - fieldRef:
                  fieldPath: metadata.namespace
                path: namespace
      - emptyDir:
          medium: Memory
          sizeLimit: 16Mi
        name: bonds
      - emptyDir:
          medium: Memory
          sizeLimit: 1Mi
        name: bus
      - configMap:
          name: bluetoothd
          optional: true
        name: settings
      - emptyDir:
          medium: Memory
          sizeLimit: 1Mi
        name: health
      - hostPath:
          path: /var/run/bluetooth.liken.sh/dbus
          type: DirectoryOrCreate
        name: media-bus
      - hostPath:
          path: /run/bluetooth.liken.sh
          type: DirectoryOrCreate
        name: relay
      - hostPath:
          path: /var/lib/kubelet/plugins/bluetooth.liken.sh
          type: DirectoryOrCreate
        name: plugin
      - hostPath:
          path: /var/lib/kubelet/plugins_registry
          type: DirectoryOrCreate
        name: registry
      - hostPath:
          path: /var/run/cdi
          type: DirectoryOrCreate
        name: cdi
      - hostPath:
          path: /var/lib/bluetooth.liken.sh
          type: DirectoryOrCreate
        name: node-state
  updateStrategy:
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
    type: RollingUpdate
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  labels:
    app.kubernetes.io/name: uinputrelay
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: uinputrelay
  namespace: bluetooth-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: uinputrelay
  template:
    metadata:
      labels:
        app.kubernetes.io/name: uinputrelay
        app.kubernetes.io/part-of: bluetooth.liken.sh
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: bluetooth.liken.sh/radio
                operator: In
                values:
                - "true"
      automountServiceAccountToken: false
      containers:
      - command:
        - uinputrelay
        - serve
        - --socket
        - /run/bluetooth.liken.sh/relay.sock
        - --handoff
        - /run/uinputrelay/handoff.sock
        - --phys-prefix
        - bluetooth.liken.sh
        - --udev-rule
        - /run/udev/rules.d/72-bluetooth.liken.sh.rules
        - --openable-nodes
        - /dev/.udev/bluetooth.liken.sh
        - --linger
        - "25"
        - --in-use-file
        - /run/bluetooth.liken.sh/in-use
        - --in-use-advice
        - Do not delete this pod with --force. "kubectl bluetooth doctor" names the
          pods to end.
        image: docker.io/library/uinputrelay:0.8.0
        livenessProbe:
          exec:
            command:
            - healthy
            - alive
            - "180"
          failureThreshold: 2
          initialDelaySeconds: 60
          periodSeconds: 120
          terminationGracePeriodSeconds: 30
          timeoutSeconds: 10
        name: relay
        readinessProbe:
          exec:
            command:
            - healthy
            - within
            - "60"
            - healthy
            - ready
          failureThreshold: 1
          periodSeconds: 60
          timeoutSeconds: 90
        resources:
          limits:
            memory: 64Mi
          requests:
            cpu: 20m
            memory: 32Mi
        securityContext:
          privileged: true
          readOnlyRootFilesystem: true
          runAsGroup: 0
          runAsUser: 0
        volumeMounts:
        - mountPath: /dev
          name: dev
        - mountPath: /run/udev
          name: udev
          readOnly: true
        - mountPath: /run/udev/rules.d
          name: udev-rules
        - mountPath: /run/bluetooth.liken.sh
          name: socket
        - mountPath: /run/uinputrelay
          name: handoff
        - mountPath: /run/health
          name: health
        - mountPath: /var/lib/bluetooth.liken.sh
          name: node-state
          readOnly: true
      hostNetwork: true
      hostUsers: true
      nodeSelector:
        kubernetes.io/os: linux
      priorityClassName: system-node-critical
      serviceAccountName: uinputrelay
      terminationGracePeriodSeconds: 31536000
      tolerations:
      - operator: Exists
      volumes:
      - hostPath:
          path: /dev
          type: Directory
        name: dev
      - hostPath:
          path: /run/udev
          type: DirectoryOrCreate
        name: udev
      - hostPath:
          path: /run/udev/rules.d
          type: DirectoryOrCreate
        name: udev-rules
      - hostPath:
          path: /run/bluetooth.liken.sh
          type: DirectoryOrCreate
        name: socket
      - hostPath:
          path: /run/uinputrelay
          type: DirectoryOrCreate
        name: handoff
      - emptyDir:
          medium: Memory
          sizeLimit: 1Mi
        name: health
      - hostPath:
          path: /var/lib/bluetooth.liken.sh
          type: DirectoryOrCreate
        name: node-state
  updateStrategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
