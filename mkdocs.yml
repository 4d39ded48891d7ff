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
          options: {show_root_heading: true, show_source: false, show_if_no_docstring: true, show_signature_annotations: true, merge_init_into_class: true, filters: public}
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
  - Use it:
      - Install, update and uninstall: docs/install.md
      - Import the pairings of a node: docs/import.md
      - Keep Bluetooth for Home Assistant: docs/host-bus.md
      - Without sudo, or from a laptop: docs/access.md
      - Install with Helm: docs/helm.md
      - Coming from the Go operator: docs/migrating.md
      - From the box to a pod that prints buttons: docs/first-controller.md
      - Pair from a phone: docs/web.md
      - Share a controller, or decide who gets it: docs/sharing.md
      - Which controllers work: docs/controllers.md
      - Give controllers to your program: docs/workloads.md
      - Games, media players and browsers: docs/programs.md
      - Keyboards and remotes: docs/keyboards.md
      - Idle pads, batteries and the cable: docs/power.md
      - Speakers and headphones: docs/media-bus.md
      - Troubleshooting: docs/troubleshooting.md
      - The kubectl plugin: packages/kubectl-bluetooth/README.md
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
  - Operate it:
      - Back up and move the pairings: docs/backup.md
      - Which key wins: docs/keys.md
      - Several nodes, and large clusters: docs/fleets.md
      - Update programs and manifests: docs/upgrading.md
      - Settings of bluetoothd: docs/settings.md
      - Encrypt the Bluetooth keys: docs/encryption.md
      - Speed, memory and size: docs/performance.md
      - Metrics and a dashboard: docs/metrics.md
      - What to do about each alert: docs/alerts.md
      - Threat model: docs/threat-model.md
      - Report a vulnerability: SECURITY.md
      - Kubernetes versions: docs/kubernetes-versions.md
      - Manifests: deploy/README.md
  - Reference:
      - Devices, claims and conditions: docs/reference.md
      - PairingRequest: docs/reference/pairingrequest.md
      - Peripheral: docs/reference/peripheral.md
      - Adapter: docs/reference/adapter.md
      - DeviceClasses and claims: docs/deviceclass.md
      - Limits of files and values: docs/limits.md
  - Libraries:
      - inputid: packages/inputid/README.md
      - bluezclient: packages/bluezclient/README.md
      - D-Bus properties in bluezclient: packages/bluezclient/PROPERTIES.md
      - uinputrelay: packages/uinputrelay/README.md
      - How uinputrelay behaves: packages/uinputrelay/BEHAVIOUR.md
      - draplugin: packages/draplugin/README.md
      - Write a DRA driver: docs/driver.md
      - The example driver: packages/draplugin/examples/fortune-driver/README.md
      - A driver with hot-plug: packages/draplugin/examples/serial-driver/README.md
      - API of inputid: docs/reference/inputid.md
      - API of bluezclient: docs/reference/bluezclient.md
      - API of uinputrelay: docs/reference/uinputrelay.md
      - API of draplugin: docs/reference/draplugin.md
  - Contribute:
      - How to contribute: docs/contributing.md
      - Testing: docs/testing.md
      - Architecture: docs/architecture.md
      - The operator: packages/operator/README.md
      - The web page: packages/web/README.md
      - The demo: docs/demo.md
      - The virtual machine of the tests: harness/vm/README.md
      - The cluster of the tests: harness/cluster/README.md
      - The stock node: harness/stock/README.md
      - Container images: deploy/images/README.md
      - Keep releases working: docs/compatibility.md
      - Release: docs/release.md
