# A nightly campaign on GitHub Actions: four machines, one result. Copy to .github/workflows/campaign.yml.
#
# Each machine of the matrix does its shard (FAULTLINE_SHARD); what a shard finds fails the merge, so that one job says it all. Files of
# earlier nights, for trends and "new since", live in the branch `nights`, which the first night makes.
name: campaign
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: write
env:
  CAMPAIGN: tests/campaigns/nightly.toml
jobs:
  shard:
    runs-on: ubuntu-latest
    timeout-minutes: 70
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    env:
      FAULTLINE_SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
    steps:
      - uses: actions/checkout@v4
      - name: What this machine can do
        run: ./faultline doctor || true
      - name: Run this shard
        run: |
          code=0
          ./faultline campaign "$CAMPAIGN" --out "shards/${{ matrix.shard }}" || code=$?
          # 1, 2 and 3 are results, which the merge judges; anything else is no result.
          case $code in 0|1|2|3) ;; *) exit $code ;; esac
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: shards/${{ matrix.shard }}
  morning:
    needs: shard
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          pattern: shard-*
          path: shards
      - name: Fetch the earlier nights
        run: |
          if git fetch --depth 1 origin nights; then git worktree add nights FETCH_HEAD; else mkdir nights; fi
      - name: Merge, and say what broke
        run: |
          code=0
          ./faultline merge shards/* --out night --history nights || code=$?
          if [ -e night/summary.md ]; then cat night/summary.md >> "$GITHUB_STEP_SUMMARY"; cat night/annotations.txt; fi
          echo "$code" > night.code
      - name: Remember this night
        run: |
          cd nights
          [ -e .git ] || git init -q
          git checkout -q -B nights
          git add -- *.json
          git -c user.name=campaign -c user.email=campaign@localhost commit -qm "Night $(date -u +%F)"
          git push "$(git -C .. remote get-url origin)" nights
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: night
          path: night
      - name: Verdict of the night
        run: exit "$(cat night.code)"
