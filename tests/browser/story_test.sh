#!/usr/bin/env bash
# story_test.sh FAULTLINE WEB OUT: checks histories, and reads their pages in a browser.
set -euo pipefail
faultline=$1 web=$2 out=$3
[ -e "$web/node_modules/.installed" ] || { echo "skipped: the modules are not installed"; exit 77; }
command -v chromium >/dev/null || { echo "skipped: chromium is not installed"; exit 77; }
rm -rf "$out"
mkdir -p "$out"
FAULTLINE_NODE_MODULES="$web/node_modules" node "$(dirname "${BASH_SOURCE[0]}")/story_test.mjs" "$faultline" "$out"
