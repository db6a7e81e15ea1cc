#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds QEMU with its emulation of a Nitro enclave, which no package of Debian has, from Debian's source package.
#
#   scripts/machine/build-qemu.sh FILE    puts qemu-system-x86_64 there, unless the file exists
set -euo pipefail

[[ $# -eq 1 ]] || { printf 'usage: scripts/machine/build-qemu.sh FILE\n' >&2; exit 2; }
[[ ! -x $1 ]] || exit 0
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$(dirname "$1")"
program=$(realpath "$1")
folder=$(mktemp -d "$program.XXXXXX")
trap 'rm -rf "$folder"' EXIT

printf 'Building QEMU. This takes about ten minutes; the log is %s.log\n' "$program"
build() {
    "$here/../fetch-packages.sh" "$folder" trixie src:qemu
    cd "$folder"
    dpkg-source --extract qemu_*.dsc source
    cd source
    # QEMU's build system is newer than Debian 12's.
    python3 -m pip download --quiet --no-deps --dest python/wheels meson==1.5.0
    printf 'CONFIG_NITRO_ENCLAVE=y\n' >configs/devices/x86_64-softmmu/nitro.mak
    mkdir build
    cd build
    ../configure --target-list=x86_64-softmmu --with-devices-x86_64=nitro --without-default-features \
        --without-default-devices --enable-system --enable-tcg --enable-kvm --enable-vhost-user --enable-fdt=system \
        --enable-gnutls --enable-libcbor --disable-install-blobs --disable-docs --disable-werror
    ninja qemu-system-x86_64
    strip -o "$program" qemu-system-x86_64
}
build >"$program.log" 2>&1 & # errors do not end a function in a condition, but they do in the background
if ! wait $!; then
    printf 'QEMU was not built: %s\n' "$(tail -n 1 "$program.log")" >&2
    exit 1
fi
