# Peripheral: one paired device. The operator creates it after a pairing; deleting it unpairs the device.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: peripherals.bluetooth.liken.sh
spec:
  group: bluetooth.liken.sh
  scope: Cluster
  names:
    kind: Peripheral
    listKind: PeripheralList
    plural: peripherals
    singular: peripheral
    shortNames: [btp]
    categories: [bluetooth]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      # Each operator reads only the objects of its own node.
      selectableFields:
        - jsonPath: .status.node
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Device
          type: string
          description: The name that the device reports.
          jsonPath: .status.deviceName
        - name: Node
          type: string
          description: The node whose radio the device is paired with.
          jsonPath: .status.node
        - name: Connected
          type: boolean
          description: Whether the device is connected.
          jsonPath: .status.connected
        - name: In use by
          type: string
          description: The first ResourceClaim that uses the device, as namespace/name.
          jsonPath: .status.claims[*]
        - name: Ready
          type: string
          description: >-
            Whether a pod can use the device. A device without buttons, such as a sensor, is ready
            when it is paired.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          description: The reason of the condition Ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Alias
          type: string
          description: The name that a user has given to the device.
          jsonPath: .spec.alias
          priority: 1
        - name: Adapter
          type: string
          description: The Adapter that the device is paired with.
          jsonPath: .status.adapter
          priority: 1
        - name: Link
          type: string
          description: The reason of the condition Connected.
          jsonPath: .status.conditions[?(@.type=="Connected")].reason
          priority: 1
        - name: Battery
          type: integer
          description: The battery charge in percent, if the device reports it.
          # The first of the two that exists.
          jsonPath: .status['battery.percentage','battery']
          priority: 1
        - name: Inputs
          type: string
          description: The input classes of the device, such as joystick or keyboard.
          jsonPath: .status.inputs
          priority: 1
        - name: Message
          type: string
          description: The message of the condition Ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A Peripheral represents one device that is paired with a radio of the cluster, such as a
            gamepad, a remote or a keyboard. The operator creates it after a successful
            PairingRequest. If the operator finds a Secret with the Bluetooth keys of a device that
            has no Peripheral, for example after you restore a backup, it creates the Peripheral
            too. The Peripheral stays while the device is off. If you delete the Peripheral, the
            device is unpaired: the pod that uses the device is evicted, and then the Bluetooth keys
            are deleted. In a cluster without device taints, you have to restart that pod's
            workload, which `kubectl bluetooth unpair` offers. The name of the Peripheral is the
            address of the device in lower case with dashes, such as a0-ab-51-33-b7-12. The device
            has the same name in the ResourceSlice.
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^([0-9a-f]{2}-){5}[0-9a-f]{2}$')
              message: >-
                the name of a Peripheral must be the address of its device in lower case with dashes, for
                example a0-ab-51-33-b7-12
            - rule: >-
                !has(self.status) || !has(self.status.address) ||
                self.status.address.lowerAscii().replace(':', '-') == self.metadata.name
              messageExpression: >-
                'status.address ' + self.status.address + ' must be the address in the name '
                + self.metadata.name
              message: status.address must be the address in the name
          properties:
            apiVersion:
              type: string
              description: Always bluetooth.liken.sh/v1alpha1.
            kind:
              type: string
              description: Always Peripheral.
            metadata:
              type: object
            spec:
              type: object
              description: The desired settings of this device.
              default: {}
              properties:
                alias:
                  type: string
                  maxLength: 248
                  description: >-
                    Your name for the device. It can be at most 248 bytes of UTF-8. The
                    ResourceSlice publishes it as the attribute "name", so a claim can select the
                    device by this name. If the alias is not set or is empty, the name that the
                    device reports is used.
                  x-kubernetes-validations:
                    - rule: size(bytes(self)) <= 248
                      message: alias must have at most 248 bytes of UTF-8
                    - rule: "!self.matches('[\\\\x00-\\\\x1f\\\\x7f]')"
                      message: alias must not contain control characters such as line breaks
                trusted:
                  type: boolean
                  default: true
                  description: >-
                    Whether the device may connect to the radio. The default is true, so that a
                    gamepad reconnects when you press a button. Set it to false to block the device
                    without unpairing it. To unblock a Bluetooth Low Energy input device, the
                    operator has to restart bluetoothd, which disconnects all devices of the node.
                    The operator therefore waits until none of the devices that pods use on that
                    node is connected.
                sharedWithNode:
                  type: boolean
                  default: false
                  description: >-
                    Whether the node's own desktop, login prompt and power management may also
                    receive the input of the device. The default is false, so only pods receive it.
                    Set it to true for a keyboard or mouse that you also use to operate the node.
                    The node's programs find the device the next time it connects. If the device
                    can type letters (status.typesLetters), no pod gets or reads it while it is
                    shared, because the pod would read the passwords that you type on the node.
                reservedFor:
                  type: string
                  maxLength: 63
                  description: >-
                    The name of the only namespace whose pods may get the device. If it is not set,
                    a pod of any namespace may, unless status.reservation is set. A running pod of
                    another namespace gets no more input from the device. The ResourceSlice
                    publishes the value as the attribute reservedFor.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: >-
                        reservedFor must be the name of one namespace, such as games; remove the
                        field to end the reservation
                useCable:
                  type: boolean
                  default: false
                  description: >-
                    Whether pods get the input of this gamepad while it is plugged into a USB port
                    of its node. The default is false, because USB has no authentication: any USB
                    device can pretend to be this gamepad by reporting its address. Set it to true
                    only if you trust everybody who can reach the USB ports of the node. Even then,
                    pods get no input over the cable from a blocked device, or from a part of the
                    device that can type like a keyboard.
                idleTimeoutSeconds:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 86400
                  description: >-
                    The number of seconds after which the operator disconnects the device if nobody
                    uses it. Most gamepads then switch off. The value must be at least 10, or 0 for
                    no timeout. If the field is not set, a gamepad gets the value of
                    gamepadIdleTimeoutSeconds in the ConfigMap bluetoothd, and other devices have no
                    timeout. Without that entry, a gamepad is disconnected after an hour if it is
                    free, or if its claim asks for that and no pod would be evicted. The operator
                    does not disconnect a device that is shared with the node or connected by cable.
                    In a cluster with device taints, a timeout that you set evicts a pod whose claim
                    does not tolerate the disconnection.
                  x-kubernetes-validations:
                    - rule: self == 0 || self >= 10
                      message: idleTimeoutSeconds must be 0 for never, or at least 10
                inputKind:
                  type: string
                  enum: [gamepad, keyboard, remote, mouse, other]
                  description: >-
                    Overrides the kind of input device that the operator has detected: gamepad,
                    keyboard, remote, mouse or other. Set it only if status.inputKind is wrong,
                    which can happen if a device has both keyboard keys and the controls of a
                    gamepad. A game that asks for any gamepad can get every device of the kind
                    gamepad, and then also receives the keys of that device. After a change, restart
                    the pod that uses the device.
            status:
              type: object
              description: The observed state of this device. Only the operator writes it.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  description: The metadata.generation that the operator last processed.
                address:
                  type: string
                  description: The Bluetooth address of the device, in upper case with colons.
                  pattern: ^([0-9A-F]{2}:){5}[0-9A-F]{2}$
                deviceName:
                  type: string
                  maxLength: 248
                  description: The name that the device reports.
                adapter:
                  type: string
                  maxLength: 253
                  description: >-
                    The name of the Adapter that the device is paired with. With the optional
                    component liken-status, this is the address of that Adapter instead.
                node:
                  type: string
                  maxLength: 253
                  description: The node that the device's radio was last connected to.
                connected:
                  type: boolean
                  description: >-
                    Whether the device is connected. A USB cable counts as a connection if
                    spec.useCable is true and pods get the input over that cable.
                bonded:
                  type: boolean
                  description: >-
                    Whether bluetoothd has loaded the Bluetooth keys of this device. If it is false,
                    the message of the condition Bonded says what to do.
                battery:
                  # Without a type, because liken's Go operator has an object here.
                  x-kubernetes-preserve-unknown-fields: true
                  minimum: 0
                  maximum: 100
                  description: >-
                    The battery charge in percent, as an integer. It is not set if the device is
                    disconnected or does not report its charge. With the optional component
                    liken-status, this is instead an object with the fields percentage, source and
                    charging.
                lastBattery:
                  type: object
                  description: The last known battery charge. It stays while the device is off.
                  properties:
                    percentage:
                      type: integer
                      minimum: 0
                      maximum: 100
                      description: The charge in percent.
                    low:
                      type: boolean
                      description: >-
                        Whether the battery is low. It becomes true when the charge falls below 15
                        %. It becomes false again when the charge reaches 20 %, or when charging
                        starts.
                    time:
                      type: string
                      format: date-time
                      description: >-
                        The time at which the device last had this charge. It is not set while the
                        device is connected and reports a charge.
                inputs:
                  type: array
                  description: >-
                    The input classes of the device. The possible classes are accelerometer,
                    joystick, key, keyboard, mouse, pointingstick, switch, tablet, tablet_pad,
                    touchpad, touchscreen. They correspond to udev's ID_INPUT_* properties, and the
                    parameter "inputs" of a claim accepts the same names. The list is not set until
                    the device has connected once.
                  maxItems: 32
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    maxLength: 32
                inputKind:
                  type: string
                  maxLength: 32
                  description: >-
                    What kind of input device this is: gamepad, keyboard, remote, mouse or other.
                    Wheels and flight sticks count as gamepads. If you have set spec.inputKind, this
                    field has that value. Otherwise the operator detects the kind when the device
                    first connects. The ResourceSlice publishes the same value as the attribute
                    inputKind.
                typesLetters:
                  type: boolean
                  description: >-
                    True if the device declares a letter key, whatever its kind is. Some remotes
                    and gamepads do. It stays while the device is off. It is not set for other
                    devices, or before the device has connected once.
                claims:
                  type: array
                  description: >-
                    The ResourceClaims through which pods use the device, each as namespace/name. A
                    claim is listed once the node has prepared it for a pod.
                  maxItems: 256
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    maxLength: 317
                pods:
                  type: array
                  description: >-
                    The pods that use the claims in status.claims, each as namespace/name. A pod that has ended
                    is listed until its claim has released the device.
                  maxItems: 256
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    maxLength: 317
                releasedAt:
                  type: string
                  format: date-time
                  description: >-
                    The time at which the last claim of a gamepad ended. It is not set while a claim
                    has the gamepad. For a minute after this time, the gamepad is not lent as a
                    guest.
                reservation:
                  type: object
                  description: >-
                    Set while the operator keeps a keyboard for one namespace, because a claim with
                    the annotation bluetooth.liken.sh/reserve has it, or had it within the last ten
                    minutes. It has the same effect as spec.reservedFor, and ends if that is set.
                  properties:
                    namespace:
                      type: string
                      maxLength: 63
                      description: The only namespace whose pods may get the keyboard.
                    until:
                      type: string
                      format: date-time
                      description: >-
                        The time at which the reservation lapses. It is not set while such a claim
                        has the keyboard.
                guest:
                  type: object
                  description: >-
                    Set while the gamepad is lent to a running pod as a guest. No claim has
                    allocated the gamepad, so status.claims is empty, and any claim can take it away.
                    The condition Guest says whether it plays.
                  properties:
                    claim:
                      type: string
                      maxLength: 317
                      description: The ResourceClaim that takes the guest, as namespace/name.
                    pods:
                      type: array
                      description: The pods that use this claim, each as namespace/name.
                      maxItems: 256
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        maxLength: 317
                player:
                  type: integer
                  format: int32
                  minimum: 1
                  description: >-
                    The player number of the device in the pod that uses it. It is set only if the
                    claim numbers its controllers with the parameter "order" or "lights". It is
                    not set while the gamepad waits for a player in a claim that takes guests.
                possiblePlayers:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  description: >-
                    The player numbers that the device can have without a restart of its pod,
                    including its present number. To choose one while the device is connected, run
                    "kubectl bluetooth player", or set the annotation bluetooth.liken.sh/player to
                    the number. The operator removes the annotation when it has answered, and does
                    not follow one that is older than a minute.
                  items:
                    type: integer
                    format: int32
                    minimum: 1
                lastConnectedAt:
                  type: string
                  format: date-time
                  description: >-
                    The time at which the last connection of the device ended. It is not set while
                    the device is connected. If several disconnected devices match a claim, the
                    device that was connected most recently is preferred. Among gamepads that were
                    connected within a week of each other, the first to be paired is preferred.
                secret:
                  type: string
                  maxLength: 253
                  description: >-
                    The name of the Secret with the Bluetooth keys, in the operator's namespace.
                operatorNamespace:
                  type: string
                  maxLength: 63
                  description: >-
                    The operator's namespace. It cannot be deleted while this Peripheral exists.
                pairedAt:
                  type: string
                  format: date-time
                  description: >-
                    The time of the pairing. Not set if the device was not paired through a
                    PairingRequest.
                request:
                  type: string
                  maxLength: 317
                  description: >-
                    The PairingRequest through which the device was paired, as namespace/name.
                name:
                  type: string
                  maxLength: 248
                  description: >-
                    Set only with the optional component liken-status. The same value as
                    status.deviceName.
                icon:
                  type: string
                  maxLength: 248
                  description: >-
                    Set only with the optional component liken-status. The name of the icon that
                    BlueZ has chosen for the device, such as input-keyboard.
                linkReason:
                  type: string
                  maxLength: 1024
                  description: >-
                    Set only with the optional component liken-status. That component replaces the
                    reason of the condition Connected with the reason that liken's Go operator would
                    report. This field keeps the original reason.
                bond:
                  type: object
                  description: >-
                    Set only with the optional component liken-status. The state of the pairing, in
                    the format of liken's Go operator.
                  properties:
                    held:
                      type: boolean
                      description: The same as status.bond.paired.
                    paired:
                      type: boolean
                      description: Whether bluetoothd shows the device as paired.
                    bonded:
                      type: boolean
                      description: The same as status.bonded.
                    trusted:
                      type: boolean
                      description: Whether bluetoothd trusts the device.
                    connected:
                      type: boolean
                      description: The same as status.connected.
                    secret:
                      type: string
                      maxLength: 317
                      description: The Secret with the Bluetooth keys, as namespace/name.
                    pairedAt:
                      type: string
                      format: date-time
                      description: The same as status.pairedAt.
                    request:
                      type: string
                      maxLength: 317
                      description: The same as status.request.
                conditions:
                  type: array
                  description: >-
                    Ready is True if a pod can use the device. A device without buttons, such as a
                    sensor, is Ready when it is paired. So is a keyboard that is shared with the
                    node, and the message then says that no pod may read it. Connected is True while the device is
                    connected. When it is False, the reason Asleep is normal, whereas LinkLost
                    indicates a problem with the radio connection. While the device is plugged into
                    a USB port of the node, the reason is ConnectedByCable if pods get its input,
                    and OnUsbCable if they do not. Bonded is True if bluetoothd has loaded the
                    Bluetooth keys of the device. BondStored is True if these keys are saved in a
                    Secret. InputReady is True if the device files that a pod gets exist. Stable
                    exists only while it is False. That is the case after a connection that ended
                    without input, and for a gamepad that keeps disconnecting or whose driver has
                    failed, until it has worked for a minute. Guest exists on a gamepad that no claim has
                    allocated, while a claim on its node takes guests. It is True while the gamepad
                    is lent to that claim, and otherwise its message says why it is not.
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    description: One aspect of the state of the object.
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type:
                        type: string
                        description: The name of the condition, in CamelCase.
                        maxLength: 316
                        pattern: ^[A-Za-z][A-Za-z0-9]*$
                      status:
                        type: string
                        description: Whether the condition is met.
                        enum: ["True", "False", "Unknown"]
                      reason:
                        type: string
                        description: >-
                          The reason for the status, as one CamelCase word that programs can
                          compare.
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z][A-Za-z0-9]*$
                      message:
                        type: string
                        description: >-
                          A text for people that explains the status and says what to do next.
                        maxLength: 32768
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: The time at which the status last changed.
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        description: The metadata.generation for which the condition was set.
