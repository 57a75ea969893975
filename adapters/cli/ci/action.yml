# Runs the Raft suite or a campaign, as a step after the checkout and the build of your system. Its place is
# .github/actions/faultline/action.yml. `faultline init --ci github` writes it, with a workflow that uses it.
name: Faultline
description: Runs fault tests, shows their summary, and fails if something broke.
inputs:
  package:
    description: "git+URL@COMMIT to build and cache faultline; or the URL or path of its static archive, or of a .deb for this runner's release"
    required: true
  token: {description: "Reads the package, if that is a release asset of a private repository", default: "${{ github.token }}"}
  campaign: {description: "The campaign's file. The suite takes its known findings from it", default: ""}
  system: {description: "Your description. With it, the Raft suite is played instead of the campaign", default: ""}
  budget: {description: "The time after which no further test or run starts", default: ""}
  options: {description: "Further options of `faultline suite` or `faultline campaign`", default: ""}
  history: {description: "The branch with earlier nights, which needs `contents: write`; empty for none", default: nights}
  baseline: {description: "The branch with the suite's result on the default branch, likewise", default: suite-baseline}
  sudo: {description: "Whether faultline runs as root if it can. A test of a running cluster does not need that", default: "true"}
  artifact: {description: The name of the artifact with the pages, default: night}
  megabytes: {description: "The most that is uploaded, before compression", default: "90"}
  retention-days: {description: How long the artifact is kept, default: "7"}
runs:
  using: composite
  steps:
    - id: source
      shell: bash
      env: {PACKAGE: "${{ inputs.package }}"}
      run: |
        [[ $PACKAGE == git+* ]] || exit 0
        # The cache would keep the first build of a branch for ever.
        [[ $PACKAGE =~ @([0-9a-f]{40})$ ]] || { echo "$PACKAGE must end with @ and the 40 digits of a commit"; exit 64; }
        source /etc/os-release
        echo "key=faultline-$ID-$VERSION_ID-$(uname -m)-${BASH_REMATCH[1]}" >>"$GITHUB_OUTPUT"
    - id: cache
      if: steps.source.outputs.key != ''
      uses: actions/cache/restore@v6
      with: {path: "${{ runner.temp }}/faultline-built.deb", key: "${{ steps.source.outputs.key }}"}
    - if: steps.source.outputs.key != '' && steps.cache.outputs.cache-hit != 'true'
      shell: bash
      env: {PACKAGE: "${{ inputs.package }}"}
      run: |
        url=${PACKAGE#git+} source=$(mktemp -d -p "$RUNNER_TEMP")
        git init --quiet "$source"
        git -C "$source" remote add -- origin "${url%@*}"
        git -C "$source" fetch --quiet --depth 1 origin "${url##*@}" || { echo "cannot fetch $PACKAGE; it must be readable without a login"; exit 3; }
        git -C "$source" checkout --quiet FETCH_HEAD
        "$source/adapters/cli/package/deb"
        mv "$source"/build/release/faultline_*.deb "$RUNNER_TEMP/faultline-built.deb"
        rm -rf "$source"
    # actions/cache itself would save only if the job passes, so every night with a finding would build again.
    - if: steps.source.outputs.key != '' && steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@v6
      with: {path: "${{ runner.temp }}/faultline-built.deb", key: "${{ steps.source.outputs.key }}"}
    - shell: bash
      env: {PACKAGE: "${{ inputs.package }}", GH_TOKEN: "${{ inputs.token }}"}
      run: |
        [[ $PACKAGE != git+* ]] || PACKAGE=$RUNNER_TEMP/faultline-built.deb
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
          $sudo apt-get install -y --no-remove --reinstall --allow-downgrades "$RUNNER_TEMP/faultline.deb"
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
        SUDO: ${{ inputs.sudo }}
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
          if [ "$SUDO" = true ] && sudo -n true 2>/dev/null; then sudo bash -c 'source "$0"; exec "$@"' "$variables" "$@"; else "$@"; fi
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
    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: ${{ inputs.artifact }}
        path: ${{ runner.temp }}/${{ inputs.artifact }}
        retention-days: ${{ inputs.retention-days }}
        overwrite: true
