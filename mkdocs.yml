# The manual as a website: ./dev nox -s docs. The pages are the Markdown files of this repository, with the same
# links as on GitHub.
site_name: bluetooth.liken.sh
site_description: Pair a Bluetooth controller with kubectl, and give it to exactly one pod
site_url: !ENV [MANUAL_URL, ""]
copyright: MIT License
# tools/manual.py copies the pages there, beside a copy of this file.
docs_dir: pages
theme:
  font: false
  icon: {logo: material/bluetooth}
  features: [navigation.top, navigation.footer, search.suggest, content.code.copy, toc.integrate]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light mode}
extra_css: [docs/manual.css]
plugins:
  - search
  - mkdocstrings:
      handlers:
        python:
          paths: [src]
          options: {show_root_heading: true, show_source: false, show_if_no_docstring: true, show_signature_annotations: true, merge_init_into_class: true, inherited_members: true, filters: public}
markdown_extensions:
  - sane_lists
  - tables
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences
validation:
  nav: {omitted_files: ignore, not_found: warn, absolute_links: warn}
  links: {not_found: warn, anchors: warn, absolute_links: warn, unrecognized_links: warn}
nav:
  - What it is: README.md
  - Install:
      - Try the demo: docs/start/demo.md
      - Install with the installer: docs/start/install.md
      - Helm, kubectl, GitOps and other clusters: docs/start/other-tools.md
      - Import the pairings of a node: docs/start/import.md
      - Keep Bluetooth for Home Assistant: docs/start/host-bus.md
      - Coming from the Go operator: docs/start/migrating.md
  - Use controllers:
      - Your first controller: docs/start/first-controller.md
      - Convert a privileged Deployment: docs/how-to/from-privileged.md
      - Give controllers to your program, choose players, switch programs: docs/how-to/workloads.md
      - Games, media players and browsers: docs/how-to/programs.md
      - Gyro, motion sensors, touchpad and adaptive triggers: docs/how-to/whole-controller.md
      - Add a dead zone to a stick that drifts: docs/how-to/dead-zone.md
      - Keyboards, remotes and remapped keys: docs/how-to/keyboards.md
      - Idle pads, batteries, charging and wired pads: docs/how-to/power.md
      - Speakers and headphones: docs/how-to/media-bus.md
      - Share a controller, or decide who gets it: docs/how-to/sharing.md
      - Block, lend, unpair or rename a controller: docs/how-to/block.md
      - Pair from a phone, and manage its logins: docs/how-to/web.md
      - Write a claim by hand: docs/reference/claims.md
  - Keep it running:
      - Troubleshooting: docs/how-to/troubleshooting.md
      - Back up, restore, or move to a new server: docs/how-to/backup.md
      - Move, add or replace a dongle or a node: docs/how-to/radios.md
      - Encrypt the Bluetooth keys: docs/how-to/encryption.md
      - Settings of bluetoothd: docs/how-to/settings.md
      - Update or roll back: docs/how-to/upgrading.md
      - Changes and upgrade steps:
          - The operator: packages/operator/CHANGELOG.md
          - The plugin: packages/kubectl-bluetooth/CHANGELOG.md
          - The web page: packages/web/CHANGELOG.md
          - inputid: packages/inputid/CHANGELOG.md
          - bluezclient: packages/bluezclient/CHANGELOG.md
          - uinputrelay: packages/uinputrelay/CHANGELOG.md
          - draplugin: packages/draplugin/CHANGELOG.md
      - Uninstall: docs/how-to/uninstall.md
      - Alerts, a dashboard, and a warning of low batteries: docs/how-to/alerts.md
      - Metrics and logs: docs/reference/metrics.md
  - Samples:
      - All samples: deploy/samples/README.md
      - A DeviceClass for all input devices: deploy/samples/bluetooth-input/README.md
      - Pair a controller: deploy/samples/pairing/README.md
      - Use one controller in one pod: deploy/samples/claim-by-address/README.md
      - Play a game: deploy/samples/game/README.md
      - Two players with two gamepads: deploy/samples/two-players/README.md
      - Control a browser with a remote: deploy/samples/kiosk/README.md
      - Play sound on a speaker: deploy/samples/speaker/README.md
      - Any remote in a Deployment: deploy/samples/deployment/README.md
      - A DeviceClass for gamepads: deploy/samples/gamepad/README.md
      - Filter the noise of a stick: deploy/samples/axes/README.md
      - Let users pair controllers: deploy/samples/access/README.md
      - Decide who can use which controller: deploy/samples/rooms/README.md
  - Reference:
      - Devices, claims and conditions: docs/reference/devices.md
      - What disconnects all devices, and reboots: docs/reference/disconnects.md
      - Which controllers work: docs/reference/controllers.md
      - The kubectl plugin: packages/kubectl-bluetooth/README.md
      - Manifests: deploy/README.md
      - PairingRequest: docs/reference/pairingrequest.md
      - Peripheral: docs/reference/peripheral.md
      - Adapter: docs/reference/adapter.md
      - Glossary: docs/reference/glossary.md
  - How it works:
      - Architecture: docs/how-it-works/architecture.md
      - Threat model: docs/how-it-works/threat-model.md
      - Speed, memory and size: docs/how-it-works/performance.md
      - Report a vulnerability: SECURITY.md
  - Write a DRA driver:
      - draplugin: packages/draplugin/README.md
      - Your first driver: packages/draplugin/docs/driver.md
      - Publish several pools or network devices: packages/draplugin/docs/pools.md
      - DeviceClasses and claims: packages/draplugin/docs/deviceclass.md
      - Kubernetes versions: packages/draplugin/docs/kubernetes-versions.md
      - The example driver: packages/draplugin/examples/fortune-driver/README.md
      - A driver with hot-plug: packages/draplugin/examples/serial-driver/README.md
      - A driver for network devices: packages/draplugin/examples/printer-driver/README.md
      - API of draplugin: docs/reference/python/draplugin.md
  - Other Python libraries:
      - All packages, and how to install them: packages/README.md
      - inputid: packages/inputid/README.md
      - bluezclient: packages/bluezclient/README.md
      - D-Bus properties in bluezclient: packages/bluezclient/PROPERTIES.md
      - uinputrelay: packages/uinputrelay/README.md
      - How uinputrelay behaves: packages/uinputrelay/BEHAVIOUR.md
      - API of inputid: docs/reference/python/inputid.md
      - API of bluezclient: docs/reference/python/bluezclient.md
      - API of uinputrelay: docs/reference/python/uinputrelay.md
  - For contributors:
      - How to contribute: docs/contributing/README.md
      - Testing: docs/contributing/testing.md
      - Keep releases working: docs/contributing/compatibility.md
      - Release: docs/contributing/release.md
      - The operator: packages/operator/README.md
      - The web page: packages/web/README.md
      - The virtual machine of the tests: harness/vm/README.md
      - The cluster of the tests: harness/cluster/README.md
      - The stock node: harness/stock/README.md
      - Container images: deploy/images/README.md
