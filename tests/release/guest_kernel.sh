#!/usr/bin/env bash
# Has FAULTLINE build the kernel for --deterministic, unless it is cached, and copies it to KERNEL, where any user can read it.
# Exits 77 (skipped) on a machine that cannot run the guest.
# usage: guest_kernel.sh FAULTLINE KERNEL
set -euo pipefail
faultline=$1 kernel=$2
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
guest() { { "$faultline" doctor || true; } | awk '$2 == "guest"'; }
rm -f "$kernel"
state=$(guest)
[[ $state == ok* ]] || { echo "skipped: this machine cannot run the guest: $state"; exit 77; }
"$faultline" run --deterministic --nodes 1 --nemesis none --time-limit 1s --out "$scratch"
install -D -m 755 "$(guest | awk '{ print $NF }')" "$kernel"
