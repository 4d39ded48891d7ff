# The tests for each change. docs/contributing/testing.md describes the tiers.
name: Change
on:
  push:
    branches: [main]
  pull_request:
permissions: {}
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          # Some tests of the shard host read earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - run: sudo --preserve-env=CI .ci/run
      - run: sudo ./dev nox -s workflows
