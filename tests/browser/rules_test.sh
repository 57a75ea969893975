#!/usr/bin/env bash
# rules_test.sh REPORTS_RULES_TEST WEB OUT: checks the pages of broken rules, suites and nights in a browser.
set -euo pipefail
rules_test=$1 web=$2 out=$3
[ -e "$web/node_modules/.installed" ] || { echo "skipped: the modules are not installed"; exit 77; }
command -v chromium >/dev/null || { echo "skipped: chromium is not installed"; exit 77; }
rm -rf "$out"
mkdir -p "$out"
FL_SAMPLES="$out" "$rules_test" --gtest_filter='*.SamplePages*' --gtest_brief=1
FAULTLINE_NODE_MODULES="$web/node_modules" node "$(dirname "${BASH_SOURCE[0]}")/rules_test.mjs" "$out"
