#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds every fuzz target with libFuzzer and AddressSanitizer, and runs each on generated input.
#
#   scripts/fuzz.sh [seconds for each target, by default 30] [targets, by default all]
#
# Inputs that reach new code are saved in .build/fuzz/corpus for the next run; Fuzz/Corpus has the first inputs. An
# input that breaks a target is saved in .build/fuzz/findings; pass it to the target's executable to reproduce the
# failure.
set -uo pipefail

cd "$(dirname "$0")/.." || exit 1
seconds=${1:-30}
targets=("${@:2}")
[[ ${#targets[@]} -gt 0 ]] || mapfile -t targets < <(ls Fuzz/Corpus)
scratch=.build/fuzz
findings=$scratch/findings
failures=0

if [[ ! $seconds =~ ^[1-9][0-9]*$ ]]; then
    printf 'usage: scripts/fuzz.sh [seconds for each target] [targets]\n' >&2
    exit 2
fi

# Package.swift has the fuzz targets only if this is set.
export RENCLAVE_FUZZ=1
# Optimised for speed, but with the checks of a debug build, and with @testable import. The compiler uses only the last
# -sanitize option, and --sanitize adds one per sanitizer in no fixed order, so --sanitize gets only one.
build=(swift build -c release --scratch-path "$scratch" --sanitize=fuzzer
    -Xswiftc "-sanitize=fuzzer,address" -Xcc -fsanitize=address
    -Xswiftc -enable-testing -Xswiftc -assert-config -Xswiftc Debug)
# Otherwise Swift handles the crash first, and libFuzzer does not save the input.
export SWIFT_BACKTRACE=enable=no
export LSAN_OPTIONS=suppressions=$PWD/Fuzz/leaks.txt

scripts/package/versions.sh --pin || exit 1
for target in "${targets[@]}"; do
    "${build[@]}" --product "$target" || exit 1
done
bin_dir=$("${build[@]}" --show-bin-path) || exit 1
python3 scripts/test/fuzz-seeds.py "$scratch/corpus" || exit 1

for target in "${targets[@]}"; do
    printf '\n==> %s, %s s\n' "$target" "$seconds"
    mkdir -p "$scratch/corpus/$target" "$findings/$target"
    # libFuzzer writes new inputs to the first folder, and only reads the others.
    if ! "$bin_dir/$target" -max_total_time="$seconds" -timeout=10 -rss_limit_mb=1024 -max_len=16384 \
        -print_final_stats=1 -artifact_prefix="$findings/$target/" \
        "$scratch/corpus/$target" "Fuzz/Corpus/$target" 2>"$findings/$target.log"; then
        failures=$((failures + 1))
        printf 'FAIL %s: its output is in %s\n' "$target" "$findings/$target.log"
    fi
    grep -E 'failed: |Fatal error|ERROR: |SUMMARY: |Test unit written|^Done|^stat::(average_exec_per_sec|peak_rss_mb)' \
        "$findings/$target.log"
done
printf '\nfuzz: %d of %d targets failed\n' "$failures" "${#targets[@]}"
((failures == 0))
