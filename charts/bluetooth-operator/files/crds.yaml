# Generated from deploy/crds by ./dev nox -s manifests, so change the files there. Their comments say
# why each permission is necessary.
apiVersion: v1
kind: Namespace
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: bluetooth.liken.sh
    pod-security.kubernetes.io/enforce: privileged
  name: bluetooth-system
---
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
    - description: The node that the radio is connected to.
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
        description: An Adapter is one Bluetooth radio of one node. The operator creates
          the Adapter when it finds the radio, and keeps it when the radio is unplugged,
          because paired devices stay paired with this radio, on any node. The name
          of the Adapter is the address of the radio in lower case with dashes.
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
                description: The name that the radio shows to other devices, at most
                  248 bytes of UTF-8. If it is not set or empty, the radio is named
                  after bluetoothd, such as "BlueZ 5.87". Controllers of the Nintendo
                  Switch need a name that starts with "Nintendo".
                maxLength: 248
                type: string
                x-kubernetes-validations:
                - message: alias must have at most 248 bytes of UTF-8
                  rule: size(bytes(self)) <= 248
                - message: alias must not contain control characters such as line
                    breaks
                  rule: '!self.matches(''[\\x00-\\x1f\\x7f]'')'
              btmon:
                description: Accepted for manifests of liken's Go operator, and without
                  effect. If it is true, the condition TraceUnavailable says how to
                  get a trace.
                type: boolean
              privacy:
                description: Whether the radio uses private addresses for Bluetooth
                  LE, with the values of bluetoothd's setting Privacy. All radios
                  of a node need the same value. If it is not set, a new radio follows
                  the others of its node, and otherwise it is "off". A change restarts
                  bluetoothd, and LE devices have to be paired again.
                enum:
                - "off"
                - network
                - device
                - limited-network
                - limited-device
                type: string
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
              btmon:
                description: Only with liken-status. Always false.
                type: boolean
              conditions:
                description: Ready is True if the radio can pair and connect devices.
                  DeletionRefused appears if the Adapter is deleted while its radio
                  is still connected to a node. Unplug the radio to complete the deletion.
                  ForeignBonds appears if the radio is paired with devices that the
                  operator has neither paired nor restored. These devices are blocked;
                  the message lists them and says what to do. AddressInUse appears
                  if another radio, on any node, has the same address; only one of
                  them is used. PrivacyConflict appears if the radios of a node have
                  different values of spec.privacy. RestartPending appears while a
                  restart of bluetoothd or of the radio waits for devices that are
                  in use. SettingsIgnored lists the lines of bluetoothd's ConfigMap
                  that were not applied. HeldKeys lists the devices whose keys wait
                  for "kubectl bluetooth adopt". DatastoreRestored appears for a day
                  after the API server has gone back to an earlier state. Unplugged
                  appears if bluetoothd is unavailable and the node no longer has
                  the radio.
                items:
                  description: One aspect of the state of the object.
                  properties:
                    lastTransitionTime:
                      description: The time at which the status last changed.
                      format: date-time
                      type: string
                    message:
                      description: The reason for the status in a sentence, and what
                        to do next.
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
                        for programs.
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
                description: Only with liken-status. The message of the condition
                  DeletionRefused.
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
                description: Only with liken-status. The value with which bluetoothd
                  was started.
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
    - description: The address that was approved.
      jsonPath: .spec.device
      name: Device
      type: string
    - description: The number to type on the device, or to compare with the one it
        shows.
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
          it, the radio listens for a few minutes. Put the device into pairing mode,
          find its address in status.seen, and write the address into spec.device
          to approve it. The operator never pairs a device without this approval.
          If you already know the address, you can set spec.device from the start.
          A finished PairingRequest is deleted after spec.ttlSecondsAfterFinished.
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
              confirm:
                description: The answer to a question in status.message. Most devices
                  ask none. If the device shows the same number as status.passkey.digits,
                  write this number here. The device is not paired before that. Write
                  the PIN here if the device requires one.
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - message: confirm must be a number, such as "012345", in quotes
                  rule: self.matches('^[0-9]*$')
              device:
                default: ""
                description: The address of the device to pair, such as A0:AB:51:33:B7:12
                  or a0-ab-51-33-b7-12. By default it is empty, and no device is paired.
                  Write an address from status.seen to approve that device. An address
                  cannot be changed afterwards.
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
                description: The number of seconds after which a PairingRequest that
                  is Paired, Expired or Failed is deleted. The default is 86400 (one
                  day). The Peripheral is not deleted. A request that Argo CD, Flux,
                  Helm or k3s manages stays, because they would create it again. A
                  request whose manifest sets spec.device also stays, unless this
                  field differs from its default.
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
                description: The same information as in phase and message, for "kubectl
                  wait" and programs.
                items:
                  description: One aspect of the state of the object.
                  properties:
                    lastTransitionTime:
                      description: The time at which the status last changed.
                      format: date-time
                      type: string
                    message:
                      description: The reason for the status in a sentence, and what
                        to do next.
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
                        for programs.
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
                description: The likely reason why the request is stuck, and the remedy.
                  It also ends the message.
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
                  the pairing needs it, which is for about 30 seconds.
                properties:
                  digits:
                    description: The number to type on the device, or to compare with
                      the number that the device shows. See message.
                    maxLength: 16
                    type: string
                  entered:
                    description: How many digits were typed on the device. Many devices
                      do not report this.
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
                description: 'Pending: the radio does not listen yet. Open: the radio
                  listens, or pairs the approved device. Paired: the device is paired.
                  Expired: the time ended before a device was paired. Failed: the
                  pairing failed; see message.'
                enum:
                - Pending
                - Open
                - Paired
                - Expired
                - Failed
                type: string
              seen:
                description: The devices in pairing mode that the radio has found,
                  at most 16, in the order in which they were found. Any device can
                  report any name, so compare the address if you can.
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
                      description: The best signal strength of the device so far.
                        It is strong in the same room.
                      enum:
                      - weak
                      - medium
                      - strong
                      type: string
                    usedOn:
                      description: The node on which a pod is using the device with
                        another radio. A pairing takes the device from that pod.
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
    - description: Whether a pod can use the device. For one without input, whether
        it is paired.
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
    - description: The input classes of the device.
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
        description: 'A Peripheral is one device that is paired with a radio of the
          cluster, such as a gamepad, a remote or a keyboard. The operator creates
          it after a successful PairingRequest. It also creates one for each Secret
          with Bluetooth keys that has none, for example after a restore from a backup.
          The Peripheral stays while the device is off. Deleting it unpairs the device:
          the pod that uses the device is evicted, and the Bluetooth keys are deleted.
          The name of the Peripheral is the address of the device in lower case with
          dashes. The device has the same name in the ResourceSlice.'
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
                description: Your name for the device, at most 248 bytes of UTF-8.
                  It is also the attribute "name" in the ResourceSlice, which selectors
                  of claims can read. If it is not set or empty, the name that the
                  device reports is used.
                maxLength: 248
                type: string
                x-kubernetes-validations:
                - message: alias must have at most 248 bytes of UTF-8
                  rule: size(bytes(self)) <= 248
                - message: alias must not contain control characters such as line
                    breaks
                  rule: '!self.matches(''[\\x00-\\x1f\\x7f]'')'
              idleTimeoutSeconds:
                description: After this many seconds without use by a person, the
                  operator disconnects the device, and most gamepads switch off. 0
                  means never. If it is not set, gamepads get the default of the installation,
                  which is never. A device that is shared with the node or connected
                  by cable is not disconnected. A pod whose claim does not tolerate
                  the disconnection is evicted.
                format: int32
                maximum: 86400
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: idleTimeoutSeconds must be 0 for never, or at least 10
                  rule: self == 0 || self >= 10
              inputKind:
                description: What kind of input device this is. Set it only if status.inputKind
                  is wrong, which can happen for a device with both keys and the controls
                  of a gamepad. A game can get every device of the kind gamepad, with
                  all its keys. Restart the pod that uses the device after a change.
                enum:
                - gamepad
                - keyboard
                - remote
                - mouse
                - other
                type: string
              sharedWithNode:
                default: false
                description: 'Whether the node itself may also receive the events
                  of the device: its desktop, its login prompt and its power management.
                  The default is false: only pods receive them. Set it to true for
                  a keyboard or mouse with which you also use the node. The node''s
                  programs find the device when it next connects.'
                type: boolean
              trusted:
                default: true
                description: Whether the device may connect to the radio. The default
                  is true, so that a gamepad reconnects when a button is pressed.
                  Set it to false to block the device without unpairing it. Unblocking
                  a Bluetooth LE input device disconnects all devices of its node,
                  so it waits until no claimed one is connected.
                type: boolean
              useCable:
                default: false
                description: Whether pods get the input of this gamepad while it is
                  on a USB cable of its node. The default is false, because any USB
                  device can claim the address of the gamepad, and no key proves it.
                  Set it to true only if you trust everybody who can reach the USB
                  ports of the node. It never applies to input nodes that can type,
                  or to a blocked device.
                type: boolean
            type: object
          status:
            description: The observed state of this device. Only the operator writes
              it.
            properties:
              adapter:
                description: The name of the Adapter that the device is paired with;
                  with liken-status, its address.
                maxLength: 253
                type: string
              address:
                description: The Bluetooth address of the device, in upper case with
                  colons.
                pattern: ^([0-9A-F]{2}:){5}[0-9A-F]{2}$
                type: string
              battery:
                description: The battery charge in percent, as an integer. Not set
                  if the device does not report it, or is not connected. With liken-status,
                  an object with percentage, source and charging.
                maximum: 100
                minimum: 0
                x-kubernetes-preserve-unknown-fields: true
              bond:
                description: Only with liken-status. The bond as liken's Go operator
                  reports it.
                properties:
                  bonded:
                    description: The same as status.bonded.
                    type: boolean
                  connected:
                    description: The same as status.connected.
                    type: boolean
                  held:
                    description: The same as paired.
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
                description: Whether bluetoothd has the keys of this device. If it
                  is false, the message of the condition Bonded says what to do.
                type: boolean
              claims:
                description: The ResourceClaims that the device is prepared for on
                  its node, each as namespace/name.
                items:
                  maxLength: 317
                  type: string
                maxItems: 256
                type: array
                x-kubernetes-list-type: set
              conditions:
                description: Ready is True if a pod can use the device, or if it is
                  paired and has no input, like a sensor. Connected is True while
                  the device is connected; the reason Asleep is normal, while LinkLost
                  indicates a problem with the radio connection. On a USB cable of
                  the node, the reason is ConnectedByCable if pods get the input,
                  and OnUsbCable if they do not. Bonded is True if bluetoothd has
                  the keys of the device, and BondStored if the Secret has them. InputReady
                  is True if there are input nodes for a pod.
                items:
                  description: One aspect of the state of the object.
                  properties:
                    lastTransitionTime:
                      description: The time at which the status last changed.
                      format: date-time
                      type: string
                    message:
                      description: The reason for the status in a sentence, and what
                        to do next.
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
                        for programs.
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
                description: Whether the device is connected, by radio or, with spec.useCable,
                  by cable.
                type: boolean
              deviceName:
                description: The name that the device reports.
                maxLength: 248
                type: string
              icon:
                description: Only with liken-status. The name that BlueZ has for an
                  icon.
                maxLength: 248
                type: string
              inputKind:
                description: 'What kind of input device this is: gamepad, keyboard,
                  remote, mouse or other. Wheels and flight sticks count as gamepads.
                  It is spec.inputKind if that is set. Otherwise it is not set until
                  the device has connected once. The ResourceSlice has the same value
                  in the attribute inputKind.'
                maxLength: 32
                type: string
              inputs:
                description: 'The input classes of the device: accelerometer, joystick,
                  key, keyboard, mouse, pointingstick, switch, tablet, tablet_pad,
                  touchpad, touchscreen. They are udev''s ID_INPUT_* properties, and
                  the parameter "inputs" of a claim accepts the same names. Not set
                  until the device has connected once.'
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
                    description: Becomes true below 15 %, and false again at 20 %
                      or when charging starts.
                    type: boolean
                  percentage:
                    description: The charge in percent.
                    maximum: 100
                    minimum: 0
                    type: integer
                  time:
                    description: When the device last had this charge. Not set while
                      it is connected and reports a charge.
                    format: date-time
                    type: string
                type: object
              lastConnectedAt:
                description: When the last connection of the device ended. Not set
                  while it is connected. If several disconnected devices match a claim,
                  the most recent one is allocated.
                format: date-time
                type: string
              linkReason:
                description: Only with liken-status. The reason that Connected would
                  have without that component.
                maxLength: 1024
                type: string
              name:
                description: Only with liken-status. The same as deviceName.
                maxLength: 248
                type: string
              node:
                description: The node that this Adapter was last connected to.
                maxLength: 253
                type: string
              observedGeneration:
                description: The metadata.generation that the operator last processed.
                format: int64
                minimum: 0
                type: integer
              pairedAt:
                description: The time of the pairing. Not set if the device was not
                  paired through a PairingRequest.
                format: date-time
                type: string
              player:
                description: The number of the device's player in the pod that uses
                  it. Not set unless the claim numbers its controllers with the parameter
                  order or lights.
                format: int32
                minimum: 1
                type: integer
              pods:
                description: The pods that use these claims, each as namespace/name.
                items:
                  maxLength: 317
                  type: string
                maxItems: 256
                type: array
                x-kubernetes-list-type: set
              request:
                description: The PairingRequest through which the device was paired,
                  as namespace/name.
                maxLength: 317
                type: string
              secret:
                description: The name of the Secret with the Bluetooth keys, in the
                  operator's namespace.
                maxLength: 253
                type: string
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
