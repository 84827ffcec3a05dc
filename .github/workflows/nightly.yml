name: Nightly

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  slices:
    timeout-minutes: 5
    runs-on: ubuntu-24.04
    outputs:
      numbers: ${{ steps.table.outputs.numbers }}
    steps:
      - uses: actions/checkout@v7
      - id: table
        run: |
          . .ci/long-slices.sh
          echo "numbers=[$(seq -s, "$(slice_count .ci/long-tests)")]" >>"$GITHUB_OUTPUT"

  long:
    needs: slices
    strategy:
      fail-fast: false
      matrix:
        slice: ${{ fromJSON(needs.slices.outputs.numbers) }}
    timeout-minutes: 60
    runs-on: ubuntu-24.04
    # The tests install Debian packages and create network namespaces and sandboxes, which needs a privileged root.
    container:
      image: debian:13
      options: --privileged --init --shm-size=4g
    steps:
      - run: apt-get update && apt-get install -y ca-certificates git
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: ./.github/actions/setup
        with: {tools: true}
      # Each run has 100,000 seeds of its own, even if the commit is the same. The last line of the log repeats the run.
      - run: ./steel test --long --slice ${{ matrix.slice }} -Dsteel.seed=${{ github.run_number }}00000
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: long-logs-${{ matrix.slice }}
          path: |
            .steel/*.log
            **/target/surefire-reports
            **/target/fuzz
          include-hidden-files: true

  mutations:
    timeout-minutes: 90
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: ./steel test --mutations
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: mutation-reports
          path: '**/target/pit-reports'

  arm64:
    timeout-minutes: 60
    runs-on: ubuntu-24.04
    container:
      image: debian:13
      options: --init --shm-size=2g
    steps:
      - run: apt-get update && apt-get install -y ca-certificates git
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: .ci/arm64

  cuda:
    timeout-minutes: 180
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with: {tools: true}
      - run: ./steel test --cuda -Dsteel.cuda.micro-batches=200000 -Dsteel.cuda.losses=20
