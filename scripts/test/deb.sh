#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Installs the Debian packages twice: in a folder with a Debian system that does not run, and on a Debian system with
# systemd, booted in a container without a network. There it starts, kills, misconfigures, upgrades, stops and removes
# the services. "make test-deb" runs it, but "make test" does not: it needs root, debootstrap and podman, downloads
# packages from Debian's mirror, and takes minutes.
#
#   scripts/test/deb.sh [folder of the packages, by default .build/deb]
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1
packages=$(readlink -f "${1:-.build/deb}")
included=systemd,systemd-sysv,dbus,curl,ca-certificates,libsodium23,libssl3,libutf8proc2,libstdc++6,nftables
included+=,libsecp256k1-1,libsqlite3-0,tpm2-tools
container=renclave-test-deb-$$
folder=$(mktemp -d) || exit 1
chmod 755 "$folder"
# shellcheck source=docker/scripts/http-checks.sh
. docker/scripts/http-checks.sh

clean_up() {
    podman rm -f -t 2 "$container" >/dev/null 2>&1
    umount "$folder/still/proc" 2>/dev/null
    rm -rf --one-file-system "$folder"
}
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

need() {
    printf 'test-deb: %s\n' "$*" >&2
    exit 1
}

# within <seconds> <command…>: repeats the command until it succeeds.
within() {
    local deadline=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < deadline)) || return 1
        sleep 0.2
    done
}

prepare() {
    local tool
    ((EUID == 0)) || need 'run this as root'
    for tool in podman debootstrap nsenter dpkg-deb jq; do
        command -v "$tool" >/dev/null || need "$tool is missing"
    done
    server=$(echo "$packages"/renclave-server_*.deb)
    [[ -f $server ]] || need "the packages must be in $packages; run \"make deb\" first"
    debootstrap --variant=minbase --include="$included" bookworm "$folder/debian" >"$folder/log" 2>&1 ||
        need "debootstrap failed: $(tail -n 3 "$folder/log")"
    mkdir "$folder/debian/packages"
    cp "$packages"/renclave*.deb "$folder/debian/packages/"
    # The same files with a new version number and a changed enclave, as a new build would have.
    dpkg-deb -R "$server" "$folder/next" || exit 1
    sed -i 's/^Version: .*/&+next/' "$folder/next/DEBIAN/control"
    printf 'next' >>"$folder/next/usr/bin/renclave-enclave-dev"
    echo '# Of the next version.' >>"$folder/next/etc/renclave/renclave.conf"
    dpkg-deb --root-owner-group -Znone --build "$folder/next" "$folder/debian/packages/next.deb" >/dev/null || exit 1
}

# --- a Debian system that does not run --------------------------------------------------------------------------------

everything() {
    find "$root" -xdev \( -path "$root/var/lib/dpkg" -o -path "$root/var/log" -o -path "$root/var/cache" \) -prune -o \
        ! -path "$root/etc/*[a-z]-" ! -name '*.lock' -printf '%P\n' | sort
}

in_root() { chroot "$root" "$@"; }

test_without_systemd() {
    local before
    root=$folder/still
    cp -a "$folder/debian" "$root" || exit 1
    # Without systemd, its tool to create users is missing too.
    rm "$root/usr/bin/systemd-sysusers"
    mount -t proc proc "$root/proc" || exit 1
    before=$(everything)
    clean "both packages install on a system that does not run" "$(in_root sh -c \
        'dpkg -i /packages/renclave*.deb >/tmp/log 2>&1 || cat /tmp/log; rm -f /tmp/log')"
    equal "the users exist, in their group" "renclave renclave" \
        "$(in_root id -gn renclave-enclave) $(in_root id -gn renclave-host)"
    equal "the users cannot log in" "/usr/sbin/nologin /usr/sbin/nologin" \
        "$(in_root getent passwd renclave-enclave renclave-host | cut -d : -f 7 | xargs)"
    equal "their user ids are in the file that the units read" \
        "ENCLAVE_UID=$(in_root id -u renclave-enclave) ENCLAVE_ALLOWED_UIDS=$(in_root id -u renclave-host)" \
        "$(grep -v '^#' "$root/etc/renclave/uids.conf" | xargs)"
    equal "enclave and gateway are enabled, and the network is not" "renclave-enclave.service renclave-host.service" \
        "$(cd "$root/etc/systemd/system/multi-user.target.wants" && echo renclave*)"
    clean "the executables run with the libraries that the packages depend on" \
        "$({ in_root renclave-host --version && in_root renclave --version; } 2>&1 >/dev/null)"
    clean "no file differs from its checksum" "$(in_root dpkg --verify renclave renclave-server)"
    clean "they can be removed" "$(in_root dpkg -r renclave renclave-server 2>&1 >/dev/null | grep -v '^dpkg: warning')"
    clean "removal keeps the settings" "$(ls "$root/etc/renclave/renclave.conf" 2>&1 >/dev/null)"
    in_root dpkg -P renclave renclave-server >/dev/null 2>&1
    clean "purging leaves only the users" "$(diff <(echo "$before") <(everything))"
    umount "$root/proc" && rm -rf --one-file-system "$root"
}

# --- a booted Debian system -------------------------------------------------------------------------------------------

inside() { podman exec "$container" "$@"; }

# beside <command…>: runs a command of this machine in the container's network.
beside() { nsenter --net="/proc/$(podman inspect -f '{{.State.Pid}}' "$container")/ns/net" "$@"; }

# property <enclave, host or network> <name>
property() { inside systemctl show -P "$2" "renclave-$1.service"; }

# has <enclave, host or network> <name> <value>
has() { [[ $(property "$1" "$2") == "$3" ]]; }

# both <name>: this property of enclave and gateway.
both() { printf '%s %s' "$(property enclave "$1")" "$(property host "$1")"; }

answers() { [[ $(inside curl -s -m 5 http://localhost:3000/health) == *'"status":"healthy"'* ]]; }

# healthy <check>: waits for the services.
healthy() {
    clean "$1" "$(within 30 answers || inside sh -c \
        'echo not healthy; curl -s http://localhost:3000/health; journalctl -u "renclave-*" -n 20 --no-pager')"
}

boot() {
    local options=(--cap-add 'SYS_ADMIN,NET_ADMIN' --security-opt seccomp=unconfined --stop-signal SIGRTMIN+3)
    options+=(--tmpfs /run --tmpfs /tmp)
    [[ ! -c /dev/net/tun ]] || options+=(--device /dev/net/tun)
    podman run -d --name "$container" --systemd=always --network none "${options[@]}" \
        --rootfs "$folder/debian" /sbin/init >/dev/null || need 'podman cannot start a container with systemd'
    within 60 inside systemctl is-system-running || need "systemd did not start: $(inside systemctl --failed 2>&1)"
}

test_start() {
    clean "both packages install on a running system" "$(inside sh -c 'cd /packages
        apt-get install -y ./renclave-server_*.deb ./renclave_*.deb >/tmp/log 2>&1 || cat /tmp/log')"
    healthy "enclave and gateway start by themselves"
    equal "a call needs a token" token_required "$(inside curl -s http://localhost:3000/info | jq -r .reason)"
    clean "… which the tool finds" "$(inside renclave status 2>&1 >/dev/null)"
    inside sh -c 'rm /etc/renclave/lock.conf; systemctl restart renclave-host'
    healthy "the gateway also starts without authentication, as after an upgrade"
    equal "each runs as its own user" "renclave-enclave renclave-host" "$(both User)"
    equal "only the owner and the group may use the socket and its directory" \
        "drwxr-x--- renclave-enclave renclave srw-rw---- renclave-enclave renclave" \
        "$(inside stat -c '%A %U %G' /run/renclave /run/renclave/enclave.sock | xargs)"
    equal "the network service is not started" inactive "$(property network ActiveState)"
    clean "systemd logs no warnings" "$(inside journalctl --no-pager -p warning -t systemd | grep -i renclave)"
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
            "$(inside grep -E '^(CapPrm|CapBnd|NoNewPrivs|Seccomp):' "/proc/$pid/status" | tr -d '\t' | xargs)"
    done
    equal "the enclave has a private, read-only file system" "tmpfs ro" \
        "$(inside awk "$root_mount" "/proc/$enclave/mounts")"
    equal "the gateway sees the machine's file system read-only" ro \
        "$(inside awk "$root_mount" "/proc/$host/mounts" | cut -d ' ' -f 2)"
    equal "the enclave has no network except loopback" lo \
        "$(inside sh -c "tail -n +3 /proc/$enclave/net/dev" | cut -d : -f 1 | xargs)"
    equal "another user cannot reach the socket" 1 "$(inside setpriv --reuid nobody --regid nogroup --clear-groups \
        test -e /run/renclave/enclave.sock; echo $?)"
    said=$(BASE_URL=http://localhost:3000 beside docker/scripts/test-api.sh 2>&1) && said=''
    clean "the API works in the sandbox" "$said"
}

test_deaths() {
    local name
    for name in enclave host; do
        inside sh -c "kill -9 $(property "$name" MainPID)"
        within 10 has "$name" NRestarts 1
        healthy "the $name restarts after it is killed"
    done
    inside systemctl stop renclave-enclave
    equal "the gateway stops with its enclave" "inactive inactive" "$(both ActiveState)"
    inside systemctl start renclave-enclave
    healthy "… and starts with it"
}

# refused <unit> <exit code> <check>: it ends with this exit code, and is not restarted.
refused() {
    within 20 has "$1" ActiveState failed
    equal "$3, and is not restarted" "failed $2 0" \
        "$(property "$1" ActiveState) $(property "$1" ExecMainStatus) $(property "$1" NRestarts)"
}

test_settings() {
    local drop_in=/etc/systemd/system/renclave-enclave.service.d examples=/usr/share/doc/renclave-server/examples
    local restart='systemctl daemon-reload; systemctl restart renclave-enclave'
    inside sh -c 'chmod 600 /etc/renclave/renclave.conf; chmod 700 /etc/renclave
        echo HOST_PORT=3000,3002 >>/etc/renclave/renclave.conf; systemctl restart renclave-host'
    clean "the services read settings from a file that only root may read" \
        "$(within 20 inside curl -sf http://localhost:3002/livez || echo 'port 3002 does not answer')"
    inside sh -c 'echo HOST_PROT=1 >>/etc/renclave/renclave.conf; systemctl restart renclave-host'
    refused host 2 "an unknown setting ends the gateway"
    inside sh -c 'sed -i /HOST_PROT/d /etc/renclave/renclave.conf; systemctl start renclave-host'

    inside sh -c "mkdir -p $drop_in; cp $examples/production.conf $drop_in/; $restart"
    refused enclave 71 "the enclave for hardware refuses to start"
    inside sh -c "rm $drop_in/production.conf; cp $examples/private-root.conf $drop_in/
        renclave-enclave-dev --attestation-root \
            --dev-attestation-root-file /etc/renclave/attestation-root.pem >/dev/null; $restart"
    healthy "the enclave starts with a private root"
    uses_private_root "… and does not use the public root"
    inside sh -c "cd /etc/renclave; chown renclave-enclave attestation-root.pem; (echo [Service]
        echo BindReadOnlyPaths=\$PWD/attestation-root.pem
        echo Environment=DEV_ATTESTATION_ROOT_FILE=\$PWD/attestation-root.pem) >$drop_in/private-root.conf; $restart"
    healthy "it also starts if systemd mounts the file directly"
    uses_private_root "… and does not use the public root either"
    inside sh -c "rm -r $drop_in /etc/renclave/attestation-root.pem; chmod 755 /etc/renclave; $restart"
    within 20 answers
}

uses_private_root() {
    clean "$1" "$(inside journalctl -u renclave-enclave --no-pager -o cat "_PID=$(property enclave MainPID)" |
        grep 'attested by the development root')"
}

# Uses only loopback and the TAP network, because the container has no other network.
test_network() {
    local answer drop_in=/etc/systemd/system/renclave-network.service.d
    inside sh -c "printf 'NETWORK_%s\n' GATEWAY=127.0.0.1 TEST_ADDRESS= DNS_SERVERS= TEST_HOSTNAME= TEST_URL= \
        >>/etc/renclave/renclave.conf; systemctl restart renclave-host"
    within 20 answers
    # shellcheck disable=SC2016 # the variable is that shell's
    beside sh -c 'echo "$1 $1" >/proc/sys/net/ipv4/ping_group_range' - "$(inside stat -c %g /run/renclave)"
    answer=$(inside curl -s -X POST -H 'Content-Type: application/json' -d '{}' http://localhost:3000/network/test)
    equal "the gateway can test addresses with ICMP" '3 "icmp"' \
        "$(jq -c '.gateway_ping | .packets_received, .method' <<<"$answer" | xargs -d '\n')"
    if [[ ! -c /dev/net/tun ]]; then
        printf 'skip the TAP network: this machine has no /dev/net/tun\n'
        return
    fi
    inside sh -c "mkdir $drop_in; (echo [Service]; echo ExecStart=
        echo ExecStart=/usr/bin/renclave network up --nat) >$drop_in/nat.conf; systemctl daemon-reload"
    clean "the TAP network starts, with NAT" "$(inside systemctl start renclave-network 2>&1 ||
        inside journalctl -u renclave-network -n 5 --no-pager)"
    equal "its interface has the documented address" '["192.168.100.1/24"]' \
        "$(inside curl -s http://localhost:3000/network/status | jq -c '.interface.addresses')"
    equal "… and has its own rules" 1 "$(inside nft list tables inet | grep -c renclave)"
    inside systemctl reload-or-restart nftables
    equal "… which are still there after nftables reloads" 1 "$(inside nft list tables inet | grep -c renclave)"
    inside sh -c "systemctl stop renclave-network; rm -r $drop_in; systemctl daemon-reload"
    equal "stopping removes it" false \
        "$(inside curl -s http://localhost:3000/network/status | jq '.interface.exists')"
    equal "… and its rules, but not Debian's" 'table inet filter' "$(inside nft list tables inet)"
}

test_upgrade() {
    local before
    before=$(both MainPID)
    clean "the next version installs as an upgrade" "$(inside sh -c \
        'dpkg --force-confold -i /packages/next.deb >/tmp/log 2>&1 || cat /tmp/log')"
    equal "… and says that the previous build still runs" 2 \
        "$(inside grep -c 'still runs the previous build' /tmp/log)"
    equal "enclave and gateway were not restarted" "$before" "$(both MainPID)"
    equal "the upgrade keeps the settings" NETWORK_TEST_URL= "$(inside tail -n 1 /etc/renclave/renclave.conf)"
    inside systemctl restart renclave-enclave renclave-host
    healthy "both restart with the next version"
    # shellcheck disable=SC2046 # a list of numbers
    equal "… which then runs" "$(inside sha256sum /usr/bin/renclave-enclave-dev | cut -d ' ' -f 1)" \
        "$(printf '%02x' $(inside curl -s http://localhost:3000/enclave/info | jq '.application_hash[]'))"
}

test_end() {
    podman restart -t 10 "$container" >/dev/null
    within 60 inside systemctl is-system-running
    healthy "they start at boot"
    inside systemctl disable --now --quiet renclave-host renclave-enclave
    equal "both stop with exit code 0" "inactive inactive 0 0" "$(both ActiveState) $(both ExecMainStatus)"
    equal "… and the socket's directory is removed" 1 "$(inside test -e /run/renclave; echo $?)"
    inside dpkg -i /packages/next.deb >/dev/null 2>&1
    equal "installing the package again keeps disabled services disabled" "inactive inactive" "$(both ActiveState)"
    inside systemctl enable --now --quiet renclave-enclave renclave-host
    within 20 answers
    clean "the packages can be removed while they run" "$(inside dpkg -r renclave renclave-server 2>&1 >/dev/null |
        grep -v '^dpkg: warning')"
    clean "… and their processes end" "$(inside sh -c 'cat /proc/[0-9]*/comm' 2>/dev/null | grep '^renclave')"
    inside dpkg -P renclave renclave-server >/dev/null 2>&1
    clean "purging leaves nothing in /etc, /usr and /run" \
        "$(inside find /etc /usr /run -xdev -path '*renclave*' ! -path '/run/systemd/*')"
    clean "… and no units in systemd" "$(inside systemctl list-units --all --plain --no-legend 'renclave*')"
}

# "make install" with DESTDIR only copies files, so the users are created in a separate step.
test_make_install() {
    dpkg-deb -x "$server" "$folder/out" && dpkg-deb -x "$packages"/renclave_*.deb "$folder/out" || exit 1
    DESTDIR=$folder/debian RENCLAVE_BIN_DIR=$folder/out/usr/bin scripts/package/install.sh || exit 1
    inside sh -c '/usr/local/lib/renclave/make-users /usr/local/lib/sysusers.d/renclave.conf
        systemctl daemon-reload; systemctl enable --now --quiet renclave-enclave renclave-host'
    healthy "the services from make install start too"
    equal "… from /usr/local" /usr/local/bin/renclave-enclave-dev \
        "$(inside sh -c "tr '\\0' '\\n' </proc/$(property enclave MainPID)/cmdline")"
    inside systemctl disable --now --quiet renclave-enclave renclave-host
    DESTDIR=$folder/debian scripts/package/install.sh --uninstall
    clean "make uninstall leaves nothing" "$(inside find /etc /usr/local -xdev -path '*renclave*')"
}

prepare
test_without_systemd
boot
test_start
test_sandbox
test_deaths
test_settings
test_network
test_upgrade
test_end
test_make_install
printf '%d passed, %d failed\n' "$passed" "$failed"
((failed == 0))
