# Generated from deploy/crds by ./dev nox -s manifests, so change the files there. Their comments say
# why each permission is necessary.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: adapters.bluetooth.liken.sh
spec:
  group: bluetooth.liken.sh
  names:
    categories:
    - bluetooth
    kind: Adapter
    listKind: AdapterList
    plural: adapters
    shortNames:
    - bta
    singular: adapter
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - description: The node that the radio was last connected to.
      jsonPath: .status.node
      name: Node
      type: string
    - description: Whether the radio is powered on.
      jsonPath: .status.powered
      name: Powered
      type: boolean
    - description: Whether the radio can pair and connect devices.
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: The reason of the condition Ready.
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: The name that the radio shows to other devices.
      jsonPath: .spec.alias
      name: Alias
      priority: 1
      type: string
    - description: The message of the condition Ready.
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: An Adapter represents one Bluetooth radio of one node. The operator
          creates the Adapter when it finds the radio. The Adapter stays when you
          unplug the radio, because its devices remain paired with it, even if you
          plug it into another node. The name of the Adapter is the address of the
          radio in lower case with dashes, such as 04-4a-69-66-92-27.
        properties:
          apiVersion:
            description: Always bluetooth.liken.sh/v1alpha1.
            type: string
          kind:
            description: Always Adapter.
            type: string
          metadata:
            type: object
          spec:
            default: {}
            description: The desired settings of this radio.
            properties:
              alias:
                description: The name that the radio shows to other devices. It can
                  be at most 248 bytes of UTF-8. If the alias is not set or is empty,
                  the radio uses bluetoothd's default name, such as "BlueZ 5.87",
                  or "Nintendo" while a Switch Pro Controller or a Joy-Con is approved
                  or paired. These need a name that starts with "Nintendo".
                maxLength: 248
                type: string
                x-kubernetes-validations:
                - message: alias must have at most 248 bytes of UTF-8
                  rule: size(bytes(self)) <= 248
                - message: alias must not contain control characters such as line
                    breaks
                  rule: '!self.matches(''[\\x00-\\x1f\\x7f]'')'
              btmon:
                description: This field has no effect. It exists so that manifests
                  for liken's Go operator stay valid. If it is true, the condition
                  TraceUnavailable says how to record the Bluetooth traffic with btmon
                  yourself.
                type: boolean
              privacy:
                description: Whether the radio uses private addresses for Bluetooth
                  Low Energy (LE). The values are the same as for bluetoothd's setting
                  Privacy, and all radios of a node need the same value. If the field
                  is not set, a radio that has no paired devices yet adopts the value
                  of the other radios of its node, and any other radio uses "off".
                  A change restarts bluetoothd, and you have to pair the LE devices
                  again.
                enum:
                - "off"
                - network
                - device
                - limited-network
                - limited-device
                type: string
              unused:
                description: If true, the operator pairs no devices with this radio,
                  never probes or resets it, and raises no alert about it. The radio
                  stays on. Its keys and its media bus stay too, and devices that
                  are already paired with it keep working.
                type: boolean
            type: object
          status:
            description: The observed state of this radio. Only the operator writes
              it.
            properties:
              address:
                description: The Bluetooth address of the radio, in upper case with
                  colons.
                pattern: ^([0-9A-F]{2}:){5}[0-9A-F]{2}$
                type: string
              alias:
                description: The name that the radio shows to other devices now, as
                  bluetoothd reports it.
                maxLength: 248
                type: string
              btmon:
                description: Set only with the optional component liken-status. It
                  is always false.
                type: boolean
              conditions:
                description: Ready is True if the radio can pair and connect devices.
                  Each of the other conditions appears only while it applies, and
                  its message gives the details. DeletionRefused means that you have
                  deleted the Adapter while its radio is still plugged in; unplug
                  the radio to complete the deletion. ForeignBonds lists devices that
                  were paired without a PairingRequest, which the operator has therefore
                  blocked. AddressInUse means that another radio, on any node, has
                  the same address; only one of these radios is used. PrivacyConflict
                  means that the radios of the node need different values of spec.privacy.
                  RestartPending means that bluetoothd or the radio has to be restarted,
                  and that the restart waits until the devices that pods use are off.
                  SettingsIgnored lists the lines of the ConfigMap bluetoothd that
                  were not applied. HeldKeys lists the keys that the operator has
                  set aside until you accept or discard them with "kubectl bluetooth
                  adopt". DatastoreRestored appears for one day after the cluster's
                  datastore was restored to an earlier state. Unplugged means that
                  the radio was removed from the node; it appears only while bluetoothd
                  is unavailable. TraceUnavailable appears if spec.btmon is true.
                items:
                  description: One aspect of the state of the object.
                  properties:
                    lastTransitionTime:
                      description: The time at which the status last changed.
                      format: date-time
                      type: string
                    message:
                      description: A text for people that explains the status and
                        says what to do next.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: The metadata.generation for which the condition
                        was set.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: The reason for the status, as one CamelCase word
                        that programs can compare.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                    status:
                      description: Whether the condition is met.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: The name of the condition, in CamelCase.
                      maxLength: 316
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                  required:
                  - type
                  - status
                  - lastTransitionTime
                  - reason
                  - message
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              deletionRefused:
                description: Set only with the optional component liken-status. The
                  message of the condition DeletionRefused.
                maxLength: 1024
                type: string
              node:
                description: The node that the radio was last connected to. It changes
                  when the radio is moved to another node.
                maxLength: 253
                type: string
              observedGeneration:
                description: The metadata.generation that the operator last processed.
                format: int64
                minimum: 0
                type: integer
              powered:
                description: Whether the radio is powered on. It is false while the
                  radio is unplugged.
                type: boolean
              privacy:
                description: Set only with the optional component liken-status. The
                  privacy setting with which bluetoothd was started.
                maxLength: 32
                type: string
            type: object
        type: object
        x-kubernetes-validations:
        - message: the name of an Adapter must be the address of its radio in lower
            case with dashes, for example 04-4a-69-66-92-27
          rule: self.metadata.name.matches('^([0-9a-f]{2}-){5}[0-9a-f]{2}$')
        - message: status.address must be the address in the name
          messageExpression: '''status.address '' + self.status.address + '' must
            be the address in the name '' + self.metadata.name'
          rule: '!has(self.status) || !has(self.status.address) || self.status.address.lowerAscii().replace('':'',
            ''-'') == self.metadata.name'
    selectableFields:
    - jsonPath: .status.node
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: pairingrequests.bluetooth.liken.sh
spec:
  group: bluetooth.liken.sh
  names:
    categories:
    - bluetooth
    kind: PairingRequest
    listKind: PairingRequestList
    plural: pairingrequests
    shortNames:
    - btr
    singular: pairingrequest
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Pending, Open, Paired, Expired or Failed.
      jsonPath: .status.phase
      name: Phase
      type: string
    - description: The address of the device that you have approved.
      jsonPath: .spec.device
      name: Device
      type: string
    - description: The number to type on the device, or to compare with the number
        on its display.
      jsonPath: .status.passkey.digits
      name: Passkey
      type: string
    - description: The current state, and what to do next.
      jsonPath: .status.message
      name: Message
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: The Adapter that pairs the device.
      jsonPath: .spec.adapter
      name: Adapter
      priority: 1
      type: string
    - description: The time at which the radio stops listening.
      jsonPath: .status.windowClosesAt
      name: Closes at
      priority: 1
      type: string
    - description: The devices that the radio has found.
      jsonPath: .status.seen
      name: Seen
      priority: 1
      type: string
    - description: The Peripheral that was created for the device.
      jsonPath: .status.peripheral
      name: Peripheral
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A PairingRequest pairs one device with one radio. After you create
          it, the radio listens for devices for a few minutes. Put the device into
          pairing mode, find its address in status.seen, and write the address into
          spec.device to approve it. The operator never pairs a device without this
          approval. If you already know the address, you can set spec.device from
          the start. The operator deletes a finished PairingRequest after the time
          in spec.ttlSecondsAfterFinished.
        properties:
          apiVersion:
            description: Always bluetooth.liken.sh/v1alpha1.
            type: string
          kind:
            description: Always PairingRequest.
            type: string
          metadata:
            type: object
          spec:
            description: The radio, the approved device, and the time limits.
            properties:
              adapter:
                description: The name of the Adapter that pairs the device. "kubectl
                  get adapters" lists the names. This field cannot be changed.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - message: adapter must be the name of an Adapter, such as 04-4a-69-66-92-27;
                    "kubectl get adapters" lists the names
                  rule: self.matches('^([0-9a-f]{2}-){5}[0-9a-f]{2}$')
                - message: adapter cannot be changed; create another PairingRequest
                    for the other adapter
                  rule: self == oldSelf
              cancel:
                description: 'Set this field to true to end the pairing. If no key
                  has changed yet, nothing is paired, and the request fails with the
                  reason CanceledByUser. Once the device''s earlier key is gone or
                  its new key exists, it is too late: the request becomes Paired,
                  or fails with the reason CanceledTooLate. Deleting the request also
                  ends the pairing, but does not tell you how far it was.'
                type: boolean
              confirm:
                description: Your answer if status.message asks for a number. Most
                  devices do not need one. If the device shows the same number as
                  status.passkey.digits, write that number here, and the pairing continues.
                  If the device requires a PIN, write the PIN here. Put the number
                  in quotes, such as "012345".
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - message: confirm must be a number, such as "012345", in quotes
                  rule: self.matches('^[0-9]*$')
              device:
                default: ""
                description: The address of the device to pair, such as A0:AB:51:33:B7:12
                  or a0-ab-51-33-b7-12. While this field is empty, which is the default,
                  no device is paired. To approve a device, copy its address from
                  status.seen into this field. Once you have set an address, you cannot
                  change it.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: device must be empty or one address with colons or dashes,
                    such as A0:AB:51:33:B7:12 or a0-ab-51-33-b7-12
                  rule: self == '' || self.matches('^([0-9A-Fa-f]{2}:){5}[0-9A-Fa-f]{2}$')
                    || self.matches('^([0-9A-Fa-f]{2}-){5}[0-9A-Fa-f]{2}$')
                - message: device cannot be changed after it has been set; create
                    another PairingRequest for the other device
                  rule: oldSelf == '' || self == oldSelf
              ttlSecondsAfterFinished:
                default: 86400
                description: The number of seconds after which the operator deletes
                  a PairingRequest that is Paired, Expired or Failed. The default
                  is 86400 (one day). The device stays paired, and its Peripheral
                  stays. The operator does not delete a request that Argo CD, Flux,
                  Helm or k3s manages, because that tool would create the request
                  again and start another pairing. For the same reason, it keeps a
                  request whose manifest sets spec.device, unless you set this field
                  to a value other than the default.
                format: int32
                maximum: 2147483647
                minimum: 0
                type: integer
              windowSeconds:
                default: 180
                description: The number of seconds for which the radio listens for
                  devices, from 15 to 900. The default is 180. The time starts when
                  the phase becomes Open.
                format: int32
                maximum: 900
                minimum: 15
                type: integer
            required:
            - adapter
            type: object
          status:
            description: The observed state of the request. Only the operator writes
              it.
            properties:
              conditions:
                description: The state of the request in a form for "kubectl wait"
                  and other programs. Open is True while the radio listens for a device.
                  Pairing is True while the approved device is being paired. Complete
                  is True when the phase is Paired.
                items:
                  description: One aspect of the state of the object.
                  properties:
                    lastTransitionTime:
                      description: The time at which the status last changed.
                      format: date-time
                      type: string
                    message:
                      description: A text for people that explains the status and
                        says what to do next.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: The metadata.generation for which the condition
                        was set.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: The reason for the status, as one CamelCase word
                        that programs can compare.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                    status:
                      description: Whether the condition is met.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: The name of the condition, in CamelCase.
                      maxLength: 316
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                  required:
                  - type
                  - status
                  - lastTransitionTime
                  - reason
                  - message
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              finishedAt:
                description: The time at which the request became Paired, Expired
                  or Failed.
                format: date-time
                type: string
              likelyCause:
                description: The likely reason why the request makes no progress,
                  or why its device will not work, and what to do about it. The same
                  text is at the end of status.message.
                maxLength: 1024
                type: string
              message:
                description: The current state in a sentence, and what to do next.
                maxLength: 32768
                type: string
              observedGeneration:
                description: The metadata.generation that the operator last processed.
                format: int64
                minimum: 0
                type: integer
              passkey:
                description: The passkey or PIN of the pairing. It is set only while
                  the pairing waits for you to type or confirm it. You have about
                  30 seconds for that.
                properties:
                  digits:
                    description: The number to type on the device, or to compare with
                      the number that the device shows. status.message says which
                      of the two to do.
                    maxLength: 16
                    type: string
                  entered:
                    description: How many digits you have typed on the device so far.
                      Many devices do not report this.
                    format: int32
                    minimum: 0
                    type: integer
                required:
                - digits
                type: object
              peripheral:
                description: The name of the Peripheral that was created for the device.
                maxLength: 253
                type: string
              phase:
                description: Pending means that the radio is not listening yet. Open
                  means that the radio is listening, or is pairing the approved device.
                  Paired means that the device is paired. Expired means that the time
                  ran out before a device was paired. Failed means that the pairing
                  has failed, and status.message says why.
                enum:
                - Pending
                - Open
                - Paired
                - Expired
                - Failed
                type: string
              seen:
                description: The devices in pairing mode that the radio has found,
                  in the order in which it found them. The list holds at most 16 devices.
                  Any device can report any name, so check the address too if you
                  know it.
                items:
                  description: A device that the radio has found.
                  properties:
                    address:
                      description: The address of the device. Write it into spec.device
                        to approve the device.
                      pattern: ^([0-9A-F]{2}:){5}[0-9A-F]{2}$
                      type: string
                    firstSeen:
                      description: The time at which this request first found the
                        device.
                      format: date-time
                      type: string
                    kind:
                      description: The type that the device reports, such as gamepad
                        or keyboard.
                      maxLength: 64
                      type: string
                    name:
                      description: The name that the device reports. Empty if it has
                        reported none.
                      maxLength: 248
                      type: string
                    signal:
                      description: 'The strongest signal that the radio has received
                        from the device so far: weak, medium or strong. A device in
                        the same room usually has a strong signal.'
                      enum:
                      - weak
                      - medium
                      - strong
                      type: string
                    usedOn:
                      description: If the device is connected to another radio and
                        a pod is using it, the node of that pod. If you pair the device
                        with this radio, that pod loses it.
                      maxLength: 253
                      type: string
                  required:
                  - address
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - address
                x-kubernetes-list-type: map
              windowClosesAt:
                description: The time at which the radio stops listening for this
                  request.
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
    selectableFields:
    - jsonPath: .spec.adapter
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: peripherals.bluetooth.liken.sh
spec:
  group: bluetooth.liken.sh
  names:
    categories:
    - bluetooth
    kind: Peripheral
    listKind: PeripheralList
    plural: peripherals
    shortNames:
    - btp
    singular: peripheral
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - description: The name that the device reports.
      jsonPath: .status.deviceName
      name: Device
      type: string
    - description: The node whose radio the device is paired with.
      jsonPath: .status.node
      name: Node
      type: string
    - description: Whether the device is connected.
      jsonPath: .status.connected
      name: Connected
      type: boolean
    - description: The first ResourceClaim that uses the device, as namespace/name.
      jsonPath: .status.claims[*]
      name: In use by
      type: string
    - description: Whether a pod can use the device. A device without buttons, such
        as a sensor, is ready when it is paired.
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: The reason of the condition Ready.
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: The name that a user has given to the device.
      jsonPath: .spec.alias
      name: Alias
      priority: 1
      type: string
    - description: The Adapter that the device is paired with.
      jsonPath: .status.adapter
      name: Adapter
      priority: 1
      type: string
    - description: The reason of the condition Connected.
      jsonPath: .status.conditions[?(@.type=="Connected")].reason
      name: Link
      priority: 1
      type: string
    - description: The battery charge in percent, if the device reports it.
      jsonPath: .status['battery.percentage','battery']
      name: Battery
      priority: 1
      type: integer
    - description: The input classes of the device, such as joystick or keyboard.
      jsonPath: .status.inputs
      name: Inputs
      priority: 1
      type: string
    - description: The message of the condition Ready.
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'A Peripheral represents one device that is paired with a radio
          of the cluster, such as a gamepad, a remote or a keyboard. The operator
          creates it after a successful PairingRequest. If the operator finds a Secret
          with the Bluetooth keys of a device that has no Peripheral, for example
          after you restore a backup, it creates the Peripheral too. The Peripheral
          stays while the device is off. If you delete the Peripheral, the device
          is unpaired: the pod that uses the device is evicted, and then the Bluetooth
          keys are deleted. In a cluster without device taints, you have to restart
          that pod''s workload, which `kubectl bluetooth unpair` offers. The name
          of the Peripheral is the address of the device in lower case with dashes,
          such as a0-ab-51-33-b7-12. The device has the same name in the ResourceSlice.'
        properties:
          apiVersion:
            description: Always bluetooth.liken.sh/v1alpha1.
            type: string
          kind:
            description: Always Peripheral.
            type: string
          metadata:
            type: object
          spec:
            default: {}
            description: The desired settings of this device.
            properties:
              alias:
                description: Your name for the device. It can be at most 248 bytes
                  of UTF-8. The ResourceSlice publishes it as the attribute "name",
                  so a claim can select the device by this name. If the alias is not
                  set or is empty, the name that the device reports is used.
                maxLength: 248
                type: string
                x-kubernetes-validations:
                - message: alias must have at most 248 bytes of UTF-8
                  rule: size(bytes(self)) <= 248
                - message: alias must not contain control characters such as line
                    breaks
                  rule: '!self.matches(''[\\x00-\\x1f\\x7f]'')'
              idleTimeoutSeconds:
                description: The number of seconds after which the operator disconnects
                  the device if nobody uses it. Most gamepads then switch off. The
                  value must be at least 10, or 0 for no timeout. If the field is
                  not set, a gamepad gets the value of gamepadIdleTimeoutSeconds in
                  the ConfigMap bluetoothd, and other devices have no timeout. Without
                  that entry, a gamepad is disconnected after an hour if it is free,
                  or if its claim asks for that and no pod would be evicted. The operator
                  does not disconnect a device that is shared with the node or connected
                  by cable. In a cluster with device taints, a timeout that you set
                  evicts a pod whose claim does not tolerate the disconnection.
                format: int32
                maximum: 86400
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: idleTimeoutSeconds must be 0 for never, or at least 10
                  rule: self == 0 || self >= 10
              inputKind:
                description: 'Overrides the kind of input device that the operator
                  has detected: gamepad, keyboard, remote, mouse or other. Set it
                  only if status.inputKind is wrong, which can happen if a device
                  has both keyboard keys and the controls of a gamepad. A game that
                  asks for any gamepad can get every device of the kind gamepad, and
                  then also receives the keys of that device. After a change, restart
                  the pod that uses the device.'
                enum:
                - gamepad
                - keyboard
                - remote
                - mouse
                - other
                type: string
              reservedFor:
                description: The name of the only namespace whose pods may get the
                  device. If it is not set, a pod of any namespace may, unless status.reservation
                  is set. A running pod of another namespace gets no more input from
                  the device. The ResourceSlice publishes the value as the attribute
                  reservedFor.
                maxLength: 63
                type: string
                x-kubernetes-validations:
                - message: reservedFor must be the name of one namespace, such as
                    games; remove the field to end the reservation
                  rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
              sharedWithNode:
                default: false
                description: Whether the node's own desktop, login prompt and power
                  management may also receive the input of the device. The default
                  is false, so only pods receive it. Set it to true for a keyboard
                  or mouse that you also use to operate the node. The node's programs
                  find the device the next time it connects. If the device can type
                  letters (status.typesLetters), no pod gets or reads it while it
                  is shared, because the pod would read the passwords that you type
                  on the node.
                type: boolean
              trusted:
                default: true
                description: Whether the device may connect to the radio. The default
                  is true, so that a gamepad reconnects when you press a button. Set
                  it to false to block the device without unpairing it. To unblock
                  a Bluetooth Low Energy input device, the operator has to restart
                  bluetoothd, which disconnects all devices of the node. The operator
                  therefore waits until none of the devices that pods use on that
                  node is connected.
                type: boolean
              useCable:
                default: false
                description: 'Whether pods get the input of this gamepad while it
                  is plugged into a USB port of its node. The default is false, because
                  USB has no authentication: any USB device can pretend to be this
                  gamepad by reporting its address. Set it to true only if you trust
                  everybody who can reach the USB ports of the node. Even then, pods
                  get no input over the cable from a blocked device, or from a part
                  of the device that can type like a keyboard.'
                type: boolean
            type: object
          status:
            description: The observed state of this device. Only the operator writes
              it.
            properties:
              adapter:
                description: The name of the Adapter that the device is paired with.
                  With the optional component liken-status, this is the address of
                  that Adapter instead.
                maxLength: 253
                type: string
              address:
                description: The Bluetooth address of the device, in upper case with
                  colons.
                pattern: ^([0-9A-F]{2}:){5}[0-9A-F]{2}$
                type: string
              battery:
                description: The battery charge in percent, as an integer. It is not
                  set if the device is disconnected or does not report its charge.
                  With the optional component liken-status, this is instead an object
                  with the fields percentage, source and charging.
                maximum: 100
                minimum: 0
                x-kubernetes-preserve-unknown-fields: true
              bond:
                description: Set only with the optional component liken-status. The
                  state of the pairing, in the format of liken's Go operator.
                properties:
                  bonded:
                    description: The same as status.bonded.
                    type: boolean
                  connected:
                    description: The same as status.connected.
                    type: boolean
                  held:
                    description: The same as status.bond.paired.
                    type: boolean
                  paired:
                    description: Whether bluetoothd shows the device as paired.
                    type: boolean
                  pairedAt:
                    description: The same as status.pairedAt.
                    format: date-time
                    type: string
                  request:
                    description: The same as status.request.
                    maxLength: 317
                    type: string
                  secret:
                    description: The Secret with the Bluetooth keys, as namespace/name.
                    maxLength: 317
                    type: string
                  trusted:
                    description: Whether bluetoothd trusts the device.
                    type: boolean
                type: object
              bonded:
                description: Whether bluetoothd has loaded the Bluetooth keys of this
                  device. If it is false, the message of the condition Bonded says
                  what to do.
                type: boolean
              claims:
                description: The ResourceClaims through which pods use the device,
                  each as namespace/name. A claim is listed once the node has prepared
                  it for a pod.
                items:
                  maxLength: 317
                  type: string
                maxItems: 256
                type: array
                x-kubernetes-list-type: set
              conditions:
                description: Ready is True if a pod can use the device. A device without
                  buttons, such as a sensor, is Ready when it is paired. So is a keyboard
                  that is shared with the node, and the message then says that no
                  pod may read it. Connected is True while the device is connected.
                  When it is False, the reason Asleep is normal, whereas LinkLost
                  indicates a problem with the radio connection. While the device
                  is plugged into a USB port of the node, the reason is ConnectedByCable
                  if pods get its input, and OnUsbCable if they do not. Bonded is
                  True if bluetoothd has loaded the Bluetooth keys of the device.
                  BondStored is True if these keys are saved in a Secret. InputReady
                  is True if the device files that a pod gets exist. Stable exists
                  only while it is False. That is the case after a connection that
                  ended without input, and for a gamepad that keeps disconnecting
                  or whose driver has failed, until it has worked for a minute. Guest
                  exists on a gamepad that no claim has allocated, while a claim on
                  its node takes guests. It is True while the gamepad is lent to that
                  claim, and otherwise its message says why it is not.
                items:
                  description: One aspect of the state of the object.
                  properties:
                    lastTransitionTime:
                      description: The time at which the status last changed.
                      format: date-time
                      type: string
                    message:
                      description: A text for people that explains the status and
                        says what to do next.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: The metadata.generation for which the condition
                        was set.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: The reason for the status, as one CamelCase word
                        that programs can compare.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                    status:
                      description: Whether the condition is met.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: The name of the condition, in CamelCase.
                      maxLength: 316
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                  required:
                  - type
                  - status
                  - lastTransitionTime
                  - reason
                  - message
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              connected:
                description: Whether the device is connected. A USB cable counts as
                  a connection if spec.useCable is true and pods get the input over
                  that cable.
                type: boolean
              deviceName:
                description: The name that the device reports.
                maxLength: 248
                type: string
              guest:
                description: Set while the gamepad is lent to a running pod as a guest.
                  No claim has allocated the gamepad, so status.claims is empty, and
                  any claim can take it away. The condition Guest says whether it
                  plays.
                properties:
                  claim:
                    description: The ResourceClaim that takes the guest, as namespace/name.
                    maxLength: 317
                    type: string
                  pods:
                    description: The pods that use this claim, each as namespace/name.
                    items:
                      maxLength: 317
                      type: string
                    maxItems: 256
                    type: array
                    x-kubernetes-list-type: set
                type: object
              icon:
                description: Set only with the optional component liken-status. The
                  name of the icon that BlueZ has chosen for the device, such as input-keyboard.
                maxLength: 248
                type: string
              inputKind:
                description: 'What kind of input device this is: gamepad, keyboard,
                  remote, mouse or other. Wheels and flight sticks count as gamepads.
                  If you have set spec.inputKind, this field has that value. Otherwise
                  the operator detects the kind when the device first connects. The
                  ResourceSlice publishes the same value as the attribute inputKind.'
                maxLength: 32
                type: string
              inputs:
                description: The input classes of the device. The possible classes
                  are accelerometer, joystick, key, keyboard, mouse, pointingstick,
                  switch, tablet, tablet_pad, touchpad, touchscreen. They correspond
                  to udev's ID_INPUT_* properties, and the parameter "inputs" of a
                  claim accepts the same names. The list is not set until the device
                  has connected once.
                items:
                  maxLength: 32
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
              lastBattery:
                description: The last known battery charge. It stays while the device
                  is off.
                properties:
                  low:
                    description: Whether the battery is low. It becomes true when
                      the charge falls below 15 %. It becomes false again when the
                      charge reaches 20 %, or when charging starts.
                    type: boolean
                  percentage:
                    description: The charge in percent.
                    maximum: 100
                    minimum: 0
                    type: integer
                  time:
                    description: The time at which the device last had this charge.
                      It is not set while the device is connected and reports a charge.
                    format: date-time
                    type: string
                type: object
              lastConnectedAt:
                description: The time at which the last connection of the device ended.
                  It is not set while the device is connected. If several disconnected
                  devices match a claim, the device that was connected most recently
                  is preferred. Among gamepads that were connected within a week of
                  each other, the first to be paired is preferred.
                format: date-time
                type: string
              linkReason:
                description: Set only with the optional component liken-status. That
                  component replaces the reason of the condition Connected with the
                  reason that liken's Go operator would report. This field keeps the
                  original reason.
                maxLength: 1024
                type: string
              name:
                description: Set only with the optional component liken-status. The
                  same value as status.deviceName.
                maxLength: 248
                type: string
              node:
                description: The node that the device's radio was last connected to.
                maxLength: 253
                type: string
              observedGeneration:
                description: The metadata.generation that the operator last processed.
                format: int64
                minimum: 0
                type: integer
              operatorNamespace:
                description: The operator's namespace. It cannot be deleted while
                  this Peripheral exists.
                maxLength: 63
                type: string
              pairedAt:
                description: The time of the pairing. Not set if the device was not
                  paired through a PairingRequest.
                format: date-time
                type: string
              player:
                description: The player number of the device in the pod that uses
                  it. It is set only if the claim numbers its controllers with the
                  parameter "order" or "lights". It is not set while the gamepad waits
                  for a player in a claim that takes guests.
                format: int32
                minimum: 1
                type: integer
              pods:
                description: The pods that use the claims in status.claims, each as
                  namespace/name. A pod that has ended is listed until its claim has
                  released the device.
                items:
                  maxLength: 317
                  type: string
                maxItems: 256
                type: array
                x-kubernetes-list-type: set
              possiblePlayers:
                description: The player numbers that the device can have without a
                  restart of its pod, including its present number. To choose one
                  while the device is connected, run "kubectl bluetooth player", or
                  set the annotation bluetooth.liken.sh/player to the number. The
                  operator removes the annotation when it has answered, and does not
                  follow one that is older than a minute.
                items:
                  format: int32
                  minimum: 1
                  type: integer
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
              releasedAt:
                description: The time at which the last claim of a gamepad ended.
                  It is not set while a claim has the gamepad. For a minute after
                  this time, the gamepad is not lent as a guest.
                format: date-time
                type: string
              request:
                description: The PairingRequest through which the device was paired,
                  as namespace/name.
                maxLength: 317
                type: string
              reservation:
                description: Set while the operator keeps a keyboard for one namespace,
                  because a claim with the annotation bluetooth.liken.sh/reserve has
                  it, or had it within the last ten minutes. It has the same effect
                  as spec.reservedFor, and ends if that is set.
                properties:
                  namespace:
                    description: The only namespace whose pods may get the keyboard.
                    maxLength: 63
                    type: string
                  until:
                    description: The time at which the reservation lapses. It is not
                      set while such a claim has the keyboard.
                    format: date-time
                    type: string
                type: object
              secret:
                description: The name of the Secret with the Bluetooth keys, in the
                  operator's namespace.
                maxLength: 253
                type: string
              typesLetters:
                description: True if the device declares a letter key, whatever its
                  kind is. Some remotes and gamepads do. It stays while the device
                  is off. It is not set for other devices, or before the device has
                  connected once.
                type: boolean
            type: object
        type: object
        x-kubernetes-validations:
        - message: the name of a Peripheral must be the address of its device in lower
            case with dashes, for example a0-ab-51-33-b7-12
          rule: self.metadata.name.matches('^([0-9a-f]{2}-){5}[0-9a-f]{2}$')
        - message: status.address must be the address in the name
          messageExpression: '''status.address '' + self.status.address + '' must
            be the address in the name '' + self.metadata.name'
          rule: '!has(self.status) || !has(self.status.address) || self.status.address.lowerAscii().replace('':'',
            ''-'') == self.metadata.name'
    selectableFields:
    - jsonPath: .status.node
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: keys.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: params.?status.?operatorNamespace.orValue('') == oldObject.metadata.name
    name: is-the-namespace-of-the-operator
  - expression: '!has(dyn(params.metadata).deletionTimestamp)'
    name: is-not-deleted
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
      - DELETE
      resources:
      - namespaces
      scope: '*'
  paramKind:
    apiVersion: bluetooth.liken.sh/v1alpha1
    kind: Peripheral
  validations:
  - expression: "false"
    message: this namespace contains the keys of paired Bluetooth devices. To delete
      all pairings, follow "Delete everything" in docs/how-to/uninstall.md
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: uninstall.bluetooth.liken.sh
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: params.?status.?operatorNamespace.hasValue() && size(params.?status.?claims.orValue([]))
      > 0
    name: a-pod-has-the-controller
  - expression: params.?status.?node.orValue('') == request.name
    name: is-the-node-of-the-pod
  - expression: '[oldObject, object].map(o, dyn(o).metadata.?labels[?''bluetooth.liken.sh/radio''].orValue('''')
      == ''true'') == [true, false]'
    name: removes-the-label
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
      - UPDATE
      resources:
      - nodes
      scope: '*'
  paramKind:
    apiVersion: bluetooth.liken.sh/v1alpha1
    kind: Peripheral
  validations:
  - expression: "false"
    message: a claim still has a controller. Delete its pods, and try again
    messageExpression: string(variables.refusal)
    reason: Forbidden
  variables:
  - expression: '''the claim '' + params.status.claims[0] + '' still has the controller
      '' + params.metadata.name + ''. Delete its pods, or run "kubectl bluetooth use
      WORKLOAD --undo", and try again. If the pods have'' + '' ended, but their node
      is gone or its operator does not run, first run: kubectl patch peripheral ''
      + params.metadata.name + '' --subresource=status --type=merge -p \''{"status":{"claims":null}}\'''''
    name: refusal
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: keys.bluetooth.liken.sh
spec:
  paramRef:
    parameterNotFoundAction: Allow
    selector: {}
  policyName: keys.bluetooth.liken.sh
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: bluetooth.liken.sh
  name: node-label.bluetooth.liken.sh
spec:
  matchResources:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchLabels:
        bluetooth.liken.sh/radio: "true"
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      operations:
      - UPDATE
      resources:
      - nodes
      scope: '*'
  paramRef:
    parameterNotFoundAction: Allow
    selector: {}
  policyName: uninstall.bluetooth.liken.sh
  validationActions:
  - Deny
