# The tiers all and release. They also show when a new Debian package or kernel has broken something.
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
  tests:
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
          # Some shards build the last release.
          fetch-depth: 0
          persist-credentials: false
      - run: sudo --preserve-env=CI,TEST_SEED ./dev test "${SHARD% *}" "${SHARD#* }"
        env:
          # The tier and the name, such as "all radio".
          SHARD: ${{ matrix.shard }}
  unlocked:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          fetch-depth: 0
          persist-credentials: false
      # Without the lock file it has the newest releases that the packages allow, as users have.
      - run: sudo --preserve-env=CI,TEST_SEED UNLOCKED=1 ./dev test all quick host
      - run: sudo --preserve-env=CI,TEST_SEED UNLOCKED=1 ./dev test release wheels
