#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests docker-compose.yml with the existing image: the two containers of an instance, and every profile. Prints one
# line per check and a summary. The exit code is 0 if all passed.
#
#   docker/scripts/test-compose.sh
#
# Needs docker-compose; for podman it starts an API service. The ports and containers in the file must be free.
set -uo pipefail

# shellcheck source=docker/scripts/containers.sh
. "$(dirname "$0")/containers.sh"

unset PUBLISH_ADDRESS EXPECTED_QUORUM_KEY FLEET_PORT RUST_LOG

# Without the setting, docker-compose reports each use to Docker Desktop.
compose() { METRICS_SOCKET_FILE=/dev/null docker-compose -f docker/docker-compose.yml "$@"; }

leave() {
    compose --profile host-only --profile network-test --profile fleet down --volumes --timeout 20 >/dev/null 2>&1
    clean_up
}

test_instance() {
    run "docker-compose up" compose up -d
    container=renclave-v2-testing
    serves "… starts gateway and enclave"
    ask GET /info
    expect "a call needs a token" 401 '.reason == "token_required"'
    local -x RENCLAVE_TOKEN
    RENCLAVE_TOKEN=$(inside cat /etc/renclave/token)
    works env HOST_ADDRESS=0.0.0.0 docker/scripts/test-api.sh
    equal "the gateway has no capabilities" "renclave-host 10002 $powerless" "$(processes)"
    container=renclave-v2-enclave
    equal "… and neither has the enclave" "renclave-enclav 10001 $powerless" "$(processes)"
    equal "the enclave has no network except loopback" lo "$(inside ls /sys/class/net)"
    test_restart
}

test_restart() {
    local before deadline=$((SECONDS + ready_seconds))
    ask GET /enclave/info
    before=$(jq -r .enclave_id "$folder/body")
    kill -KILL "$("$engine" inspect --format '{{.State.Pid}}' renclave-v2-enclave)" # "docker kill" prevents a restart
    until ask GET /enclave/info && [[ $status == 200 && $(jq -r .enclave_id "$folder/body") != "$before" ]]; do
        ((SECONDS < deadline)) || break
        sleep 0.1
    done
    expect "a killed enclave is restarted" 200 '.enclave_id != $before' --arg before "$before"
}

test_gateway_alone() {
    run "--profile host-only up" compose --profile host-only up -d
    base=http://localhost:3001
    run "… starts a gateway" docker/scripts/ask.sh --wait 20 GET "$base/livez"
    ask GET /readyz
    expect "… that is not ready, because there is no enclave" 503 '.ready == false'
}

test_fleet() {
    local port first
    run "--profile fleet up" compose --profile fleet up -d
    for port in 9002 9001 9000; do
        base=http://localhost:$port
        wait_for_state WaitingForBootInstruction
    done
    RENCLAVE_URL=$base create_key 2 3
    first=$(phrase)
    for port in 9001 9002; do
        base=http://localhost:$port
        wait_for_state ApplicationReady
        same "the instance on port $port gets the key by itself" "$first" "$(phrase)"
    done
    base=http://localhost:3080
    run "the load balancer finds the instances" docker/scripts/ask.sh --wait 20 GET "$base/readyz"
    same "… and passes requests on" "$first" "$(phrase)"
}

require_new renclave-v2-testing renclave-v2-enclave renclave-v2-tee1 renclave-v2-tee2 renclave-v2-tee3
if [[ $engine == podman ]]; then
    export DOCKER_HOST=unix://$folder/engine.sock
    podman system service --time 0 "$DOCKER_HOST" &
    running[podman]=$!
    until [[ -S $folder/engine.sock ]] || ! kill -0 "${running[podman]}"; do sleep 0.1; done
fi
trap leave EXIT
test_instance
test_gateway_alone
run "--profile network-test: every part of the network test succeeds" \
    compose --profile network-test run --rm renclave-v2-network-check
test_fleet
finish
