#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Installs the Debian packages in a new, minimal Debian 12, which has no Swift. There it runs "renclave demo" as an
# ordinary user, without a terminal, and with no network but loopback. "make test-release" runs it. It needs root and
# debootstrap, and downloads packages from Debian's mirror.
#
#   scripts/test/fresh-debian.sh [folder of the packages, by default .build/release-files]
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1
packages=$(readlink -f "${1:-.build/release-files}")
folder=$(mktemp -d) || exit 1
root=$folder/debian
# shellcheck source=docker/scripts/http-checks.sh
. docker/scripts/http-checks.sh
trap 'rm -rf --one-file-system "$folder"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

need() {
    printf 'fresh-debian: %s\n' "$*" >&2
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
    local tool
    ((EUID == 0)) || need 'run this as root'
    for tool in debootstrap unshare ip; do
        command -v "$tool" >/dev/null || need "$tool is missing"
    done
    [[ -f $(echo "$packages"/renclave-server_*.deb) ]] || need "$packages has no packages; run \"make release\" first"
    debootstrap --variant=minbase bookworm "$root" >"$folder/log" 2>&1 ||
        need "debootstrap failed: $(tail -n 3 "$folder/log")"
    # The packages may need a library's security update.
    echo 'deb http://deb.debian.org/debian-security bookworm-security main' >>"$root/etc/apt/sources.list"
    inside apt-get update >"$folder/log" 2>&1 || need "apt-get update failed: $(tail -n 3 "$folder/log")"
    inside useradd --create-home visitor || exit 1
    mkdir "$root/packages"
    cp "$packages"/renclave*.deb "$root/packages/" || exit 1
}

test_install() {
    local said
    [[ ! -f $packages/SHA256SUMS ]] ||
        clean "the files have their checksums" "$(cd "$packages" && sha256sum --quiet --check SHA256SUMS 2>&1)"
    said=$(inside sh -c 'apt-get install -y --no-install-recommends /packages/*.deb' 2>&1) && said=''
    clean "both packages install, with only what they depend on" "$said"
    clean "the system has no Swift, Python, curl or jq" \
        "$(inside bash -c 'type -p swift python3 curl jq; find / -xdev -name "libswift*"')"
    equal "the tool has the version of its package" "$(dpkg-deb --field "$packages"/renclave_*.deb Version)" \
        "$(as_visitor 'renclave --version' 2>&1)"
}

test_demo() {
    local start=$SECONDS
    as_visitor 'timeout 300 renclave demo; code=$?; cat /proc/[0-9]*/comm >/tmp/processes; exit $code' 2>&1 | cat
    equal "the demo runs through, in $((SECONDS - start)) seconds" 0 "$?"
    clean "it leaves no process" "$(grep '^renclave' "$root/tmp/processes" 2>&1)"
    rm -f "$root/tmp/processes"
    clean "… and no file" "$(inside find / -xdev -user visitor ! -path /home/visitor ! -name .profile ! -name '.bash*')"
}

prepare
test_install
test_demo
printf '%d passed, %d failed\n' "$passed" "$failed"
((failed == 0))
