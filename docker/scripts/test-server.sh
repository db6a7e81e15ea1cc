#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests server/docker-compose.yml with the existing image: a ceremony, payments, a rotation of the audit log, and a
# restart that keeps a budget's count. Prints one line per check and a summary. The exit code is 0 if all passed.
#
#   docker/scripts/test-server.sh
#
# Needs docker-compose, or the program in RENCLAVE_COMPOSE. Port 3000 must be free.
set -uo pipefail

# shellcheck source=docker/scripts/containers.sh
. "$(dirname "$0")/containers.sh"
# shellcheck source=docker/scripts/members.sh
. docker/scripts/members.sh

unset PUBLISH_ADDRESS PUBLISH_PORT AUTO_UNLOCK MACHINE_NAME
project=$folder/docker/server
machine=/var/lib/renclave-enclave/machine

compose() { compose_with docker/server/docker-compose.yml "$@"; }

leave() {
    compose down --volumes --timeout 20 >/dev/null 2>&1
    clean_up
}

# secrets_in <service>
secrets_in() { compose exec -T "$1" find /run /var -name identity -o -name state 2>/dev/null </dev/null; }

# pay <ETH>: prints what the tool says.
pay() { payment "$1" | renclave wallet sign hot --chain ethereum --caller payouts.pem --yes --transaction - 2>&1; }

# says <check> <words> <text>
says() {
    if [[ $3 == *"$2"* ]]; then pass "$1"; else fail "$1" "$2" "$3"; fi
}

test_first_start() {
    run "docker-compose up" compose up -d
    container=$(compose ps -q gateway)
    serves "… starts a new machine"
    paste_from_log state WaitingForBootInstruction
    says "the enclave's container has the identity" "$machine/identity" "$(secrets_in enclave)"
    equal "… and the gateway's has neither identity nor state" '' "$(secrets_in gateway)"
}

test_payments() {
    become_members
    compose exec -T enclave cat "$machine/certificate" >vault1.machine </dev/null
    hold_ceremony --machine vault1.machine
    says "members see the machine's words" \
        "$(compose exec -T enclave sed 's/^Words *//' "$machine/words" </dev/null)" "$(<"$folder/approval")"
    load_rules
    says "6 of 10 ETH are paid" Signed "$(pay 6)"
}

test_rotation() {
    local deadline=$((SECONDS + ready_seconds)) log=/var/lib/renclave/audit.jsonl
    inside touch /var/lib/renclave/rotate-now
    until inside bash -c "test -s $log.2*Z && test -s $log" || ((SECONDS > deadline)); do sleep 1; done
    serves "the gateway is back after a rotation of the audit log"
    inside bash -c "cat $log.2*Z" >old.jsonl
    inside cat "$log" >new.jsonl
    run "… and both files verify" renclave audit verify old.jsonl new.jsonl
}

test_restart() {
    run "docker-compose down" compose down
    run "… and up again" compose up -d
    container=$(compose ps -q gateway)
    serves "… starts the same machine"
    each_member "unlocks again" unlock treasury.quorum
    says "5 more ETH are refused" 'and this needs 5' "$(pay 5)"
    says "… but 3 are paid" Signed "$(pay 3)"
}

mkdir -p "$project"
echo MACHINE_NAME=vault1 >"$project/.env"
serve_podman
trap leave EXIT
test_first_start
test_payments
test_rotation
test_restart
finish
