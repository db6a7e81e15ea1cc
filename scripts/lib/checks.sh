#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Starts instances for the test scripts, which source this file: an enclave and a gateway each, on a free port of
# 127.0.0.1, with their socket and logs in a temporary directory.
#
# Uses the executables in RENCLAVE_BIN_DIR, otherwise the release build, otherwise the debug build. With BASE_URL, the
# first instance is the one there. It must be fresh, and cannot be restarted.
#
# shellcheck disable=SC2016,SC2034 # the single quotes contain jq programs; scripts that source this use the variables

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd) || exit 1
folder=$(mktemp -d) || exit 1
declare -A running=() # the identifiers of all processes, by instance and name
ports=()
current=1 base=${BASE_URL:-}
base=${base%/}
ready_seconds=${RENCLAVE_READY_SECONDS:-20}
# shellcheck source=docker/scripts/http-checks.sh
. "$root/docker/scripts/http-checks.sh"

# --- processes ------------------------------------------------------------------------------------------------------

find_executables() {
    for bin_dir in "${RENCLAVE_BIN_DIR:-}" "$root/.build/release" "$root/.build/debug"; do
        if [[ -x $bin_dir/renclave && -x $bin_dir/renclave-host && -x $bin_dir/renclave-enclave-dev ]]; then
            bin_dir=$(cd "$bin_dir" && pwd)
            PATH=$bin_dir:$PATH
            return
        fi
        [[ -z ${RENCLAVE_BIN_DIR:-} ]] || break
    done
    printf 'FAIL the executables are not built; run "make build"\n'
    exit 1
}

clean_up() {
    kill -TERM "${running[@]}" 2>/dev/null
    wait "${running[@]}" 2>/dev/null
    rm -rf "$folder"
}

# The operator's settings must not reach the processes.
forget_settings() {
    unset READY_STATE EXPECTED_QUORUM_KEY HOST_ALLOWED_NAMES MAX_BODY_BYTES ENCLAVE_UID ENCLAVE_USER \
        ENCLAVE_SOCKET_GROUP ENCLAVE_ALLOWED_UIDS ENCLAVE_REHEARSE_PRODUCTION DEV_ATTESTATION_ROOT_FILE PEERS \
        DRAIN_MS "${!NETWORK_@}"
}

prepare() {
    trap clean_up EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM
    find_executables
}

starts_processes() { [[ -z ${BASE_URL:-} ]]; }

# Below the ports that the kernel uses for outgoing connections.
free_port() {
    local port
    until ((port = 20000 + RANDOM % 12000)) && ! (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do :; done
    printf %d "$port"
}

# use <instance>: makes it the current one. Numbers begin at 1.
use() {
    current=$1 place=$folder/instance$1
    mkdir -p "$place"
    [[ -n ${ports[$1]:-} ]] || ports[$1]=$(free_port)
    base=$(url_of "$1")
    export HOST_ADDRESS=127.0.0.1 HOST_PORT=${ports[$1]} ENCLAVE_SOCKET=$place/enclave.sock RENCLAVE_URL=$base
    [[ -z ${with_audit_logs:-} ]] || export AUDIT_FILE=$place/audit.jsonl
}

url_of() { printf 'http://localhost:%d' "${ports[$1]}"; }

# start <enclave or gateway>: of the current instance.
start() {
    local program=renclave-host
    [[ $1 == gateway ]] || program=renclave-enclave-dev
    "$bin_dir/$program" </dev/null >>"$place/$1.log" 2>&1 &
    running[$current $1]=$!
}

# stop <enclave or gateway>: its exit code must be 0.
stop() {
    local process=${running[$current $1]:-}
    [[ -n $process ]] || return 0
    kill -TERM "$process" 2>/dev/null
    wait "$process"
    equal "instance $current: the $1 stops with exit code 0" 0 $?
    unset "running[$current $1]"
}

state_now() { curl -s --noproxy '*' --max-time 2 "$base/enclave/info" | jq -r '.state // ""' 2>/dev/null; }

# wait_for_state <state>: waits, because processes need a moment to start.
wait_for_state() {
    local deadline=$((SECONDS + ready_seconds)) state
    until state=$(state_now) && [[ $state == "$1" ]]; do
        if ((SECONDS >= deadline)); then
            fail "instance $current is in $1" "within $ready_seconds s" "${state:-no answer}"
            finish
        fi
        sleep 0.1
    done
}

# begin [instances, by default 1]: starts them. The first one is the current one.
begin() {
    local number
    prepare
    if starts_processes; then
        forget_settings
        for ((number = ${1:-1}; number > 0; number--)); do
            use "$number"
            start enclave
            start gateway
        done
    fi
    export RENCLAVE_URL=$base
    for ((number = ${1:-1}; number > 0; number--)); do
        ! starts_processes || use "$number"
        wait_for_state WaitingForBootInstruction
    done
    pass "enclave and gateway are ready"
}

# restart [instance]: gives it a new enclave, without a key.
restart() {
    use "${1:-$current}"
    stop enclave
    start enclave
    wait_for_state WaitingForBootInstruction
}

# Stops the processes, prints the summary, and exits.
finish() {
    local number
    for number in "${!ports[@]}"; do
        use "$number"
        stop gateway
        stop enclave
    done
    none "every answer has Cache-Control: no-store" "${uncached[@]}"
    if ((failed > 0)) && starts_processes; then
        printf '\nThe last log lines of every enclave and gateway:\n'
        find "$folder" -name enclave.log -o -name gateway.log | sort | xargs -r tail -n 20
    fi
    printf '%d passed, %d failed\n' "$passed" "$failed"
    ((failed == 0))
    exit
}

# --- keys -----------------------------------------------------------------------------------------------------------

# run <check> <command...>: it must succeed. Its output goes to $folder/output.
run() {
    local name=$1
    shift
    if "$@" >"$folder/output" 2>"$folder/said" </dev/null; then
        pass "$name"
    else
        fail "$name" "exit code 0" "$(tail -c 300 "$folder/said")"
    fi
}

# create_key <threshold> <members> [folder in $folder]: with the members' secret keys in FOLDER/keys, and what restores
# the quorum key in FOLDER/ceremony.
create_key() {
    local made=$folder/${3:-key}
    mkdir -p "$made"
    run "create the keys of $2 members" genesis_key_generator --member-count "$2" --threshold "$1" \
        --output "$made/request.json" --keys-dir "$made/keys"
    run "create a quorum key, and load it with $1 of $2 shares" renclave boot genesis --request "$made/request.json" \
        --keys "$made/keys" --output "$made/ceremony" --insecure-development --state "$folder/state"
}

# restore_key [folder in $folder]: loads the quorum key into a new enclave.
restore_key() {
    local made=$folder/${1:-key}
    renclave boot standard --directory "$made/ceremony" --keys "$made/keys" --insecure-development \
        --state "$folder/state" >"$folder/output" 2>"$folder/said" </dev/null
}

# Prints the phrase that the current instance derives for a wallet.
phrase() {
    curl -s --noproxy '*' --max-time 10 "${json[@]}" -d '{"seed_type":"wallet","seed_data":"1"}' "$base/generate-seed" |
        jq -r .seed_phrase
}
