#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Installs the output of "make build" and the systemd units, or removes them. "make install" and "make uninstall" run
# this.
#
#   scripts/package/install.sh [--uninstall]
#
#   DESTDIR            a folder to use as /, to build packages; then only files are installed
#   PREFIX             by default /usr/local
#   UNIT_DIR           the folder for the units; by default systemd's folder in PREFIX, otherwise /etc/systemd/system
#   RENCLAVE_BIN_DIR   where the executables are, by default .build/release
#   RENCLAVE_POLICY    the measurements of the enclave's image, by default .build/image/renclave.policy.json; they are
#                      installed if "make image" wrote them for this enclave
set -uo pipefail
umask 022

cd "$(dirname "$0")/../.." || exit 1
destination=${DESTDIR:-}
destination=${destination%/}
prefix=${PREFIX:-/usr/local}
prefix=${prefix%/}
executables=${RENCLAVE_BIN_DIR:-.build/release}
policy=${RENCLAVE_POLICY:-.build/image/renclave.policy.json}
case $prefix in
    /usr | /usr/local) units=${UNIT_DIR:-$prefix/lib/systemd/system} ;;
    *) units=${UNIT_DIR:-/etc/systemd/system} ;;
esac
documents=$prefix/share/doc/renclave
settings=/etc/renclave/renclave.conf
make_users=("$prefix/lib/renclave/make-users" "$prefix/lib/sysusers.d/renclave.conf")
programs=(renclave renclave-enclave renclave-enclave-dev renclave-enclave-server renclave-host genesis_key_generator)

fail() {
    printf 'install: %s\n' "$*" >&2
    exit 1
}

# Lists every file except the settings: folder, source.
files() {
    local page
    printf "$prefix/bin %s\n" "${programs[@]/#/$executables/}"
    printf "$prefix/share/man/man1 %s.1\n" "${programs[@]/#/$made/}"
    printf "$prefix/share/renclave %s\n" "$policy" "$made/renclave-server.policy.json"
    printf "$prefix/lib/renclave %s\n" packaging/systemd/make-{users,token}
    printf "$prefix/lib/renclave %s\n" packaging/systemd/{enclave-server.conf,rotate-log,wait-for-{clock,identity}}
    printf "$prefix/lib/sysusers.d %s\n" packaging/systemd/sysusers.d/renclave.conf
    printf "$units %s\n" packaging/systemd/*.{service,timer}
    printf "$units/nftables.service.d %s\n" packaging/systemd/nftables.service.d/renclave.conf
    find docs -type f | while read -r page; do printf '%s %s\n' "$(dirname "$documents${page#docs}")" "$page"; done
    printf "$documents %s\n" CHANGELOG.md LICENSE THIRD-PARTY-NOTICES.md
    printf "$documents/examples %s\n" packaging/systemd/examples/*.conf packaging/renclave.conf
    printf "$documents/examples %s\n" examples/rules/*.json
}

# place <folder> <source>: installs a file. In units and their examples it replaces /usr in our paths.
place() {
    local target=$destination$1/${2##*/} mode=644
    [[ ! -x $2 ]] || mode=755
    # Writes a new file and renames it, so that a program that starts meanwhile never sees half a file.
    install -D -m "$mode" "$2" "$target.new" &&
        { [[ $2 != packaging/systemd/* ]] || sed -Ei "s,/usr/(bin|lib/renclave)/,$prefix/\1/,g" "$target.new"; } &&
        mv -f "$target.new" "$target" || fail "cannot write $target; run this as root, or set DESTDIR"
}

# Whether the measurements are of this enclave.
has_policy() {
    local hash
    hash=$(sha256sum "$executables/renclave-enclave")
    grep -qsF "${hash%% *}" "$policy"
}

runs_systemd() {
    [[ -z $destination && $EUID -eq 0 && -d /run/systemd/system ]]
}

install_all() {
    local name folder source
    [[ $prefix =~ ^(/[^[:space:],%\&]*)?$ ]] || fail "PREFIX must be an absolute path without spaces, commas, % or &"
    for name in "${programs[@]}"; do
        [[ -x $executables/$name ]] || fail "$executables/$name does not exist; run \"make build\" first"
    done
    scripts/package/manual-pages.py "$made" "${programs[@]/#/$executables/}" || exit 1
    scripts/package/server-policy.sh "$executables" >"$made/renclave-server.policy.json" ||
        fail "cannot measure renclave-enclave-server"
    while read -r folder source; do
        [[ $source == "$policy" ]] && ! has_policy || place "$folder" "$source"
    done < <(files)
    [[ -e $destination$settings ]] || place "${settings%/*}" packaging/renclave.conf
    [[ -z $destination ]] || return 0
    if [[ $EUID -ne 0 ]]; then
        printf 'The services need two users: run %s as root.\n' "${make_users[*]}"
        return
    fi
    "${make_users[@]}" || fail "cannot create the users of the services"
    ! runs_systemd || systemctl daemon-reload
    printf 'Installed in %s. For production:\n' "$prefix"
    printf '    %s/bin/renclave server init NAME --member MEMBER...\n' "$prefix"
    printf 'For a trial, require a token, and start the services now and at boot:\n'
    printf '    %s/lib/renclave/make-token\n' "$prefix"
    printf '    systemctl enable --now renclave-enclave renclave-host\n'
}

uninstall_all() {
    local folder source packaged=false
    # The package uses the same services and the same files in /etc/renclave.
    # shellcheck disable=SC2016 # the variable is dpkg's
    [[ -n $destination || $(dpkg-query -W -f '${db:Status-Status}' renclave-server 2>/dev/null) != installed ]] ||
        packaged=true
    if $packaged && [[ $prefix == /usr ]]; then
        fail "the files in /usr belong to the package renclave-server; run \"apt remove renclave-server\""
    fi
    $packaged || ! runs_systemd || systemctl --quiet disable --now renclave-{enclave,host,network} 2>/dev/null
    while read -r folder source; do
        rm -f "$destination$folder/${source##*/}" || fail "cannot remove the files in $destination$folder"
    done < <(files)
    if $packaged; then
        printf 'Kept the services and /etc/renclave, because the package renclave-server uses them.\n'
    else
        rm -f "$destination/etc/renclave/uids.conf"
        if cmp -s packaging/renclave.conf "$destination$settings"; then
            rm -f "$destination$settings"
        elif [[ -e $destination$settings ]]; then
            printf 'Kept this file because you changed it: %s\n' "$destination$settings"
        fi
    fi
    find "$destination$documents" -type d -empty -delete 2>/dev/null
    for folder in "$prefix"/{lib,share}/renclave /etc/renclave "$units/nftables.service.d"; do
        rmdir "$destination$folder" 2>/dev/null
    done
    ! runs_systemd || systemctl daemon-reload
    [[ -n $destination ]] || printf 'Kept the users renclave-enclave and renclave-host, and the group renclave.\n'
}

made=$(mktemp -d) || exit 1
trap 'rm -rf "$made"' EXIT
case ${1:-} in
    '') install_all ;;
    --uninstall) uninstall_all ;;
    *) fail "usage: scripts/package/install.sh [--uninstall]" ;;
esac
