#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Installs the Debian packages on the system that it runs on, then starts, kills, misconfigures, upgrades, stops and
# removes the services. So it runs only in a guest, as root. Tests/System/platforms/test_packages.py boots that.
#
#   scripts/platforms/services.sh before-reboot | signer | after-reboot
#
# The packages are in /srv/work/packages, and a later version is in /srv/work/next.
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1
packages=/srv/work/packages
next=/srv/work/next/server.deb
patience=120 # seconds, under emulation
folder=$(mktemp -d) || exit 1
# shellcheck source=docker/scripts/http-checks.sh
. docker/scripts/http-checks.sh

# soon <command…>: repeats the command until it succeeds.
soon() {
    local deadline=$((SECONDS + patience))
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < deadline)) || return 1
        sleep 1
    done
}

# property <enclave, host or network> <name>
property() { systemctl show -P "$2" "renclave-$1.service"; }

# has <enclave, host or network> <name> <value>
has() { [[ $(property "$1" "$2") == "$3" ]]; }

# both <name>: this property of enclave and gateway.
both() { printf '%s %s' "$(property enclave "$1")" "$(property host "$1")"; }

answers() { [[ $(curl -s -m 20 http://localhost:3000/health) == *'"status":"healthy"'* ]]; }

# healthy <check>: waits for the services.
healthy() {
    clean "$1" "$(soon answers || sh -c \
        'echo not healthy; curl -s http://localhost:3000/health; journalctl -u "renclave-*" -n 20 --no-pager')"
}

test_start() {
    clean "both packages install on a running system" \
        "$(apt-get install -y "$packages"/*.deb >/tmp/log 2>&1 || cat /tmp/log)"
    healthy "enclave and gateway start by themselves"
    equal "a call needs a token" token_required "$(curl -s http://localhost:3000/info | jq -r .reason)"
    clean "… which the tool finds" "$(renclave status 2>&1 >/dev/null)"
    sh -c 'rm /etc/renclave/lock.conf; systemctl restart renclave-host'
    healthy "the gateway also starts without authentication, as after an upgrade"
    equal "each runs as its own user" "renclave-enclave renclave-host" "$(both User)"
    equal "only the owner and the group may use the socket and its directory" \
        "drwxr-x--- renclave-enclave renclave srw-rw---- renclave-enclave renclave" \
        "$(stat -c '%A %U %G' /run/renclave /run/renclave/enclave.sock | xargs)"
    equal "the network service is not started" inactive "$(property network ActiveState)"
    clean "systemd logs no warnings" "$(journalctl --no-pager -p warning -t systemd | grep -i renclave)"
}

test_sandbox() {
    local enclave host pid root_mount said
    # shellcheck disable=SC2016 # the variables are those of awk
    root_mount='$2 == "/" { sub(",.*", "", $4); print $3, $4 }'
    enclave=$(property enclave MainPID)
    host=$(property host MainPID)
    for pid in "$enclave" "$host"; do
        equal "process $pid has no capabilities, no new privileges, and a system call filter" \
            "CapPrm:0000000000000000 CapBnd:0000000000000000 NoNewPrivs:1 Seccomp:2" \
            "$(grep -E '^(CapPrm|CapBnd|NoNewPrivs|Seccomp):' "/proc/$pid/status" | tr -d '\t' | xargs)"
    done
    equal "the enclave has a private, read-only file system" "tmpfs ro" \
        "$(awk "$root_mount" "/proc/$enclave/mounts")"
    equal "the gateway sees the machine's file system read-only" ro \
        "$(awk "$root_mount" "/proc/$host/mounts" | cut -d ' ' -f 2)"
    equal "the enclave has no network except loopback" lo \
        "$(sh -c "tail -n +3 /proc/$enclave/net/dev" | cut -d : -f 1 | xargs)"
    equal "another user cannot reach the socket" 1 "$(setpriv --reuid nobody --regid nogroup --clear-groups \
        test -e /run/renclave/enclave.sock; echo $?)"
    said=$(BASE_URL=http://localhost:3000 docker/scripts/test-api.sh 2>&1) && said=''
    clean "the API works in the sandbox" "$said"
}

test_deaths() {
    local name
    for name in enclave host; do
        sh -c "kill -9 $(property "$name" MainPID)"
        soon has "$name" NRestarts 1
        healthy "the $name restarts after it is killed"
    done
    systemctl stop renclave-enclave
    equal "the gateway stops with its enclave" "inactive inactive" "$(both ActiveState)"
    systemctl start renclave-enclave
    healthy "… and starts with it"
}

# refused <unit> <exit code> <check>: it ends with this exit code, and is not restarted.
refused() {
    soon has "$1" ActiveState failed
    equal "$3, and is not restarted" "failed $2 0" \
        "$(property "$1" ActiveState) $(property "$1" ExecMainStatus) $(property "$1" NRestarts)"
}

test_settings() {
    local drop_in=/etc/systemd/system/renclave-enclave.service.d examples=/usr/share/doc/renclave-server/examples
    local restart='systemctl daemon-reload; systemctl restart renclave-enclave'
    sh -c 'chmod 600 /etc/renclave/renclave.conf; chmod 700 /etc/renclave
        echo HOST_PORT=3000,3002 >>/etc/renclave/renclave.conf; systemctl restart renclave-host'
    clean "the services read settings from a file that only root may read" \
        "$(soon curl -sf http://localhost:3002/livez || echo 'port 3002 does not answer')"
    sh -c 'echo HOST_PROT=1 >>/etc/renclave/renclave.conf; systemctl restart renclave-host'
    refused host 2 "an unknown setting ends the gateway"
    sh -c 'sed -i /HOST_PROT/d /etc/renclave/renclave.conf; systemctl start renclave-host'

    sh -c "mkdir -p $drop_in; cp $examples/production.conf $drop_in/; $restart"
    refused enclave 71 "the enclave for hardware refuses to start"
    sh -c "rm $drop_in/production.conf; cp $examples/private-root.conf $drop_in/
        renclave-enclave-dev --attestation-root \
            --dev-attestation-root-file /etc/renclave/attestation-root.pem >/dev/null; $restart"
    healthy "the enclave starts with a private root"
    uses_private_root "… and does not use the public root"
    sh -c "cd /etc/renclave; chown renclave-enclave attestation-root.pem; (echo [Service]
        echo BindReadOnlyPaths=\$PWD/attestation-root.pem
        echo Environment=DEV_ATTESTATION_ROOT_FILE=\$PWD/attestation-root.pem) >$drop_in/private-root.conf; $restart"
    healthy "it also starts if systemd mounts the file directly"
    uses_private_root "… and does not use the public root either"
    sh -c "rm -r $drop_in /etc/renclave/attestation-root.pem; chmod 755 /etc/renclave; $restart"
    soon answers
}

uses_private_root() {
    local log
    log=$(journalctl -u renclave-enclave --no-pager -o cat "_PID=$(property enclave MainPID)")
    equal "$1" '1 0' "$(grep -c listening <<<"$log") $(grep -c 'uses the development root' <<<"$log")"
}

# Uses only loopback and the TAP network, because the guest has no other network.
test_network() {
    local answer drop_in=/etc/systemd/system/renclave-network.service.d
    sh -c "printf 'NETWORK_%s\n' GATEWAY=127.0.0.1 TEST_ADDRESS= DNS_SERVERS= TEST_HOSTNAME= TEST_URL= \
        >>/etc/renclave/renclave.conf; systemctl restart renclave-host"
    soon answers
    stat -c '%g %g' /run/renclave >/proc/sys/net/ipv4/ping_group_range
    answer=$(curl -s -X POST -H 'Content-Type: application/json' -d '{}' http://localhost:3000/network/test)
    equal "the gateway can test addresses with ICMP" '3 "icmp"' \
        "$(jq -c '.gateway_ping | .packets_received, .method' <<<"$answer" | xargs -d '\n')"
    sh -c "mkdir $drop_in; (echo [Service]; echo ExecStart=
        echo ExecStart=/usr/bin/renclave network up --nat) >$drop_in/nat.conf; systemctl daemon-reload"
    clean "the TAP network starts, with NAT" "$(systemctl start renclave-network 2>&1 ||
        journalctl -u renclave-network -n 5 --no-pager)"
    equal "its interface has the documented address" '["192.168.100.1/24"]' \
        "$(curl -s http://localhost:3000/network/status | jq -c '.interface.addresses')"
    equal "… and has its own rules" 1 "$(nft list tables inet | grep -c renclave)"
    systemctl reload-or-restart nftables
    equal "… which are still there after nftables reloads" 1 "$(nft list tables inet | grep -c renclave)"
    sh -c "systemctl stop renclave-network; rm -r $drop_in; systemctl daemon-reload"
    equal "stopping removes it" false \
        "$(curl -s http://localhost:3000/network/status | jq '.interface.exists')"
    equal "… and its rules, but not Debian's" 'table inet filter' "$(nft list tables inet)"
}

# signer_accepts <token>
signer_accepts() { curl -sf -o /dev/null -H "Authorization: Bearer $1" http://127.0.0.1:8550/metrics; }

# Runs inside a sandbox, which supplies the gateway and the node.
test_signer() {
    local unit=renclave-signer@payouts secrets=/etc/renclave-signer/private/payouts first second pid
    local state=/var/lib/renclave-signer/payouts
    install -D -m 644 "${RENCLAVE_QUORUM:?}" /etc/renclave-signer/treasury.quorum
    cd /etc/renclave-signer || exit 1
    install -m 600 "${RENCLAVE_CALLER:?}" payouts.pem
    od -An -N16 -tx1 /dev/urandom | tr -d ' ' >payouts.token
    printf '%s\n' "RENCLAVE_URL=${RENCLAVE_URL:?}" "RENCLAVE_NODE=${RENCLAVE_NODE:?}" \
        'ARGUMENTS=hot --quorum treasury.quorum' >payouts.conf
    systemctl start "$unit"
    clean "a signer starts without a folder of secrets" \
        "$(soon curl -sf http://127.0.0.1:8550/ready || journalctl -u "$unit" -n 20 --no-pager)"
    first=$(env -i /usr/bin/renclave token create first --role read --file "$folder/tokens" 2>/dev/null)
    touch "$folder/pgpass"
    install -m 644 -t "$secrets" "$folder/tokens" "$folder/pgpass"
    sed -i '$s|$| --tokens /run/renclave-secrets/tokens|' payouts.conf
    systemctl restart "$unit"
    clean "it reads its tokens from that folder" \
        "$(soon signer_accepts "$first" || journalctl -u "$unit" -n 20 --no-pager)"
    pid=$(property signer@payouts MainPID)
    equal "… and gets a password file that libpq accepts" 600 "$(stat -c %a /run/renclave-signer/payouts/pgpass)"
    second=$(env -i /usr/bin/renclave token create second --role read --file "$folder/tokens" 2>/dev/null)
    install -m 644 -t "$secrets" "$folder/tokens"
    systemctl reload "$unit"
    equal "a reload adds a token without a restart" "$pid" \
        "$(soon signer_accepts "$second" && property signer@payouts MainPID)"
    systemctl stop "$unit"
    /usr/bin/renclave payments backup "$folder/backup.sqlite" --state "$state" >/dev/null 2>&1
    rm "$state"/payments.sqlite*
    cp "$folder/backup.sqlite" "$state/payments.sqlite"
    systemctl start "$unit"
    equal "a journal that root restored belongs to the signer again" "$(stat -Lc %u "$state")" \
        "$(soon signer_accepts "$second" && stat -c %u "$state/payments.sqlite")"
    systemctl stop "$unit"
    rm -rf /etc/renclave-signer /run/renclave-signer /run/renclave-secrets
}

test_upgrade() {
    local before
    before=$(both MainPID)
    clean "the next version installs as an upgrade" "$(dpkg --force-confold -i "$next" >/tmp/log 2>&1 || cat /tmp/log)"
    equal "… and says that the previous build still runs" 2 \
        "$(grep -c 'is still running the previous build' /tmp/log)"
    equal "enclave and gateway were not restarted" "$before" "$(both MainPID)"
    equal "the upgrade keeps the settings" NETWORK_TEST_URL= "$(tail -n 1 /etc/renclave/renclave.conf)"
    systemctl restart renclave-enclave renclave-host
    healthy "both restart with the next version"
    # shellcheck disable=SC2046 # a list of numbers
    equal "… which then runs" "$(sha256sum /usr/bin/renclave-enclave-dev | cut -d ' ' -f 1)" \
        "$(printf '%02x' $(curl -s http://localhost:3000/enclave/info | jq '.application_hash[]'))"
}

test_end() {
    healthy "they start at boot"
    systemctl disable --now --quiet renclave-host renclave-enclave
    equal "both stop with exit code 0" "inactive inactive 0 0" "$(both ActiveState) $(both ExecMainStatus)"
    equal "… and the socket's directory is removed" 1 "$(test -e /run/renclave; echo $?)"
    dpkg -i "$next" >/dev/null 2>&1
    equal "installing the package again keeps disabled services disabled" "inactive inactive" "$(both ActiveState)"
    systemctl enable --now --quiet renclave-enclave renclave-host
    soon answers
    clean "the packages can be removed while they run" "$(dpkg -r renclave renclave-server 2>&1 >/dev/null |
        grep -v '^dpkg: warning')"
    clean "… and their processes end" "$(sh -c 'cat /proc/[0-9]*/comm' 2>/dev/null | grep '^renclave')"
    dpkg -P renclave renclave-server >/dev/null 2>&1
    clean "purging leaves nothing in /etc, /usr and /run" \
        "$(find /etc /usr /run -xdev -path '*renclave*' ! -path '/run/systemd/*')"
    clean "… and no units in systemd" "$(systemctl list-units --all --plain --no-legend 'renclave*')"
}

test_make_install() {
    local package
    for package in "$packages"/*.deb; do dpkg-deb --extract "$package" "$folder/out" || exit 1; done
    RENCLAVE_BIN_DIR=$folder/out/usr/bin scripts/package/install.sh >/dev/null || exit 1
    systemctl enable --now --quiet renclave-enclave renclave-host
    healthy "the services from make install start too"
    equal "… from /usr/local" /usr/local/bin/renclave-enclave-dev \
        "$(tr '\0' '\n' <"/proc/$(property enclave MainPID)/cmdline")"
    scripts/package/install.sh --uninstall >/dev/null
    clean "make uninstall leaves nothing" "$(find /etc /usr/local -xdev -path '*renclave*')"
}

if [[ ! -f /etc/systemd/system/administrator.service ]]; then
    printf 'This script changes the system that it runs on. Run "make test-deb", which boots a guest for it.\n' >&2
    exit 1
fi
if [[ ${1:-} == before-reboot ]]; then
    test_start
    test_sandbox
    test_deaths
    test_settings
    test_network
    test_upgrade
elif [[ ${1:-} == signer ]]; then
    test_signer
else
    test_end
    test_make_install
fi
printf '%d passed, %d failed\n' "$passed" "$failed"
((failed == 0))
