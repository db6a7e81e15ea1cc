#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs the checks that need no build, for `make lint` and `make check`.
#
#   scripts/check/lint.sh             checks every file
#   scripts/check/lint.sh --changed   checks the files that differ from the upstream branch, or from HEAD without one
set -euo pipefail

cd "$(dirname "$0")/../.."

list_files() {
    if [[ ${1:-} == --changed ]]; then
        git diff -z --name-only "$(git merge-base HEAD '@{upstream}' 2>/dev/null || echo HEAD)"
    else
        git ls-files -z --cached
    fi
    git ls-files -z --others --exclude-standard
}

# includes <pattern>: whether any listed file matches, even a deleted one.
includes() { grep -qE "$1" < <(printf '%s\n' "${listed[@]}"); }

mapfile -d '' listed < <(list_files "$@")
wait $!
files=() swift=()
for file in "${listed[@]}"; do
    [[ -f $file && $file != Tests/Vectors/* ]] || continue
    files+=("$file")
    [[ $file != *.swift ]] || swift+=("$file")
done

[[ ${#swift[@]} -eq 0 ]] || swift format lint -s -p "${swift[@]}"
if [[ ${#files[@]} -gt 0 ]]; then
    scripts/check/scripts.sh "${files[@]}"
    scripts/check/javascript.py "${files[@]}"
    scripts/check/lengths.py "${files[@]}"
fi
# These read the whole project in a few seconds.
scripts/check/format.sh
scripts/check/docs.sh
scripts/check/promises.py
scripts/check/sentences.py
scripts/check/clock.py
scripts/test/areas.py check
if includes '^docs/|\.md$'; then scripts/docs/build.sh >/dev/null; fi
if includes '^Sources/|^Package\.swift$'; then scripts/check/imports.sh --sources; fi
if includes '^Sources/(Client|Payments)/|^Package\.swift$|^docs/architecture\.md$'; then scripts/check/boundary.py; fi
if includes '^Package\.swift$'; then scripts/check/enclave_lines.py; fi
