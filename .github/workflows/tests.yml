# For each push to main, each pull request and each release: the default tier and the checks, and that tier with GCC.
name: tests
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
concurrency:
  group: tests-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - {compiler: clang, command: .ci/run}
          # The packages and archives are built with GCC.
          - {compiler: gcc, command: CXX=g++ ./tests/run}
    name: ${{ matrix.compiler }}
    container:
      image: debian:12
      # --init reaps the daemons that the tests kill; /dev shows new loop devices.
      options: --privileged --init --volume /dev:/dev
    env:
      CI: "true"
      FAULTLINE_TOOLCHAINS: "1"
      CCACHE_DIR: /tmp/ccache
      CCACHE_MAXSIZE: 1G
    steps:
      - name: Install git, so that the checkout has the history that the linter compares with
        run: |
          apt-get update && apt-get install -y --no-install-recommends git ca-certificates zstd
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/toolchain
      - uses: actions/cache@v6
        with:
          path: /tmp/ccache
          key: ccache-${{ matrix.compiler }}-${{ github.sha }}
          restore-keys: ccache-${{ matrix.compiler }}-
      - run: ${{ matrix.command }}
