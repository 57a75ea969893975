#!/usr/bin/env bash
# pages_test.sh REPORTS_TEST WEB OUT FAULTLINE [OUTCOME]: writes the sample pages and looks at them in a browser; with OUTCOME, at that one.
set -euo pipefail
reports_test=$1 web=$2 out=$3 faultline=$4 outcome=${5-}
[ -e "$web/node_modules/.installed" ] || { echo "skipped: the modules are not installed"; exit 77; }
command -v chromium >/dev/null || { echo "skipped: chromium is not installed"; exit 77; }
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
rm -rf "$out"
mkdir -p "$out/pages" "$out/screenshots"
samples='Samples.*'
[ -z "$outcome" ] || samples=Samples.EveryKindYieldsACompletePage
FL_SAMPLES="$out/pages" "$reports_test" --gtest_filter="$samples" --gtest_brief=1
export FAULTLINE_NODE_MODULES="$web/node_modules"
[ -n "$outcome" ] || node "$here/pages_test.mjs" "$out/pages" "$out/screenshots"
node "$here/answers_test.mjs" "$faultline" "$out/pages" "$out/screenshots" "$outcome"
