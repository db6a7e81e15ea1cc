#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Unpacks a minimal Debian into a new folder, with its package lists and this machine's mirror. It needs root.
#
#   scripts/machine/bootstrap.sh SUITE FOLDER    SUITE is bookworm or trixie
#
# debootstrap runs once for each suite. Its result is kept in .build/platforms.
set -euo pipefail
umask 022

if [[ $# -ne 2 ]]; then
    printf 'usage: scripts/machine/bootstrap.sh SUITE FOLDER\n' >&2
    exit 2
fi
if [[ $(id -u) -ne 0 ]]; then
    printf 'debootstrap requires root. Run this again as root.\n' >&2
    exit 1
fi
suite=$1
folder=$(realpath -m "$2")
cd "$(dirname "$0")/../.."
kept=$PWD/.build/platforms/$suite.tar

create() {
    local tree=$kept.tree mirror
    printf 'Installing a minimal Debian %s.\n' "$suite" >&2
    mirror=$(scripts/machine/debian-mirror.sh)
    rm -rf --one-file-system "$tree"
    unshare --mount debootstrap --variant=minbase "$suite" "$tree" "$mirror" >/dev/null
    rm "$tree"/var/cache/apt/archives/*.deb
    tar -C "$tree" -cf "$kept.new" .
    mv "$kept.new" "$kept"
    rm -rf --one-file-system "$tree"
}

mkdir -p "${kept%/*}" "${folder%/*}"
exec 3>"$kept.lock"
flock 3
[[ -f $kept ]] || create
mkdir "$folder"
tar -C "$folder" -xf "$kept"
# It reaches the mirror as this machine does.
cp /etc/hosts /etc/resolv.conf "$folder/etc"
apt-config dump | sed -nE '/^Acquire::(https?::Proxy|Check-)/p' >"$folder/etc/apt/apt.conf.d/mirror"
chroot "$folder" apt-get -qq update
