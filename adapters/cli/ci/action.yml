# A whole campaign on one machine, as a step behind actions/checkout. Copy to .github/actions/faultline/action.yml, and use it so:
#   - uses: ./.github/actions/faultline
#     with: {package: tools/faultline.deb, campaign: faults/nightly.toml}
name: Faultline campaign
description: Runs a campaign of fault tests, shows its summary, and fails if something broke.
inputs:
  package: {description: Path or URL of a faultline package for this runner's release, required: true}
  campaign: {description: The campaign's file, required: true}
  history: {description: "The branch with earlier nights, which needs `contents: write`; empty for none", default: nights}
  artifact: {description: The name of the artifact with the pages, default: night}
runs:
  using: composite
  steps:
    - shell: bash
      env: {PACKAGE: "${{ inputs.package }}"}
      run: |
        if [ -e "$PACKAGE" ]; then cp "$PACKAGE" "$RUNNER_TEMP/faultline.deb"; else curl -fsSL -o "$RUNNER_TEMP/faultline.deb" "$PACKAGE"; fi
        sudo=$([ "$(id -u)" = 0 ] || echo sudo)
        $sudo apt-get update
        $sudo apt-get install -y "$RUNNER_TEMP/faultline.deb"
    - shell: bash
      env: {CAMPAIGN: "${{ inputs.campaign }}", BRANCH: "${{ inputs.history }}", OUT: "${{ runner.temp }}/${{ inputs.artifact }}"}
      run: |
        nights() { [ -z "$BRANCH" ] || faultline-nights "$1" "$RUNNER_TEMP/history" "$BRANCH" || echo "::warning::cannot $1 the branch $BRANCH"; }
        nights fetch
        code=0
        faultline campaign "$CAMPAIGN" --out "$OUT" --history "$RUNNER_TEMP/history" || code=$?
        [ ! -e "$OUT/annotations.txt" ] || cat "$OUT/annotations.txt"
        nights push
        exit $code
    - uses: actions/upload-artifact@v4
      if: always()
      with:
        name: ${{ inputs.artifact }}
        path: ${{ runner.temp }}/${{ inputs.artifact }}
