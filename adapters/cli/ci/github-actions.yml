# The Raft suite for each pull request, and a campaign every night. Copy this file to .github/workflows/faultline.yml
# and action.yml to .github/actions/faultline/action.yml, and set `env`. If your system is no Raft, remove the job `suite`.
#
# With 3 minutes for each job's setup, 31 nights and 120 suites take 1,828 minutes a month. Earlier results are kept in
# the branches `nights` and `suite-baseline`, which the first runs create.
name: faultline
on:
  pull_request:
  push:
    branches: [main, master]
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: write # for those two branches; a pull request only reads them
env:
  PACKAGE: https://github.com/OWNER/REPOSITORY/releases/download/TAG/faultline-linux-amd64.tar.gz # with its .sha256 beside it
  BUILD: make # the command that builds your system
  SYSTEM: faults/system.toml
  CAMPAIGN: faults/nightly.toml
jobs:
  suite:
    if: github.event_name == 'pull_request' || github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    concurrency:
      group: faultline-suite-${{ github.ref }}
      cancel-in-progress: ${{ github.event_name == 'pull_request' }} # the main branch has to finish its baseline
    steps:
      - uses: actions/checkout@v6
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
  night:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
      - run: sh -ec "$BUILD"
      - uses: ./.github/actions/faultline
        with:
          package: ${{ env.PACKAGE }}
          campaign: ${{ env.CAMPAIGN }}
          budget: 25m
