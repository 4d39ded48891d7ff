# The slower tiers. They also show when a new Debian package or kernel has broken something.
name: Weekly
on:
  schedule:
    - cron: 17 3 * * 1
  workflow_dispatch:
permissions: {}
env:
  # Each job makes other random choices than ./dev test, and prints how to repeat them.
  TEST_SEED: new
jobs:
  shards:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          persist-credentials: false
      - id: list
        run: echo "names=$(./dev shards --json)" >>"$GITHUB_OUTPUT"
  long:
    needs: shards
    runs-on: ubuntu-24.04
    # Each job starts with empty caches.
    timeout-minutes: 180
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.shards.outputs.names) }}
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          # The shard update builds the last release.
          fetch-depth: 0
          persist-credentials: false
      - run: sudo --preserve-env=CI,TEST_SEED ./dev test long "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}
  full:
    runs-on: ubuntu-24.04
    # It takes two hours on a slow processor.
    timeout-minutes: 180
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix:
        # Without the lock file it has the newest releases that the packages allow, as users have.
        unlocked: ["", "1"]
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: sudo --preserve-env=CI,TEST_SEED,UNLOCKED ./dev test full
        env:
          UNLOCKED: ${{ matrix.unlocked }}
