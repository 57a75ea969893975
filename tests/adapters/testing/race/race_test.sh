#!/usr/bin/env bash
# Compiles the recorder with ThreadSanitizer, as a project that fetches Faultline would, and expects the report of a race.
# usage: race_test.sh ROOT LIBRARY...
set -euo pipefail
root=$1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
g++ -std=c++23 -fsanitize=thread -I"$root"{,/history,/history/base,/adapters/testing} -o "$scratch/race" \
  "$root"/tests/adapters/testing/race/race.cpp "$root"/adapters/testing/recorder.cpp "${@:2}" -lfmt -lsimdjson -lz -lzstd
# GCC's runtime cannot cope with the address randomisation of some kernels.
run=("$scratch/race")
if setarch -R true 2>/dev/null; then run=(setarch -R "$scratch/race"); fi
report=$("${run[@]}" 2>&1 || true)
echo "$report"
[[ $report != *'FATAL: ThreadSanitizer'* ]] || exit 77
[[ $report == *'WARNING: ThreadSanitizer: data race'* ]]
