# The slower tiers. They also show when a new Debian package or kernel has broken something.
name: Weekly
on:
  schedule:
    - cron: 17 3 * * 1
  workflow_dispatch:
permissions: {}
jobs:
  tier:
    runs-on: ubuntu-24.04
    # Each job starts with empty caches, and `full` alone takes two hours on a slow processor.
    timeout-minutes: 180
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix:
        tier:
          - full
          - long restarts
          - long conditions
          - long operation
          - long reconnects
          - long keyboards
          - long move
          - long nodes
          - long samples
          - long update
          - long oracles
          - long rebuild
          - long arm64
          - long units-arm64
          - long simulation-arm64
          - long walks-1
          - long walks-2
          - long drivers
          - long models-1
          - long models-2
          - long models-3
          - long old-kernel
          - long recovery
          - long settings
          - long programs
          - long feedback
          - long installs
          - long install
          - long release
          - long kubernetes-1.34
          - long kubernetes-1.36
          - long without-taints
          - long migration
          - long web
          - long relay-arm64
          - long fleet-arm64
          - long kills-arm64
          - long stock-node
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          # The shard update builds the last release.
          fetch-depth: 0
          persist-credentials: false
      - run: xargs sudo --preserve-env=CI ./dev test <<<"$TIER"
        env:
          TIER: ${{ matrix.tier }}
