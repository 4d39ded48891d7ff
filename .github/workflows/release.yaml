# Publishes the package of a tag. docs/contributing/release.md describes a release.
name: Release
on:
  push:
    tags: ["*-[0-9]+.[0-9]+.[0-9]+"]
permissions: {}
jobs:
  # Without credentials, because it runs the build tools of many other projects.
  package:
    runs-on: ubuntu-24.04
    # The images for arm64 are built by emulation and without cached layers; see tests/shards.toml.
    timeout-minutes: 180
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          persist-credentials: false
      - run: sudo ./dev nox -s package -- "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: dist
          path: dist
  publish:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write # the release's files, and the branch of the manual
      id-token: write # PyPI
      packages: write # the images and the chart
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          persist-credentials: false
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          name: dist
          path: dist
      - run: sudo --preserve-env ./dev nox -s publish -- "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY_USER: ${{ github.actor }}
          REGISTRY_PASSWORD: ${{ github.token }}
