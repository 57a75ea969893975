# The Raft suite for each pull request, and a campaign every night. `faultline init --ci github` fills this file in.
# To do that by hand, copy it to .github/workflows/faultline.yml and action.yml to .github/actions/faultline/action.yml,
# and set `env`. If your system is no Raft, or is a built-in target without a description, remove the jobs `suite` and
# `suite-baseline`.
#
# With 3 minutes for each job's setup, 31 nights and 120 suites take 1,828 minutes a month. Earlier results are kept in
# the branches `nights` and `suite-baseline`, which the first runs create. Only jobs on the default branch may write.
name: faultline
on:
  pull_request:
  merge_group:
  push:
    branches: [main, master] # It must include your default branch, whose pushes store the baseline.
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  # git+URL@COMMIT builds Faultline and caches it. The URL of its static archive, with the .sha256 beside it, works too.
  # The jobs' time limits allow 30 minutes for that build.
  PACKAGE: git+https://github.com/OWNER/faultline.git@COMMIT
  # The command that builds your system.
  BUILD: make
  SYSTEM: faults/system.toml
  CAMPAIGN: faults/nightly.toml
jobs:
  # A skipped job satisfies a required check, so this one also runs when the workflow is started by hand on a branch.
  suite:
    if: github.event_name != 'schedule' && github.ref_name != github.event.repository.default_branch
    runs-on: ubuntu-24.04
    timeout-minutes: 50
    concurrency:
      group: faultline-suite-${{ github.ref }}
      cancel-in-progress: true
    steps:
      - uses: actions/checkout@v7
      - run: sh -ec "$BUILD"
      - uses: ./.github/actions/faultline
        with:
          package: ${{ env.PACKAGE }}
          system: ${{ env.SYSTEM }}
          campaign: ${{ env.CAMPAIGN }}
          budget: 5m
          artifact: suite
          megabytes: 20
          retention-days: 3
  suite-baseline:
    if: github.event_name == 'push' && github.ref_name == github.event.repository.default_branch
    permissions:
      contents: write
    runs-on: ubuntu-24.04
    timeout-minutes: 50
    concurrency: faultline-suite-baseline
    steps:
      - uses: actions/checkout@v7
      - run: sh -ec "$BUILD"
      - uses: ./.github/actions/faultline
        with: # the same as for `suite`
          package: ${{ env.PACKAGE }}
          system: ${{ env.SYSTEM }}
          campaign: ${{ env.CAMPAIGN }}
          budget: 5m
          artifact: suite
          megabytes: 20
          retention-days: 3
  night:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' && github.ref_name == github.event.repository.default_branch
    permissions:
      contents: write
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    concurrency: faultline-night
    steps:
      - uses: actions/checkout@v7
      - run: sh -ec "$BUILD"
      - uses: ./.github/actions/faultline
        with:
          package: ${{ env.PACKAGE }}
          campaign: ${{ env.CAMPAIGN }}
          budget: 25m
