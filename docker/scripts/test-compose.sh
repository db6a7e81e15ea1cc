#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests docker-compose.yml with the existing image: the two containers of an instance, and every profile. Prints one
# line per check and a summary. The exit code is 0 if all passed.
#
#   docker/scripts/test-compose.sh           tests everything
#   docker/scripts/test-compose.sh sandbox   tests only that profile
#
# Needs docker-compose, or the program in RENCLAVE_COMPOSE. The ports and containers in the file must be free.
set -uo pipefail

# shellcheck source=docker/scripts/containers.sh
. "$(dirname "$0")/containers.sh"

# shellcheck source=docker/scripts/members.sh
. docker/scripts/members.sh

unset PUBLISH_ADDRESS EXPECTED_QUORUM_KEY FLEET_PORT RUST_LOG SIGNER_ARGUMENTS SIGNER_CALLER "${!RENCLAVE_NODE@}"

project=$folder/source/docker
mkdir -p "$project"/signer "$folder/source/packaging"
cp -r docker/{Dockerfile,Dockerfile.database,scripts} "$project"
cp -r packaging/haproxy "$folder/source/packaging"
cp -r LICENSE THIRD-PARTY-NOTICES.md docs "$folder/source"
export SIGNER_USER=$EUID:$EUID DATABASE_PASSWORD=password-$RANDOM

compose() { compose_with docker/docker-compose.yml "$@"; }

leave() {
    compose --profile host-only --profile network-test --profile fleet --profile signer --profile standby \
        --profile sandbox down --volumes --timeout 20 >/dev/null 2>&1
    clean_up
}

test_instance() {
    run "docker-compose up" compose up -d
    ((failed == 0)) || finish
    container=renclave-v2-testing
    serves "… starts gateway and enclave"
    ask GET /info
    expect "a call needs a token, and the hint says where it is" 401 '.hint | contains("/etc/renclave/token")'
    local -x RENCLAVE_TOKEN
    paste_from_log word_count 24
    works env HOST_ADDRESS=0.0.0.0 docker/scripts/test-api.sh
    equal "the gateway has no capabilities" "renclave-host 10002 $powerless" "$(processes)"
    container=renclave-v2-enclave
    equal "… and neither has the enclave" "renclave-enclav 10001 $powerless" "$(processes)"
    equal "the enclave has no network except loopback" lo "$(inside ls /sys/class/net)"
    test_restart
    test_signer
    test_standby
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

# rpc <method> <parameters>: calls the signer.
rpc() {
    curl -sS --noproxy '*' "http://localhost:8550/$(<"$project/signer/token")/" \
        --json '{"jsonrpc":"2.0","id":1,"method":"'"$1"'","params":['"$2"']}'
}

test_signer() {
    become_members
    hold_ceremony --trial
    load_rules
    cp hot.wallet payouts.pem "$project/signer"
    cp treasury.quorum "$project/signer/quorum"
    printf '%s\n' "$RENCLAVE_TOKEN" >"$project/signer/gateway-token"
    cd "$root" || exit 1
    run "--profile signer up" compose --profile signer up -d
    run "… starts a signer" docker/scripts/ask.sh --wait "$ready_seconds" GET http://localhost:8550/upcheck
    rpc eth_signTransaction "$(payment 1 | jq -c --argjson accounts "$(rpc eth_accounts '')" \
        '.from = $accounts.result[0]')" >"$folder/body"
    equal "… which signs" 0x "$(jq -r '.result // .error.message' "$folder/body" | sed 's/^0x.*/0x/')"
    compose --profile signer stop renclave-v2-signer >/dev/null 2>&1
}

# is_sending <service>
is_sending() { compose exec -T "$1" /app/scripts/ask.sh GET http://127.0.0.1:8550/ready >/dev/null 2>&1 </dev/null; }

test_standby() {
    local sender=renclave-v2-signer1 standby=renclave-v2-signer2
    local -x COMPOSE_PROFILES=standby RENCLAVE_NODE
    start_node
    run "--profile standby up" compose up -d
    run "… starts a signer that reaches the database, behind the balancer" \
        docker/scripts/ask.sh --wait "$((2 * ready_seconds))" GET http://localhost:8550/ready
    is_sending "$sender" || sender=renclave-v2-signer2 standby=renclave-v2-signer1
    run "… and a second one" compose exec -T "$standby" /app/scripts/ask.sh --wait "$ready_seconds" \
        GET http://127.0.0.1:8550/upcheck </dev/null
    equal "… which stands by" no "$(is_sending "$standby" && echo yes || echo no)"
    run "the sender is killed" compose kill "$sender"
    run "… and the standby takes over" docker/scripts/ask.sh --wait "$ready_seconds" GET http://localhost:8550/ready
    run "the database restarts" compose restart renclave-v2-database
    run "… and the signer recovers" docker/scripts/ask.sh --wait "$ready_seconds" GET http://localhost:8550/ready
    compose stop renclave-v2-signer{1,2,-balancer} renclave-v2-database >/dev/null 2>&1
}

# A signer opens its journal only if it has a node. This one listens on the containers' bridge.
start_node() {
    local address port
    address=$("$engine" inspect --format '{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}' renclave-v2-testing)
    port=$(free_port)
    docker/scripts/idle-node.py "$address" "$port" &
    running[node]=$!
    RENCLAVE_NODE=http://$address:$port
}

# appears <pattern> <command…>: waits until the command prints a match, and prints the first one.
appears() {
    local deadline=$((SECONDS + ready_seconds))
    until "${@:2}" >"$folder/printed" 2>&1 && grep -oE -m 1 "$1" "$folder/printed"; do
        ((SECONDS < deadline)) || { cat "$folder/printed" >&2 && return 1; }
        sleep 0.5
    done
}

test_sandbox() {
    local port container=renclave-v2-sandbox
    local log=("$engine" logs "$container") get=(curl -fsS --noproxy '*' --max-time "$ready_seconds")
    port=$(free_port)
    local -x SANDBOX_ARGUMENTS="--webhook http://127.0.0.1:$port/hook --webhook-secret-file /tmp/webhook.secret"
    # It logs each POST, although it rejects it.
    python3 -m http.server --bind 127.0.0.1 --directory "$folder/source/docs" "$port" >"$folder/backend" 2>&1 &
    running[backend]=$!
    run "--profile sandbox up" compose --profile sandbox up -d "$container"
    run "… prints a URL for payments" appears 'http://[^ ]+/payments' "${log[@]}"
    run "… which works on the host" "${get[@]}" "$(<"$folder/output")" \
        --json '{"id":"compose-1","to":"Succeeds","amount":"25 USDC"}'
    run "… and its webhook reaches the host" appears 'POST /hook' cat "$folder/backend"
    run "… with a secret that the host can read" inside grep -q '^whsec_' /tmp/webhook.secret
    run "its commands work in the container" inside env "$(appears 'RENCLAVE_SANDBOX=[^ ]+' "${log[@]}")" \
        renclave send 25 USDC --to Succeeds --id compose-2 --yes
    equal "it listens only on loopback" 127.0.0.1 \
        "$(ss -Hltne | awk '/ uid:10003 / { sub(/:[0-9]+$/, "", $4); print $4 }' | grep -vFx '[::1]' | sort -u)"
    compose --profile sandbox stop "$container" >/dev/null 2>&1
    ended "it stops with 0" 0 RENCLAVE_SANDBOX
}

test_gateway_alone() {
    run "--profile host-only up" compose --profile host-only up -d
    base=http://localhost:3001
    run "… starts a gateway" docker/scripts/ask.sh --wait "$ready_seconds" GET "$base/livez"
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
    run "the load balancer finds the instances" docker/scripts/ask.sh --wait "$ready_seconds" GET "$base/readyz"
    same "… and passes requests on" "$first" "$(phrase)"
}

require_new renclave-v2-testing renclave-v2-enclave renclave-v2-tee1 renclave-v2-tee2 renclave-v2-tee3 \
    renclave-v2-sandbox
serve_podman
trap leave EXIT
if [[ ${1:-} == sandbox ]]; then
    test_sandbox
    finish
fi
test_instance
test_sandbox
test_gateway_alone
run "--profile network-test: every part of the network test succeeds" \
    compose --profile network-test run --rm renclave-v2-network-check
test_fleet
finish
