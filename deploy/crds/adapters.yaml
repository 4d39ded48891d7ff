# Adapter: one Bluetooth radio. The operator creates it; users can edit its spec.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: adapters.bluetooth.liken.sh
spec:
  group: bluetooth.liken.sh
  scope: Cluster
  names:
    kind: Adapter
    listKind: AdapterList
    plural: adapters
    singular: adapter
    shortNames: [bta]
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
        - name: Node
          type: string
          description: The node that the radio was last connected to.
          jsonPath: .status.node
        - name: Powered
          type: boolean
          description: Whether the radio is powered on.
          jsonPath: .status.powered
        - name: Ready
          type: string
          description: Whether the radio can pair and connect devices.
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
          description: The name that the radio shows to other devices.
          jsonPath: .spec.alias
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
            An Adapter represents one Bluetooth radio of one node. The operator creates the Adapter
            when it finds the radio. The Adapter stays when you unplug the radio, because its
            devices remain paired with it, even if you plug it into another node. The name of the
            Adapter is the address of the radio in lower case with dashes, such as
            04-4a-69-66-92-27.
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^([0-9a-f]{2}-){5}[0-9a-f]{2}$')
              message: >-
                the name of an Adapter must be the address of its radio in lower case with dashes, for
                example 04-4a-69-66-92-27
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
              description: Always Adapter.
            metadata:
              type: object
            spec:
              type: object
              description: The desired settings of this radio.
              default: {}
              properties:
                alias:
                  type: string
                  maxLength: 248
                  description: >-
                    The name that the radio shows to other devices. It can be at most 248 bytes of
                    UTF-8. If the alias is not set or is empty, the radio uses bluetoothd's default
                    name, such as "BlueZ 5.87", or "Nintendo" while a Switch Pro Controller or a
                    Joy-Con is approved or paired. These need a name that starts with "Nintendo".
                  x-kubernetes-validations:
                    - rule: size(bytes(self)) <= 248
                      message: alias must have at most 248 bytes of UTF-8
                    - rule: "!self.matches('[\\\\x00-\\\\x1f\\\\x7f]')"
                      message: alias must not contain control characters such as line breaks
                privacy:
                  type: string
                  enum: ["off", network, device, limited-network, limited-device]
                  description: >-
                    Whether the radio uses private addresses for Bluetooth Low Energy (LE). The
                    values are the same as for bluetoothd's setting Privacy, and all radios of a
                    node need the same value. If the field is not set, a radio that has no paired
                    devices yet adopts the value of the other radios of its node, and any other
                    radio uses "off". A change restarts bluetoothd, and you have to pair the LE
                    devices again.
                unused:
                  type: boolean
                  description: >-
                    If true, the operator pairs no devices with this radio, never probes or resets
                    it, and raises no alert about it. The radio stays on. Its keys and its media bus
                    stay too, and devices that are already paired with it keep working.
                btmon:
                  type: boolean
                  description: >-
                    This field has no effect. It exists so that manifests for liken's Go operator
                    stay valid. If it is true, the condition TraceUnavailable says how to record the
                    Bluetooth traffic with btmon yourself.
            status:
              type: object
              description: The observed state of this radio. Only the operator writes it.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  description: The metadata.generation that the operator last processed.
                address:
                  type: string
                  description: The Bluetooth address of the radio, in upper case with colons.
                  pattern: ^([0-9A-F]{2}:){5}[0-9A-F]{2}$
                node:
                  type: string
                  maxLength: 253
                  description: >-
                    The node that the radio was last connected to. It changes when the radio is moved
                    to another node.
                alias:
                  type: string
                  maxLength: 248
                  description: >-
                    The name that the radio shows to other devices now, as bluetoothd reports it.
                powered:
                  type: boolean
                  description: >-
                    Whether the radio is powered on. It is false while the radio is unplugged.
                privacy:
                  type: string
                  maxLength: 32
                  description: >-
                    Set only with the optional component liken-status. The privacy setting with
                    which bluetoothd was started.
                btmon:
                  type: boolean
                  description: >-
                    Set only with the optional component liken-status. It is always false.
                deletionRefused:
                  type: string
                  maxLength: 1024
                  description: >-
                    Set only with the optional component liken-status. The message of the condition
                    DeletionRefused.
                conditions:
                  type: array
                  description: >-
                    Ready is True if the radio can pair and connect devices. Each of the other
                    conditions appears only while it applies, and its message gives the details.
                    DeletionRefused means that you have deleted the Adapter while its radio is still
                    plugged in; unplug the radio to complete the deletion. ForeignBonds lists
                    devices that were paired without a PairingRequest, which the operator has
                    therefore blocked. AddressInUse means that another radio, on any node, has the
                    same address; only one of these radios is used. PrivacyConflict means that the
                    radios of the node need different values of spec.privacy. RestartPending means
                    that bluetoothd or the radio has to be restarted, and that the restart waits
                    until the devices that pods use are off. SettingsIgnored lists the lines of the
                    ConfigMap bluetoothd that were not applied. HeldKeys lists the keys that the
                    operator has set aside until you accept or discard them with "kubectl bluetooth
                    adopt". DatastoreRestored appears for one day after the cluster's datastore was
                    restored to an earlier state. Unplugged means that the radio was removed from
                    the node; it appears only while bluetoothd is unavailable. TraceUnavailable
                    appears if spec.btmon is true.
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
