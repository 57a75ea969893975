# Every night and before each release: all tests, under sanitizers, and the optimised build.
# They need root, namespaces, loop devices and ptrace.
name: all tests
on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  all:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # --init reaps the daemons that the tests kill; /dev shows new loop devices.
      options: --privileged --init --volume /dev:/dev
    steps:
      - name: Install git, so that the checkout has the history that the linter compares with
        run: |
          apt-get update && apt-get install -y --no-install-recommends git ca-certificates curl
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/toolchain
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/catalogue
      - run: tests/kubernetes/install
      - run: ./tests/run --all
        env:
          CI: "true"
          FAULTLINE_EXHAUSTIVE: "1"
          FAULTLINE_TOOLCHAINS: "1"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: results
          path: build/sanitized/junit.xml
