#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs everything for `make test`. After the build it runs three lanes in parallel: the tests in Swift, those in Python
# on all cores, and the scripts. It prints one line per suite, file and script, and the details only of failures. A
# failure ends no lane. All output is saved in .build/test.
#
#   scripts/test.sh [--long]
#
# With --long, for `make test-long`, it runs only the random tests, with more cases. The simulation of a fleet gets
# most of the time: RENCLAVE_SIMULATION_SEEDS runs of RENCLAVE_SIMULATION_STEPS steps, and
# RENCLAVE_SIMULATION_SERVER_SEEDS more on servers.
set -uo pipefail

cd "$(dirname "$0")/.." || exit 1
unset BASE_URL # each test starts its own processes

checks=(
    'scripts/check/imports.sh --self-check'
    'scripts/check/imports.sh'
    'scripts/check/constant-time.sh'
    'scripts/test/tap-network.sh'
    'scripts/test/network-api.sh'
    'scripts/test/containers.sh'
    'scripts/test/packaging.sh'
)
# Tests of faults wait much of their time, so pytest gets more workers than there are cores.
target='make test' swift_options=() python_options=(-n "$(($(nproc) + 2))" --maxprocesses 8)
if [[ ${1:-} == --long ]]; then
    target='make test-long'
    export RENCLAVE_LONG=1 RENCLAVE_SCREENS=${RENCLAVE_SCREENS:-70}
    export RENCLAVE_SIMULATION_SEEDS=${RENCLAVE_SIMULATION_SEEDS:-24}
    export RENCLAVE_SIMULATION_SERVER_SEEDS=${RENCLAVE_SIMULATION_SERVER_SEEDS:-12}
    export RENCLAVE_SIMULATION_STEPS=${RENCLAVE_SIMULATION_STEPS:-30}
    checks=()
    # The identifier of a test ends with the name of its file.
    files=$(grep -rl RunLength --include='*Tests.swift' Tests | xargs basename -a | paste -sd '|')
    swift_options=(--filter "/($files)")
    python_options+=(-m random --dist=load --maxschedchunk=1)
fi

output=$PWD/.build/test
rm -rf "$output"
mkdir -p "$output" || exit 1

# step <log> <command>…: runs the command, and prints its result and duration.
step() {
    local log=$output/$1 begin=$SECONDS
    shift
    if "$@" >"$log" 2>&1; then
        printf 'ok      %s (%d s)\n' "$*" "$((SECONDS - begin))"
    else
        printf '\nFAILED  %s (%d s)\n%s\n\n' "$*" "$((SECONDS - begin))" \
            "$(grep -vE '^(\[[0-9]+/[0-9]+\]|ok ) ' "$log")"
        return 1
    fi
}

# scripts <command line>…: runs them in order, and fails if any did.
scripts() {
    local line words code=0
    for line in "$@"; do
        read -r -a words <<<"$line"
        step "$(tr -c 'a-zA-Z0-9\n' - <<<"$line").log" "${words[@]}" || code=1
    done
    return "$code"
}

# Prints one line per suite, and the details of failures.
summarise_tests() {
    awk '
        /^(✔|✘) Suite / {
            text = $0
            sub(/^✔ Suite /, "ok      ", text)
            sub(/^✘ Suite /, "FAILED  ", text)
            sub(/ passed after /, " (", text) && sub(/ seconds.$/, " s)", text)
            print text
            isIssue = 0
            next
        }
        /^✘ Test run|^✔ Test run/ { print; next }
        /^(✔|◇|➜)/ { isIssue = 0 }
        /^✘/ { isIssue = 1 }
        isIssue || /Fatal error|^error: / { print }
        { fflush() }
    '
}

swift_tests() {
    swift test --skip-build --parallel "${swift_options[@]}" 2>&1 | tee "$output/tests.log" | summarise_tests
    return "${PIPESTATUS[0]}"
}

python_tests() {
    .build/python/bin/python -B -m pytest "${python_options[@]}" 2>&1 | tee "$output/pytest.log" |
        grep --line-buffered -vE '^(bringing up nodes.*)?$'
}

# begin <name> <command>…: in a separate process group, so that its child processes can be ended too.
begin() {
    local name=$1
    shift
    set -m
    "$@" </dev/null &
    lanes[$name]=$!
    set +m
}

# finish <name>…
finish() {
    local name failed=()
    for name in "$@"; do wait "${lanes[$name]}" || failed+=("$name"); done
    [[ ${#failed[@]} -gt 0 ]] || return 0
    printf '\n%s: FAILED in %s, after %d s; all output is in .build/test\n' "$target" \
        "$(printf '%s; ' "${failed[@]}" | sed 's/; $//')" "$SECONDS"
    exit 1
}

# Waits until the lanes have cleaned up.
end_all() {
    local lane
    trap '' HUP INT TERM
    for lane in "${lanes[@]}"; do kill -- "-$lane" 2>/dev/null; done
    wait
    exit "$1"
}

declare -A lanes=()
trap 'end_all 129' HUP
trap 'end_all 130' INT
trap 'end_all 143' TERM

printf 'Building. The first time takes several minutes.\n'
# The build needs only Debian's packages, so the other tools of the tests are fetched meanwhile.
begin 'the setup' step setup.log scripts/setup.sh
begin 'the build' step build.log scripts/build.sh --debug --build-tests
finish 'the setup' 'the build'
RENCLAVE_BIN_DIR=$(swift build --show-bin-path) || exit 1
export RENCLAVE_BIN_DIR # where the end-to-end tests find the executables

begin 'the scripts' scripts "${checks[@]}"
begin 'the Python tests' python_tests
begin 'the Swift tests' swift_tests
finish 'the Swift tests' 'the Python tests' 'the scripts'
printf '\n%s: the tests and %d scripts passed in %d s\n' "$target" "${#checks[@]}" "$SECONDS"
left_out=$(grep -hE '^skip |skipped: ' "$output"/*.log)
[[ -z $left_out ]] || printf 'Skipped:\n%s\n' "$left_out"
