#!/usr/bin/env bash
# first_screen_test.sh REPORTS_TEST WEB OUT: writes the sample pages of runs, and checks their layout in a browser.
set -euo pipefail
reports_test=$1 web=$2 out=$3
[ -e "$web/node_modules/.installed" ] || { echo "skipped: the modules are not installed"; exit 77; }
command -v chromium >/dev/null || { echo "skipped: chromium is not installed"; exit 77; }
rm -rf "$out"
FL_SAMPLES="$out" "$reports_test" --gtest_filter='Samples.EveryKindYieldsACompletePage:Samples.SoDoRunsOverTime' --gtest_brief=1
FAULTLINE_NODE_MODULES="$web/node_modules" node "$(dirname "${BASH_SOURCE[0]}")/first_screen_test.mjs" "$out"
