name: Controller report
description: Tell us whether your controller works
body:
  - type: textarea
    attributes:
      label: Report
      description: Paste what "kubectl bluetooth test NAME" prints at its end. It has no keys and no addresses.
      render: text
    validations: {required: true}
  - type: textarea
    attributes:
      label: What else did you notice?
      description: For example the pairing, lag, or the program that you use. Attach no btmon trace, because it can contain keys.
