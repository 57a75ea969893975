# Runs the Raft suite or a campaign, as a step after the checkout and the build of your system. Copy it to
# .github/actions/faultline/action.yml. github-actions.yml is a workflow that uses it.
name: Faultline
description: Runs fault tests, shows their summary, and fails if something broke.
inputs:
  package: {description: "URL or path of faultline's static archive, or of a .deb for this runner's release", required: true}
  token: {description: "Reads the package, if that is a release asset of a private repository", default: "${{ github.token }}"}
  campaign: {description: "The campaign's file. The suite takes its known findings from it", default: ""}
  system: {description: "Your description. With it, the Raft suite is played instead of the campaign", default: ""}
  budget: {description: "The time after which no further test or run starts", default: ""}
  options: {description: "Further options of `faultline suite` or `faultline campaign`", default: ""}
  history: {description: "The branch with earlier nights, which needs `contents: write`; empty for none", default: nights}
  baseline: {description: "The branch with the suite's result on the default branch, likewise", default: suite-baseline}
  artifact: {description: The name of the artifact with the pages, default: night}
  megabytes: {description: "The most that is uploaded, before compression", default: "90"}
  retention-days: {description: How long the artifact is kept, default: "7"}
runs:
  using: composite
  steps:
    - shell: bash
      env: {PACKAGE: "${{ inputs.package }}", GH_TOKEN: "${{ inputs.token }}"}
      run: |
        fetch() {
          if [ -e "$PACKAGE" ]; then
            cat "$PACKAGE$1"
          elif ! curl -fsSL "$PACKAGE$1"; then
            # The assets of a private repository are served only by the API.
            [[ $PACKAGE =~ ^"$GITHUB_SERVER_URL"/([^/]+/[^/]+)/releases/download/(.+)/([^/]+)$ ]] || return 3
            gh release download "${BASH_REMATCH[2]}" --repo "${BASH_REMATCH[1]}" --pattern "${BASH_REMATCH[3]}$1" --output -
          fi
        }
        if [[ $PACKAGE == *.tar.gz ]]; then
          fetch "" >"$RUNNER_TEMP/faultline.tar.gz"
          [ "$(sha256sum <"$RUNNER_TEMP/faultline.tar.gz" | cut -c -64)" = "$(fetch .sha256 | cut -c -64)" ] || { echo "wrong checksum: $PACKAGE"; exit 3; }
          tar -xzf "$RUNNER_TEMP/faultline.tar.gz" -C "$RUNNER_TEMP"
          echo "$RUNNER_TEMP/faultline/bin" >>"$GITHUB_PATH"
        else
          fetch "" >"$RUNNER_TEMP/faultline.deb"
          sudo=$([ "$(id -u)" = 0 ] || echo sudo)
          $sudo apt-get update
          $sudo apt-get install -y --no-remove "$RUNNER_TEMP/faultline.deb"
        fi
    # A native crash gets its stack from a core file. A runner of your own keeps its settings.
    - shell: bash
      run: |
        if [ "${RUNNER_ENVIRONMENT-}" = github-hosted ]; then
          { sudo sysctl kernel.core_pattern=core && sudo apt-get update && sudo apt-get install -y --no-remove elfutils; } || echo "::warning::no native stacks"
        fi
    - shell: bash
      env:
        CAMPAIGN: ${{ inputs.campaign }}
        SYSTEM: ${{ inputs.system }}
        BUDGET: ${{ inputs.budget }}
        OPTIONS: ${{ inputs.options }}
        HISTORY: ${{ inputs.history }}
        BASELINE: ${{ inputs.baseline }}
        MAIN: refs/heads/${{ github.event.repository.default_branch }}
        OUT: ${{ runner.temp }}/${{ inputs.artifact }}
      run: |
        branch() { [ -z "$3" ] || faultline-nights "$@" || echo "::warning::cannot $1 the branch $3"; }
        # Containers and network namespaces need root. Without sudo the faults go through the proxy.
        # sudo-rs ignores -E, and arguments would show the job's secrets in sudo's log. So the variables go through a file.
        variables=$(mktemp)
        trap 'rm -f "$variables"' EXIT
        export -p >"$variables"
        as_root() {
          if sudo -n true 2>/dev/null; then sudo bash -c 'source "$0"; exec "$@"' "$variables" "$@"; else "$@"; fi
        }
        earlier=$OUT-earlier
        if [ -z "$SYSTEM" ]; then
          branch fetch "$earlier" "$HISTORY"
          set -- campaign "${CAMPAIGN:?name a campaign or a system}" --history "$earlier"
        else
          set -- suite --system "$SYSTEM"
          [ ! -e "$CAMPAIGN" ] || set -- "$@" --known "$CAMPAIGN"
          into=${GITHUB_BASE_REF:-${MAIN#refs/heads/}}
          [[ ! $GITHUB_REF =~ ^refs/heads/gh-readonly-queue/(.+)/pr- ]] || into=${BASH_REMATCH[1]}
          # The default branch gets no baseline, so it keeps failing until a bug is fixed or accepted. Nor does a pull
          # request into another branch, where the baseline would excuse the bugs of the default branch.
          if [ "$GITHUB_REF" != "$MAIN" ] && [ "refs/heads/$into" = "$MAIN" ]; then
            branch fetch "$earlier" "$BASELINE"
            if [ -e "$earlier/suite.json" ]; then set -- "$@" --baseline "$earlier"; else echo "::notice::there is no baseline yet"; fi
          fi
        fi
        code=0
        as_root faultline "$@" ${BUDGET:+--budget "$BUDGET"} $OPTIONS --out "$OUT" || code=$?
        as_root chown -fhR "$(id -u)" "$OUT" "$earlier" || true
        [ ! -e "$OUT/annotations.txt" ] || cat "$OUT/annotations.txt"
        if [ "$GITHUB_REF" = "$MAIN" ] || [ "${GITHUB_EVENT_NAME-}" = schedule ]; then
          if [ -z "$SYSTEM" ]; then
            branch push "$earlier" "$HISTORY"
          elif [ $code -le 1 ]; then
            branch push "$OUT" "$BASELINE"
          else
            echo "::warning::this suite has no verdict, so pull requests keep the previous baseline"
          fi
        fi
        exit $code
    # A job that was cancelled uploads its pages too.
    - shell: bash
      if: always()
      env: {OUT: "${{ runner.temp }}/${{ inputs.artifact }}", MEGABYTES: "${{ inputs.megabytes }}"}
      run: |
        sudo -n chown -fhR "$(id -u)" "$OUT" 2>/dev/null || true
        faultline-nights trim "$OUT" "$MEGABYTES" || true
    - uses: actions/upload-artifact@v6
      if: always()
      with:
        name: ${{ inputs.artifact }}
        path: ${{ runner.temp }}/${{ inputs.artifact }}
        retention-days: ${{ inputs.retention-days }}
        overwrite: true
