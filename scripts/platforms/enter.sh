#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs a command in a Debian from bootstrap.sh, with this machine's Swift toolchain and nothing else of it. Its mounts
# and processes end with it. It needs root.
#
#   scripts/platforms/enter.sh FOLDER [NAME=VALUE…] COMMAND [ARGUMENT…]
#
# The command also gets what this machine needs to reach mirrors: its own certificate authorities, proxies, the index
# of pip, and the URLs that git rewrites. It also gets the folder in RENCLAVE_VECTORS.
set -euo pipefail

tree=$(realpath "${1:?usage: scripts/platforms/enter.sh FOLDER COMMAND…}")
shift
if [[ $$ -ne 1 ]]; then
    exec unshare --mount --pid --fork --kill-child "$0" "$tree" "$@"
fi

# lend <folder> [its path inside]
lend() { mount --mkdir --bind --read-only "$1" "$tree${2:-$1}"; }

lend_mirrors() {
    local key value url
    [[ ! -d /usr/local/share/ca-certificates ]] || cp -r /usr/local/share/ca-certificates "$tree/usr/local/share"
    : >"$tree/etc/gitconfig"
    while read -r key value; do
        git config --file "$tree/etc/gitconfig" --add "$key" "$value"
        url=${key#url.}
        url=${url%.insteadof}
        [[ ! -d $url ]] || mountpoint --quiet "$tree$url" || lend "$url"
    done < <(git config --get-regexp '^url\..*\.insteadof$')
    mapfile -t settings < <(env | grep -iE '^((https?|no)_proxy|PIP_(INDEX_URL|CERT))=')
}

mount_system() {
    mount -t proc proc "$tree/proc"
    mount -t sysfs -o ro sysfs "$tree/sys"
    mount -t tmpfs tmpfs "$tree/dev/shm"
    mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts "$tree/dev/pts"
    ln -sf pts/ptmx "$tree/dev/ptmx"
    mkdir -p "$tree/dev/net"
    [[ ! -c /dev/net/tun || -c $tree/dev/net/tun ]] || cp -a /dev/net/tun "$tree/dev/net"
}

resources=$(swiftc -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p')
toolchain=$(realpath "$resources/../..")
if [[ $toolchain == /usr || $toolchain == /usr/local ]]; then
    printf 'Swift is installed in %s, among other programs. Unpack it into a folder of its own.\n' "$toolchain" >&2
    exit 1
fi
mount --bind "$tree" "$tree"
mount_system
lend "$toolchain" /opt/swift/usr
lend_mirrors
if [[ -n ${RENCLAVE_VECTORS:-} ]]; then
    lend "$RENCLAVE_VECTORS" /srv/vectors
    settings+=(RENCLAVE_VECTORS=/srv/vectors)
fi
# Unlike chroot, this lets the command create user namespaces.
cd "$tree"
pivot_root . mnt
umount --lazy /mnt
# This shell stays, because the first process must collect orphans.
env -i HOME=/root LANG=C.UTF-8 PATH=/usr/local/bin:/usr/sbin:/usr/bin:/opt/swift/usr/bin "${settings[@]}" "$@"
exit
