# For each tag vX.Y.Z: the static archives, the Debian package and the container image, as a release.
# Started by hand, it only builds and tests them.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  default-tier:
    uses: ./.github/workflows/tests.yml
  all-tests:
    uses: ./.github/workflows/all-tests.yml
  archive:
    needs: [default-tier, all-tests]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      matrix:
        parts: [amd64, arm64, package image]
    container:
      image: debian:12
      options: --privileged --init # for the namespaces of the test
    env:
      STORAGE_DRIVER: vfs # Podman's overlay does not work inside a container
    steps:
      - name: Install git, so that the programs know their commit
        run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
      - run: adapters/cli/package/release dist ${{ matrix.parts }}
      - if: matrix.parts != 'arm64'
        run: tests/install/released dist
      - if: matrix.parts == 'amd64'
        run: tests/install/static-archive dist/faultline-linux-amd64.tar.gz
      - if: matrix.parts == 'arm64'
        name: Check that the archive has the agent for x86-64 hosts, and that this runs
        run: |
          tar -xzf dist/faultline-linux-arm64.tar.gz -C "$RUNNER_TEMP" faultline/bin/faultline-agent-amd64
          "$RUNNER_TEMP/faultline/bin/faultline-agent-amd64" checksum LICENSE
      - uses: actions/upload-artifact@v7
        with:
          name: archive-${{ matrix.parts }}
          path: dist
  publish:
    needs: archive
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: archive-*
          path: archives
      - run: gh release create "$GITHUB_REF_NAME" archives/*/* --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
