# Lets kubectl apply warn about a container whose mounts collide with what its claim delivers. The plugin has the same
# rules in model/diagnosis/mount_collisions.py. A policy has one kind of parameter, so there is one for ResourceClaimTemplates and
# one for ResourceClaims. Each runs for every such object in the namespace, so that other drivers get no warning.
apiVersion: v1
kind: List
items:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata:
      name: template-mounts.bluetooth.liken.sh
    spec:
      failurePolicy: Ignore
      paramKind: {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate}
      matchConstraints: &constraints
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector: {}
        resourceRules:
          - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods], scope: "*"}
          - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [jobs, cronjobs], scope: "*"}
          - apiGroups: [apps]
            apiVersions: [v1]
            operations: [CREATE, UPDATE]
            resources: [deployments, statefulsets, daemonsets]
            scope: "*"
      matchConditions: &conditions
        # Nobody reads the warnings that a controller gets for its pods.
        - name: is-applied-by-a-user
          expression: "!has(object.metadata.ownerReferences)"
      variables: &variables
        - name: pod
          expression: >-
            request.resource.resource == 'pods' ? dyn(object) :
            request.resource.resource == 'cronjobs' ? dyn(object).spec.jobTemplate.spec.template :
            dyn(object).spec.template
        - name: isTemplate
          expression: has(dyn(params.spec).spec)
        - name: claims
          expression: >-
            variables.pod.spec.?resourceClaims.orValue([]).filter(c, params.metadata.name ==
            (variables.isTemplate ? c.?resourceClaimTemplateName : c.?resourceClaimName).orValue('')).map(c, c.name)
        - name: annotations
          expression: variables.pod.?metadata.?annotations.orValue({})
        - name: running
          expression: >-
            variables.pod.spec.containers +
            variables.pod.spec.?initContainers.orValue([]).filter(c, c.?restartPolicy.orValue('') == 'Always')
        # The container that deploy/components/claim-by-annotation chooses, if the annotation names this template.
        - name: annotated
          expression: >-
            !variables.isTemplate || variables.annotations[?'bluetooth.liken.sh/claim'].orValue('') != params.metadata.name ? '' :
            (['bluetooth.liken.sh/container', 'kubectl.kubernetes.io/default-container']
            .map(key, variables.annotations[?key].orValue(''))
            .filter(name, variables.running.exists(c, c.name == name))
            + [variables.pod.spec.containers[0].name])[0]
        - name: containers
          expression: >-
            variables.running.filter(c, c.name == variables.annotated ||
            c.?resources.?claims.orValue([]).exists(r, r.name in variables.claims))
        - name: devices
          expression: >-
            (variables.isTemplate ? dyn(params.spec).spec : dyn(params.spec)).?devices.orValue({})
        # The classes of deploy/samples, or any mention of the driver. A media bus has no device files.
        - name: isOurs
          expression: >-
            variables.devices.?config.orValue([]).exists(c, c.?opaque.?driver.orValue('') == 'bluetooth.liken.sh') ||
            variables.devices.?requests.orValue([]).exists(r, (has(r.exactly) ? [r.exactly] : r.firstAvailable).exists(e,
            !e.deviceClassName.matches('^bluetooth-(media|adapter)') &&
            (e.deviceClassName.matches('^(bluetooth-.*|game|gamepad|kiosk)$') ||
            e.?tolerations.orValue([]).exists(t, t.?key.orValue('').startsWith('bluetooth.liken.sh/')) ||
            e.?selectors.orValue([]).exists(s, s.cel.expression.contains('bluetooth.liken.sh') &&
            !s.cel.expression.contains('mediaBus')))))
        - name: hasUdev
          expression: >-
            variables.devices.?config.orValue([]).exists(c, c.?opaque.?driver.orValue('') == 'bluetooth.liken.sh' &&
            'udev' in c.opaque.parameters.?discovery.orValue([])) ||
            variables.devices.?requests.orValue([]).exists(r, (has(r.exactly) ? [r.exactly] : r.firstAvailable)
            .exists(e, e.deviceClassName in ['game', 'kiosk']))
      validations: &validations
        - expression: >-
            !(variables.containers.exists(c, c.?volumeMounts.orValue([]).exists(m, m.mountPath.matches(
            '^/*(dev(/+input(/+(event[0-9]+|js[0-9]+|by-request(/.*)?))?)?)?/*$'))) && variables.isOurs)
          message: >-
            the container with the Bluetooth controller mounts /dev/input or /dev, where its claim puts device files, so it
            cannot start, finds no controller, or loses the devices of the node; remove that mount
        - expression: >-
            !(variables.containers.exists(c, c.?volumeMounts.orValue([]).exists(m,
            m.mountPath.matches('^/*(var/+)?run(/+udev(/+data)?)?/*$') && (m.?readOnly.orValue(false) ||
            variables.pod.spec.?volumes.orValue([]).exists(v, v.name == m.name && has(v.hostPath))))) && variables.hasUdev)
          message: >-
            the container with the Bluetooth controller mounts /run/udev, so the node's udev can hide the entries that its
            claim puts there; remove that mount
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata:
      name: claim-mounts.bluetooth.liken.sh
    spec:
      failurePolicy: Ignore
      paramKind: {apiVersion: resource.k8s.io/v1, kind: ResourceClaim}
      matchConstraints: *constraints
      matchConditions: *conditions
      variables: *variables
      validations: *validations
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata:
      name: template-mounts.bluetooth.liken.sh
    spec:
      policyName: template-mounts.bluetooth.liken.sh
      paramRef: {selector: {}, parameterNotFoundAction: Allow}
      validationActions: [Warn]
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata:
      name: claim-mounts.bluetooth.liken.sh
    spec:
      policyName: claim-mounts.bluetooth.liken.sh
      paramRef: {selector: {}, parameterNotFoundAction: Allow}
      validationActions: [Warn]
