#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# What the checks of shell scripts, packages and containers share. They source this file, which gives them a temporary
# folder and the executables: those in RENCLAVE_BIN_DIR, otherwise the release build, otherwise the debug build.
#
# It starts no instance. A test that needs one belongs in Tests/System.
#
# shellcheck disable=SC2016,SC2034 # the single quotes contain jq programs; scripts that source this use the variables

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd) || exit 1
folder=$(mktemp -d) || exit 1
declare -A running=() # the processes to stop at the end, by name
base=http://localhost:3000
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

# Below the ports that the kernel uses for outgoing connections.
free_port() {
    local port
    until ((port = 20000 + RANDOM % 12000)) && ! (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do :; done
    printf %d "$port"
}

state_now() { curl -s --noproxy '*' --max-time 2 "$base/enclave/info" | jq -r '.state // ""' 2>/dev/null; }

# wait_for_state <state>: waits, because processes need a moment to start.
wait_for_state() {
    local deadline=$((SECONDS + ready_seconds)) state
    until state=$(state_now) && [[ $state == "$1" ]]; do
        if ((SECONDS >= deadline)); then
            fail "the instance is in $1" "within $ready_seconds s" "${state:-no answer}"
            finish
        fi
        sleep 0.1
    done
}

# Prints the summary, and exits.
finish() {
    none "every answer has Cache-Control: no-store" "${uncached[@]}"
    if ((failed > 0)) && [[ -f $folder/gateway.log ]]; then
        printf '\nThe last lines of the log:\n'
        tail -n 20 "$folder/gateway.log"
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

# create_key <threshold> <members>: in the instance at RENCLAVE_URL.
create_key() {
    local made=$folder/key
    mkdir -p "$made"
    run "create the keys of $2 members" genesis_key_generator --member-count "$2" --threshold "$1" \
        --output "$made/request.json" --keys-dir "$made/keys"
    run "create a quorum key, and load it with $1 of $2 shares" renclave boot genesis --request "$made/request.json" \
        --keys "$made/keys" --output "$made/ceremony" --insecure-development --state "$folder/state"
}

# Prints the phrase that the instance derives for a wallet.
phrase() {
    curl -s --noproxy '*' --max-time 10 "${json[@]}" -d '{"seed_type":"wallet","seed_data":"1"}' "$base/generate-seed" |
        jq -r .seed_phrase
}
