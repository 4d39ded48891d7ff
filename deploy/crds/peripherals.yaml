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
          description: Whether a pod can use the device. For one without input, whether it is paired.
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
          description: The input classes of the device.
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
            A Peripheral is one device that is paired with a radio of the cluster, such as a gamepad,
            a remote or a keyboard. The operator creates it after a successful PairingRequest. It also
            creates one for each Secret with Bluetooth keys that has none, for example after a restore
            from a backup. The Peripheral stays while the device is off. Deleting it unpairs the
            device: the pod that uses the device is evicted, and the Bluetooth keys are deleted. The
            name of the Peripheral is the address of the device in lower case with dashes. The device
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
                    Your name for the device, at most 248 bytes of UTF-8. It is also the attribute
                    "name" in the ResourceSlice, which selectors of claims can read. If it is not set
                    or empty, the name that the device reports is used.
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
                    gamepad reconnects when a button is pressed. Set it to false to block the device
                    without unpairing it. Unblocking a Bluetooth LE input device disconnects all
                    devices of its node, so it waits until no claimed one is connected.
                sharedWithNode:
                  type: boolean
                  default: false
                  description: >-
                    Whether the node itself may also receive the events of the device: its desktop,
                    its login prompt and its power management. The default is false: only pods receive
                    them. Set it to true for a keyboard or mouse with which you also use the node. The
                    node's programs find the device when it next connects.
                useCable:
                  type: boolean
                  default: false
                  description: >-
                    Whether pods get the input of this gamepad while it is on a USB cable of its node.
                    The default is false, because any USB device can claim the address of the gamepad,
                    and no key proves it. Set it to true only if you trust everybody who can reach the
                    USB ports of the node. It never applies to input nodes that can type, or to a
                    blocked device.
                idleTimeoutSeconds:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 86400
                  description: >-
                    After this many seconds without use by a person, the operator disconnects the
                    device, and most gamepads switch off. 0 means never. If it is not set, gamepads
                    get the default of the installation, which is never. A device that is shared
                    with the node or connected by cable is not disconnected. A pod whose claim does
                    not tolerate the disconnection is evicted.
                  x-kubernetes-validations:
                    - rule: self == 0 || self >= 10
                      message: idleTimeoutSeconds must be 0 for never, or at least 10
                inputKind:
                  type: string
                  enum: [gamepad, keyboard, remote, mouse, other]
                  description: >-
                    What kind of input device this is. Set it only if status.inputKind is wrong,
                    which can happen for a device with both keys and the controls of a gamepad. A
                    game can get every device of the kind gamepad, with all its keys. Restart the
                    pod that uses the device after a change.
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
                  description: The name of the Adapter that the device is paired with; with liken-status, its address.
                node:
                  type: string
                  maxLength: 253
                  description: The node that this Adapter was last connected to.
                connected:
                  type: boolean
                  description: Whether the device is connected, by radio or, with spec.useCable, by cable.
                bonded:
                  type: boolean
                  description: >-
                    Whether bluetoothd has the keys of this device. If it is false, the message of the
                    condition Bonded says what to do.
                battery:
                  # Without a type, because liken's Go operator has an object here.
                  x-kubernetes-preserve-unknown-fields: true
                  minimum: 0
                  maximum: 100
                  description: >-
                    The battery charge in percent, as an integer. Not set if the device does not report
                    it, or is not connected. With liken-status, an object with percentage, source and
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
                        Becomes true below 15 %, and false again at 20 % or when charging starts.
                    time:
                      type: string
                      format: date-time
                      description: When the device last had this charge. Not set while it is connected and reports a charge.
                inputs:
                  type: array
                  description: >-
                    The input classes of the device: accelerometer, joystick, key, keyboard, mouse,
                    pointingstick, switch, tablet, tablet_pad, touchpad, touchscreen. They are udev's
                    ID_INPUT_* properties, and the parameter "inputs" of a claim accepts the same
                    names. Not set until the device has connected once.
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
                    Wheels and flight sticks count as gamepads. It is spec.inputKind if that is set.
                    Otherwise it is not set until the device has connected once. The ResourceSlice
                    has the same value in the attribute inputKind.
                claims:
                  type: array
                  description: >-
                    The ResourceClaims that the device is prepared for on its node, each as
                    namespace/name.
                  maxItems: 256
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    maxLength: 317
                pods:
                  type: array
                  description: The pods that use these claims, each as namespace/name.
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
                    The number of the device's player in the pod that uses it. Not set unless the
                    claim numbers its controllers with the parameter order or lights.
                lastConnectedAt:
                  type: string
                  format: date-time
                  description: >-
                    When the last connection of the device ended. Not set while it is connected.
                    If several disconnected devices match a claim, the most recent one is allocated.
                secret:
                  type: string
                  maxLength: 253
                  description: >-
                    The name of the Secret with the Bluetooth keys, in the operator's namespace.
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
                  description: Only with liken-status. The same as deviceName.
                icon:
                  type: string
                  maxLength: 248
                  description: Only with liken-status. The name that BlueZ has for an icon.
                linkReason:
                  type: string
                  maxLength: 1024
                  description: >-
                    Only with liken-status. The reason that Connected would have without that component.
                bond:
                  type: object
                  description: Only with liken-status. The bond as liken's Go operator reports it.
                  properties:
                    held:
                      type: boolean
                      description: The same as paired.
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
                    Ready is True if a pod can use the device, or if it is paired and has no input,
                    like a sensor. Connected is True while the device is
                    connected; the reason Asleep is normal, while LinkLost indicates a problem with
                    the radio connection. On a USB cable of the node, the reason is ConnectedByCable
                    if pods get the input, and OnUsbCable if they do not. Bonded is True if bluetoothd
                    has the keys of the device, and BondStored if the Secret has them. InputReady is
                    True if there are input nodes for a pod.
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
                        description: The reason for the status, as one CamelCase word for programs.
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z][A-Za-z0-9]*$
                      message:
                        type: string
                        description: The reason for the status in a sentence, and what to do next.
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
