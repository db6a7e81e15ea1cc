#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Installs the Debian packages in a new, minimal Debian that has no Swift and does not boot. There it runs a sandbox
# and the demo as an ordinary user, without a terminal, and with no network but loopback. Then it removes them. It
# needs root.
#
#   scripts/platforms/packages.sh SUITE FOLDER    SUITE is bookworm or trixie; FOLDER has the packages
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1
suite=${1:?usage: scripts/platforms/packages.sh SUITE FOLDER}
packages=$(readlink -f "${2:?usage: scripts/platforms/packages.sh SUITE FOLDER}")
folder=$(mktemp -d) || exit 1
root=$folder/debian
# shellcheck source=docker/scripts/http-checks.sh
. docker/scripts/http-checks.sh
trap 'rm -rf --one-file-system "$folder"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

need() {
    printf 'packages: %s\n' "$*" >&2
    exit 1
}

# inside <command…>: its mounts and its processes end with it.
inside() {
    unshare --pid --kill-child --mount-proc --root "$root" \
        env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "$@" </dev/null
}

# as_visitor <shell command>
as_visitor() {
    unshare --net sh -c 'ip link set lo up && exec "$@"' - \
        unshare --pid --kill-child --mount-proc --root "$root" --wd /home/visitor \
        setsid --wait setpriv --reuid visitor --regid visitor --init-groups --reset-env bash -c "$1" </dev/null
}

prepare() {
    [[ -f $(echo "$packages"/renclave-server_*.deb) ]] || need "$packages has no packages; build them first"
    scripts/machine/bootstrap.sh "$suite" "$root" || exit 1
    inside useradd --create-home visitor || exit 1
    mkdir "$root/packages"
    cp "$packages"/renclave*.deb "$root/packages/" || exit 1
}

test_install() {
    local said
    [[ ! -f $packages/SHA256SUMS ]] ||
        clean "the files have their checksums" "$(cd "$packages" && sha256sum --quiet --check SHA256SUMS 2>&1)"
    said=$(inside sh -c 'apt-get install -y --no-install-recommends /packages/*.deb' 2>&1) && said=''
    clean "both packages install on $suite, with only what they depend on" "$said"
    clean "the system has no Swift, Python, curl or jq" \
        "$(inside bash -c 'type -p swift python3 curl jq; find / -xdev -name "libswift*"')"
    equal "the tool has the version of its package" "$(dpkg-deb --field "$packages"/renclave_*.deb Version)" \
        "$(as_visitor 'renclave --version' 2>&1)"
}

test_demo() {
    as_visitor 'timeout 300 renclave sandbox -- renclave send 25 USDC --to Succeeds --id T-1 --yes' 2>&1 | cat
    equal "a sandbox makes a payment" 0 "$?"
    local start=$SECONDS
    as_visitor 'timeout 300 renclave demo; code=$?; cat /proc/[0-9]*/comm >/tmp/processes; exit $code' 2>&1 | cat
    equal "the demo runs through, in $((SECONDS - start)) seconds" 0 "$?"
    clean "it leaves no process" "$(grep '^renclave' "$root/tmp/processes" 2>&1)"
    rm -f "$root/tmp/processes"
    clean "… and no file" "$(inside find / -xdev -user visitor ! -path /home/visitor ! -name .profile ! -name '.bash*')"
}

test_users() {
    equal "the users exist, in their group" "renclave renclave" \
        "$(inside id -gn renclave-enclave) $(inside id -gn renclave-host)"
    equal "the users cannot log in" "/usr/sbin/nologin /usr/sbin/nologin" \
        "$(inside getent passwd renclave-enclave renclave-host | cut -d : -f 7 | xargs)"
    equal "their user ids are in the file that the units read" \
        "ENCLAVE_UID=$(inside id -u renclave-enclave) ENCLAVE_ALLOWED_UIDS=$(inside id -u renclave-host)" \
        "$(grep -v '^#' "$root/etc/renclave/uids.conf" | xargs)"
    equal "enclave and gateway are enabled, and the network is not" "renclave-enclave.service renclave-host.service" \
        "$(cd "$root/etc/systemd/system/multi-user.target.wants" && echo renclave*)"
}

test_removal() {
    clean "no file differs from its checksum" "$(inside dpkg --verify renclave renclave-server)"
    clean "they can be removed" "$(inside dpkg -r renclave renclave-server 2>&1 >/dev/null | grep -v '^dpkg: warning')"
    clean "removal keeps the settings" "$(ls "$root/etc/renclave/renclave.conf" 2>&1 >/dev/null)"
    inside dpkg -P renclave renclave-server >/dev/null 2>&1
    clean "purging leaves only the users" \
        "$(inside find /etc /run /usr /var/lib -xdev -path '*renclave*' ! -path '/var/lib/dpkg/*')"
}

prepare
test_install
test_users
test_demo
test_removal
printf '%d passed, %d failed\n' "$passed" "$failed"
((failed == 0))
