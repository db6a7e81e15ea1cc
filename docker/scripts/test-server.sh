#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests server/docker-compose.yml with the existing image, on the path of docs/operating/containers.md: invitations, a
# ceremony, payments, a rotation of the audit log, and a restart that keeps a budget's count. Prints one line per check
# and a summary. The exit code is 0 if all passed.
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
export COMPOSE_PROJECT_NAME=renclave-test
volumes=("$COMPOSE_PROJECT_NAME"_{enclave,gateway,server}-files)
project=$folder/docker/server
machine=/var/lib/renclave-enclave/machine
port=3000

compose() { compose_with docker/server/docker-compose.yml "$@"; }

leave() {
    compose down --volumes --timeout 20 >/dev/null 2>&1
    "$engine" volume rm "${volumes[@]}" >/dev/null 2>&1
    clean_up
}

# secrets_in <service>
secrets_in() { compose exec -T "$1" find /run /var -name identity -o -name state 2>/dev/null </dev/null; }

# admin <arguments of the tool…>: in the administrator's folder, for the project of this test.
admin() {
    env -C "$folder/admin" MACHINE_NAME=vault1 METRICS_SOCKET_FILE=/dev/null \
        RENCLAVE_ENGINE="$engine" "$root/docker/server/renclave" "$@"
}

# as <name> <arguments of the tool…>: in that person's home, with nothing but what their invitation gave them.
as() { env -i -C "$folder/$1" PATH="$PATH" HOME="$folder/$1" renclave "${@:2}"; }

# shown <label>: the text behind it in the last output.
shown() { sed -n "s/^$1  *//p" "$folder/output" | head -n 1; }

# pay <ETH>: prints what the tool says.
pay() { payment "$1" | as payouts wallet sign hot --chain ethereum --yes --transaction - 2>&1; }

# says <check> <words> <text>
says() {
    if [[ $3 == *"$2"* ]]; then pass "$1"; else fail "$1" "$2" "$3"; fi
}

test_first_start() {
    local name
    for name in "${volumes[@]}"; do run "the volume $name is created" "$engine" volume create "$name"; done
    run "docker-compose up" compose up -d
    container=$(compose ps -q gateway)
    serves "… starts a new machine"
    paste_from_log state WaitingForBootInstruction
    says "the enclave's container has the identity" "$machine/identity" "$(secrets_in enclave)"
    equal "… and the gateway's has neither identity nor state" '' "$(secrets_in gateway)"
}

# Sets $machine_words. From here on, the gateway speaks only HTTPS.
test_invitations() {
    run "server init writes invitations" admin server init vault1 --address "127.0.0.1:$port" --no-tpm \
        --member alice bob --caller payouts
    machine_words=$(shown Words)
    equal "… for the enclave's machine" \
        "$(compose exec -T enclave sed 's/^Words *//' "$machine/words" </dev/null)" "$machine_words"
    jq -r .certificate "$folder/admin/alice.invitation" >"$folder/gateway.crt"
    export CURL_CA_BUNDLE=$folder/gateway.crt
    base=https://127.0.0.1:$port
    serves "… whose certificate the gateway has"
    run "… and the health check still passes" inside /app/scripts/healthcheck.sh
    run "… but the gateway cannot read the administrator's" inside test ! -r /etc/renclave/invitation
    run "another program is invited" admin server invite watch --role monitor
    run "… again" admin server invite watch --renew
    run "… and revoked" admin server invite watch --revoke
}

# Sets $key_words.
test_ceremony() {
    local name compared=() start=(ceremony start treasury --need 2 --machine /run/renclave/machine)
    for name in alice bob; do
        run "$name joins" as "$name" join treasury --invitation "../admin/$name.invitation" --no-passphrase
        compared+=(--words "$name=$(shown Words)")
    done
    says "status tells the administrator the next command" "sudo renclave ${start[*]}" "$(admin status 2>&1 </dev/null)"
    run "… which works" admin "${start[@]}" "${compared[@]}" --json
    key_words=$(jq -r .words "$folder/output")
    equal "… with the image's measurements" '' "$(grep 'Not compared' "$folder/said")"
    for name in alice bob; do run "$name approves" as "$name" approve --words "$key_words"; done
    says "members see the machine's words" "$machine_words" "$(<"$folder/output")"
    for name in alice bob; do run "$name unlocks" as "$name" unlock; done
    equal "doctor verifies the enclave, TLS and tokens" ok,ok,ok "$(
        admin doctor --quorum treasury.quorum --json 2>/dev/null </dev/null |
            jq -r '[.checks[] | select(.name | IN("level", "tls", "tokens")).result] | join(",")')"
}

test_payments() {
    local compared
    run "the caller joins" as payouts join treasury --invitation ../admin/payouts.invitation --words "$key_words"
    compared=(--words "$(shown Words)")
    run "… and creates a wallet" as payouts wallet new hot.wallet
    compared+=(--words "$(sed -n 's/.*read them these words: //p' "$folder/said")")
    run "alice writes rules" as alice rules new --chain ethereum --daily 10 --no-ceiling --wallet hot \
        --to "Shop=$(payment 1 | jq -r .to)" "${compared[@]}"
    run "… and proposes them" as alice rules propose --approve
    run "bob approves them" as bob inbox approve "$(grep -m 1 -oE '\b[0-9a-f]{32}\b' "$folder/output")" --yes
    says "6 of 10 ETH are paid" Signed "$(pay 6)"
}

test_rotation() {
    local deadline=$((SECONDS + ready_seconds)) log=/var/lib/renclave/audit.jsonl
    inside touch /var/lib/renclave/rotate-now
    until inside bash -c "test -s $log.2*Z && test -s $log" || ((SECONDS > deadline)); do sleep 1; done
    serves "the gateway is back after a rotation of the audit log"
    inside bash -c "cat $log.2*Z" >"$folder/alice/old.jsonl"
    inside cat "$log" >"$folder/alice/new.jsonl"
    run "… and both files verify" as alice audit verify old.jsonl new.jsonl
}

test_restart() {
    local name
    run "docker-compose down --volumes" compose down --volumes
    run "… and up again" compose up -d
    container=$(compose ps -q gateway)
    serves "… starts the same machine"
    for name in alice bob; do run "$name unlocks again" as "$name" unlock; done
    says "5 more ETH are refused" 'but this request needs 5' "$(pay 5)"
    says "… but 3 are paid" Signed "$(pay 3)"
}

mkdir -p "$project" "$folder"/{admin,alice,bob,payouts}
echo MACHINE_NAME=vault1 >"$project/.env"
serve_podman
trap leave EXIT
test_first_start
test_invitations
test_ceremony
test_payments
test_rotation
test_restart
finish
