# PairingRequest: a user creates it to pair one device.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: pairingrequests.bluetooth.liken.sh
spec:
  group: bluetooth.liken.sh
  scope: Namespaced
  names:
    kind: PairingRequest
    listKind: PairingRequestList
    plural: pairingrequests
    singular: pairingrequest
    shortNames: [btr]
    categories: [bluetooth]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      # Each operator reads only the objects of its own node.
      selectableFields:
        - jsonPath: .spec.adapter
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Phase
          type: string
          description: Pending, Open, Paired, Expired or Failed.
          jsonPath: .status.phase
        - name: Device
          type: string
          description: The address of the device that you have approved.
          jsonPath: .spec.device
        - name: Passkey
          type: string
          description: >-
            The number to type on the device, or to compare with the number on its display.
          jsonPath: .status.passkey.digits
        - name: Message
          type: string
          description: The current state, and what to do next.
          jsonPath: .status.message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Adapter
          type: string
          description: The Adapter that pairs the device.
          jsonPath: .spec.adapter
          priority: 1
        - name: Closes at
          type: string
          description: The time at which the radio stops listening.
          jsonPath: .status.windowClosesAt
          priority: 1
        - name: Seen
          type: string
          description: The devices that the radio has found.
          jsonPath: .status.seen
          priority: 1
        - name: Peripheral
          type: string
          description: The Peripheral that was created for the device.
          jsonPath: .status.peripheral
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A PairingRequest pairs one device with one radio. After you create it, the radio listens
            for devices for a few minutes. Put the device into pairing mode, find its address in
            status.seen, and write the address into spec.device to approve it. The operator never
            pairs a device without this approval. If you already know the address, you can set
            spec.device from the start. The operator deletes a finished PairingRequest after the
            time in spec.ttlSecondsAfterFinished.
          required: [spec]
          properties:
            apiVersion:
              type: string
              description: Always bluetooth.liken.sh/v1alpha1.
            kind:
              type: string
              description: Always PairingRequest.
            metadata:
              type: object
            spec:
              type: object
              description: The radio, the approved device, and the time limits.
              required: [adapter]
              properties:
                adapter:
                  type: string
                  maxLength: 253
                  description: >-
                    The name of the Adapter that pairs the device. "kubectl get adapters" lists the
                    names. This field cannot be changed.
                  x-kubernetes-validations:
                    - rule: self.matches('^([0-9a-f]{2}-){5}[0-9a-f]{2}$')
                      message: >-
                        adapter must be the name of an Adapter, such as 04-4a-69-66-92-27;
                        "kubectl get adapters" lists the names
                    - rule: self == oldSelf
                      message: >-
                        adapter cannot be changed; create another PairingRequest for the other
                        adapter
                windowSeconds:
                  type: integer
                  format: int32
                  default: 180
                  minimum: 15
                  maximum: 900
                  description: >-
                    The number of seconds for which the radio listens for devices, from 15 to 900. The
                    default is 180. The time starts when the phase becomes Open.
                device:
                  type: string
                  default: ""
                  maxLength: 64
                  description: >-
                    The address of the device to pair, such as A0:AB:51:33:B7:12 or
                    a0-ab-51-33-b7-12. While this field is empty, which is the default, no device is
                    paired. To approve a device, copy its address from status.seen into this field.
                    Once you have set an address, you cannot change it.
                  x-kubernetes-validations:
                    - rule: >-
                        self == '' || self.matches('^([0-9A-Fa-f]{2}:){5}[0-9A-Fa-f]{2}$') ||
                        self.matches('^([0-9A-Fa-f]{2}-){5}[0-9A-Fa-f]{2}$')
                      message: >-
                        device must be empty or one address with colons or dashes, such as
                        A0:AB:51:33:B7:12 or a0-ab-51-33-b7-12
                    - rule: oldSelf == '' || self == oldSelf
                      message: >-
                        device cannot be changed after it has been set; create another PairingRequest
                        for the other device
                confirm:
                  type: string
                  maxLength: 16
                  description: >-
                    Your answer if status.message asks for a number. Most devices do not need one.
                    If the device shows the same number as status.passkey.digits, write that number
                    here, and the pairing continues. If the device requires a PIN, write the PIN
                    here. Put the number in quotes, such as "012345".
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9]*$')
                      message: confirm must be a number, such as "012345", in quotes
                cancel:
                  type: boolean
                  description: >-
                    Set this field to true to end the pairing. If no key has changed yet, nothing is
                    paired, and the request fails with the reason CanceledByUser. Once the device's
                    earlier key is gone or its new key exists, it is too late: the request becomes
                    Paired, or fails with the reason CanceledTooLate. Deleting the request also ends
                    the pairing, but does not tell you how far it was.
                ttlSecondsAfterFinished:
                  type: integer
                  format: int32
                  default: 86400
                  minimum: 0
                  # Kubernetes 1.34 does not check the format.
                  maximum: 2147483647
                  description: >-
                    The number of seconds after which the operator deletes a PairingRequest that is
                    Paired, Expired or Failed. The default is 86400 (one day). The device stays
                    paired, and its Peripheral stays. The operator does not delete a request that
                    Argo CD, Flux, Helm or k3s manages, because that tool would create the request
                    again and start another pairing. For the same reason, it keeps a request whose
                    manifest sets spec.device, unless you set this field to a value other than the
                    default.
            status:
              type: object
              description: The observed state of the request. Only the operator writes it.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  description: The metadata.generation that the operator last processed.
                phase:
                  type: string
                  enum: [Pending, Open, Paired, Expired, Failed]
                  description: >-
                    Pending means that the radio is not listening yet. Open means that the radio is
                    listening, or is pairing the approved device. Paired means that the device is
                    paired. Expired means that the time ran out before a device was paired. Failed
                    means that the pairing has failed, and status.message says why.
                windowClosesAt:
                  type: string
                  format: date-time
                  description: The time at which the radio stops listening for this request.
                seen:
                  type: array
                  description: >-
                    The devices in pairing mode that the radio has found, in the order in which it
                    found them. The list holds at most 16 devices. Any device can report any name,
                    so check the address too if you know it.
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [address]
                  items:
                    type: object
                    description: A device that the radio has found.
                    required: [address]
                    properties:
                      address:
                        type: string
                        description: >-
                          The address of the device. Write it into spec.device to approve the device.
                        pattern: ^([0-9A-F]{2}:){5}[0-9A-F]{2}$
                      name:
                        type: string
                        maxLength: 248
                        description: The name that the device reports. Empty if it has reported none.
                      firstSeen:
                        type: string
                        format: date-time
                        description: The time at which this request first found the device.
                      kind:
                        type: string
                        maxLength: 64
                        description: The type that the device reports, such as gamepad or keyboard.
                      signal:
                        type: string
                        enum: [weak, medium, strong]
                        description: >-
                          The strongest signal that the radio has received from the device so far:
                          weak, medium or strong. A device in the same room usually has a strong
                          signal.
                      usedOn:
                        type: string
                        maxLength: 253
                        description: >-
                          If the device is connected to another radio and a pod is using it, the
                          node of that pod. If you pair the device with this radio, that pod loses
                          it.
                peripheral:
                  type: string
                  maxLength: 253
                  description: The name of the Peripheral that was created for the device.
                passkey:
                  type: object
                  description: >-
                    The passkey or PIN of the pairing. It is set only while the pairing waits for
                    you to type or confirm it. You have about 30 seconds for that.
                  required: [digits]
                  properties:
                    digits:
                      type: string
                      maxLength: 16
                      description: >-
                        The number to type on the device, or to compare with the number that the
                        device shows. status.message says which of the two to do.
                    entered:
                      type: integer
                      format: int32
                      minimum: 0
                      description: >-
                        How many digits you have typed on the device so far. Many devices do not
                        report this.
                finishedAt:
                  type: string
                  format: date-time
                  description: The time at which the request became Paired, Expired or Failed.
                message:
                  type: string
                  maxLength: 32768
                  description: The current state in a sentence, and what to do next.
                likelyCause:
                  type: string
                  maxLength: 1024
                  description: >-
                    The likely reason why the request makes no progress, or why its device will not
                    work, and what to do about it. The same text is at the end of status.message.
                conditions:
                  type: array
                  description: >-
                    The state of the request in a form for "kubectl wait" and other programs. Open
                    is True while the radio listens for a device. Pairing is True while the approved
                    device is being paired. Complete is True when the phase is Paired.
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
