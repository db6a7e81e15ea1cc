#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds and runs a selection of the tests in Tests/areas.toml. After the build, four lanes run in parallel: the Swift
# tests, Swift's end-to-end tests, the Python tests and the scripts. It prints one line per suite, file and script, and
# the details only of failures. A failure ends no lane. All output is saved in .build/test/RUN.
#
#   scripts/test.sh [RUN [--lint]]
#
#   --first-tier    the default, for `make test`
#   --second-tier   all other tests, for `make test-rest`. It also compiles the fuzz targets
#   --both-tiers    all tests, for `make test-all`. One run builds, collects tests and holds each ceremony only once
#   AREA            both tiers of one area, after linting the changed files, for `make check`
#   --snapshots     the tests with expected texts, which rewrite them, for `make snapshots`
#   --long          the random tests with more cases, for `make test-long`. The simulation of a fleet gets most of the
#                   time: RENCLAVE_SIMULATION_SEEDS runs of RENCLAVE_SIMULATION_STEPS steps, and
#                   RENCLAVE_SIMULATION_SERVER_SEEDS more on servers
#   --lint          also lints every file, during the build
set -uo pipefail

cd "$(dirname "$0")/.." || exit 1
unset BASE_URL # each test starts its own processes
unset RENCLAVE_WRITE_SNAPSHOTS
unset PYTHONDONTWRITEBYTECODE # or each worker and each example would compile the chains' libraries again

run=${1:---first-tier}
declare -a swift_targets swift_options slow_swift_options end_to_end_options python_options checks
plan=$(scripts/test/areas.py plan "$run") || exit 2
eval "$plan"

setup=(scripts/setup.sh) lint=()
build_settings=("RENCLAVE_TEST_TARGETS=${swift_targets[*]}")
case $run in
    --first-tier) target='make test' setup+=(--first-tier) ;;
    --second-tier) target='make test-rest' build_settings+=(RENCLAVE_FUZZ=check) ;;
    --both-tiers) target='make test-all' build_settings+=(RENCLAVE_FUZZ=check) ;;
    --snapshots)
        target='make snapshots'
        export RENCLAVE_WRITE_SNAPSHOTS=1
        ;;
    --long)
        target='make test-long'
        export RENCLAVE_LONG=1 RENCLAVE_SCREENS=${RENCLAVE_SCREENS:-70}
        export RENCLAVE_SIMULATION_SEEDS=${RENCLAVE_SIMULATION_SEEDS:-24}
        export RENCLAVE_SIMULATION_SERVER_SEEDS=${RENCLAVE_SIMULATION_SERVER_SEEDS:-12}
        export RENCLAVE_SIMULATION_STEPS=${RENCLAVE_SIMULATION_STEPS:-30}
        ;;
    *) target="make check AREA=$run" lint=(scripts/check/lint.sh --changed) ;;
esac
[[ ${2:-} != --lint ]] || setup=(scripts/setup.sh) lint=(scripts/check/lint.sh)

output=.build/test/${run#--}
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
    local awk=(awk)
    # Debian's awk otherwise waits until it has read a whole block.
    [[ $(awk -W version 2>&1) != mawk* ]] || awk+=(-W interactive)
    "${awk[@]}" '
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

prepare() {
    step setup.log "${setup[@]}" || return
    [[ ${#lint[@]} -eq 0 ]] || step lint.log "${lint[@]}"
}

# Prints the compiler's current step, at most four times a minute.
show_progress() {
    local line shown=$SECONDS
    while IFS= read -r line; do
        [[ $line =~ ^\[[0-9]+/[0-9]+\] && $((SECONDS - shown)) -ge 15 ]] || continue
        shown=$SECONDS
        printf '        %.100s (%d s)\n' "$line" "$SECONDS"
    done
}

# `step` saves the output, so the progress goes to descriptor 3.
build() { env "${build_settings[@]}" scripts/build.sh --debug --build-tests 2>&1 | tee >(show_progress >&3); }

# swift_tests <log> <option>…: "swift test" would first load the package and all its dependencies again.
swift_tests() {
    [[ $# -gt 1 ]] || return 0
    NO_COLOR=1 "$RENCLAVE_BIN_DIR/renclavePackageTests.xctest" --testing-library swift-testing \
        "${@:2}" 2>&1 | tee "$output/$1" | summarise_tests
}

swift_tests_in_process() {
    local code=0
    swift_tests tests.log "${swift_options[@]}" || code=1
    swift_tests slow-tests.log "${slow_swift_options[@]}" || code=1
    return "$code"
}

# Tests of faults wait much of their time, so pytest gets more workers than there are cores.
python_tests() {
    [[ ${#python_options[@]} -gt 0 ]] || return 0
    .build/python/bin/python -m pytest -n "$(($(nproc) + 2))" --maxprocesses 8 "${python_options[@]}" 2>&1 |
        tee "$output/pytest.log" | grep --line-buffered -vE '^(bringing up nodes.*)?$'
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
    printf '\n%s: FAILED in %s, after %d s; all output is in %s\n' "$target" \
        "$(printf '%s; ' "${failed[@]}" | sed 's/; $//')" "$SECONDS" "$output"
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

printf 'Building. The first build takes about 15 minutes on two cores.\n'
# The build needs only Debian's packages, so the other tools of the tests are fetched meanwhile.
begin 'the preparation' prepare
begin 'the build' step build.log build 3>&1
finish 'the preparation' 'the build'
RENCLAVE_BIN_DIR=$(swift build --show-bin-path) || exit 1
export RENCLAVE_BIN_DIR # where the end-to-end tests find the executables

begin 'the scripts' scripts "${checks[@]}"
begin 'the Python tests' python_tests
begin 'the Swift tests' swift_tests_in_process
begin 'the end-to-end tests' swift_tests end-to-end.log "${end_to_end_options[@]}"
finish 'the Swift tests' 'the end-to-end tests' 'the Python tests' 'the scripts'
printf '\n%s: the tests and %d scripts passed in %d s\n' "$target" "${#checks[@]}" "$SECONDS"
left_out=$(grep -hE '^skip |skipped: ' "$output"/*.log)
[[ -z $left_out ]] || printf 'Skipped:\n%s\n' "$left_out"
