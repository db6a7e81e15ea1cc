#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs the tests that need a real platform, for "make test-platforms". Each part is the target "test-PART" of make. A
# failure does not stop the other parts. It needs root.
#
#   scripts/platforms/run.sh [PART…]    by default all parts
#
# A part that has passed on this commit is skipped, unless the checkout has changes. Its record, its log and the disks
# are in .build/platforms.
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1
known=(debian-12 debian-13 dockerfile deb docker kubelet server machine nitro)
records=.build/platforms/results

# Prints nothing if the checkout differs from its commit.
clean_commit() { [[ -n $(git status --porcelain) ]] || git rev-parse HEAD; }

# run_part <part>: prints its line of the summary.
run_part() {
    local commit passed_on seconds begin=$SECONDS
    commit=$(clean_commit)
    if read -r passed_on seconds 2>/dev/null <"$records/$1.passed" && [[ $passed_on == "$commit" ]]; then
        printf 'ok      %-10s %5d s, in an earlier run\n' "$1" "$seconds"
        return
    fi
    printf 'Running "make test-%s". Its log is %s.\n' "$1" "$records/$1.log" >&2
    rm -f "$records/$1.passed"
    if ! make --no-print-directory "test-$1" >"$records/$1.log" 2>&1 </dev/null; then
        tail -n 30 "$records/$1.log" >&2
        printf 'FAILED  %-10s %5d s\n' "$1" $((SECONDS - begin))
        return 1
    fi
    seconds=$((SECONDS - begin))
    [[ -z $commit || $(clean_commit) != "$commit" ]] || echo "$commit $seconds" >"$records/$1.passed"
    printf 'ok      %-10s %5d s\n' "$1" "$seconds"
}

(($# > 0)) || set -- "${known[@]}"
for part in "$@"; do
    if [[ " ${known[*]} " != *" $part "* ]]; then
        printf 'There is no part "%s". The parts are: %s\n' "$part" "${known[*]}" >&2
        exit 2
    fi
done
if ((EUID != 0)); then
    printf 'These tests create systems, disks and networks, which requires root. Run them again as root.\n' >&2
    exit 1
fi
mkdir -p "$records"
[[ -n $(clean_commit) ]] ||
    printf 'The checkout has changes, so no result is recorded. The stock Debians test only the last commit.\n' >&2
summary='' failures=0
for part in "$@"; do
    summary+=$(run_part "$part")$'\n' || failures=$((failures + 1))
done
printf '\nmake test-platforms, on %s:\n%s%d passed, %d failed\n' "$(git describe --always --dirty)" "$summary" \
    $(($# - failures)) "$failures"
((failures == 0))
