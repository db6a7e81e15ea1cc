#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds the kernel of the enclave's image from Debian's source package. The same commit gives the same bytes.
#
#   scripts/machine/build-kernel.sh FILE    puts the kernel there, unless it is the right one already
#
# Debian's servers drop each version after some months. Then this builds the suite's current one, and says so in
# FILE.substitute: that kernel has other measurements, and "make release" refuses it. To get the pinned one, download
# its package from Debian's snapshot archive, and set KERNEL_SOURCE to the file.
set -euo pipefail

package=linux-source-6.12
version=6.12.117-1
checksum=9141325315c7f1eca682113d185a8c77c82814aa6e32f7e127e61d6106403835

here=$(cd "$(dirname "$0")" && pwd)
options=$here/../../packaging/machine/kernel.config
# Everything that these builds put into a kernel besides its source and options.
export KBUILD_BUILD_USER=renclave KBUILD_BUILD_HOST=renclave KBUILD_BUILD_VERSION=1
export KBUILD_BUILD_TIMESTAMP='1970-01-01 00:00:00 UTC' LC_ALL=C TZ=UTC

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

[[ $# -eq 1 ]] || fail 'usage: scripts/machine/build-kernel.sh FILE'
mkdir -p "$(dirname "$1")"
kernel=$(realpath "$1")
recipe=$(cat "$0" "$options" <(gcc --version) <(ld --version) | sha256sum)
[[ -z ${KERNEL_SOURCE:-} || ! -e $kernel.substitute ]] || rm -f "$kernel"
if [[ -f $kernel && $(cat "$kernel.recipe" 2>/dev/null) == "$recipe" ]]; then
    [[ ! -e $kernel.substitute ]] || cat "$kernel.substitute" >&2
    exit 0
fi

folder=$(mktemp -d "$kernel.XXXXXX")
trap 'rm -rf "$folder"' EXIT
rm -f "$kernel" "$kernel.substitute"
[[ -n ${KERNEL_SOURCE:-} ]] || "$here/../fetch-packages.sh" "$folder" trixie "$package=$version" ||
    "$here/../fetch-packages.sh" "$folder" trixie "$package"
source=${KERNEL_SOURCE:-$(echo "$folder"/*.deb)}
found=$(dpkg-deb --field "$source" Version)
if [[ -n ${KERNEL_SOURCE:-} || $found == "$version" ]]; then
    sha256sum --quiet --check <<<"$checksum  $source" 2>/dev/null || fail "$source is not $package $version"
else
    tee "$kernel.substitute" >&2 <<END
Debian no longer has $package $version, so this kernel is $found, and the image has other measurements.
To reproduce a release, set KERNEL_SOURCE. To make a new one, put these lines into scripts/machine/build-kernel.sh:
version=$found
checksum=$(sha256sum <"$source" | cut -d ' ' -f 1)
END
fi

printf 'Building the kernel. This takes about ten minutes; the log is %s.log\n' "$kernel"
dpkg-deb --fsys-tarfile "$source" | tar -xO "./usr/src/$package.tar.xz" | tar -xJ -C "$folder" --strip-components=1

# edit <file> <text> <replacement>: fails if another version of the kernel does not have the text exactly once.
edit() {
    local content
    [[ $(grep -cF "$2" "$1") == 1 ]] || fail "$1 does not have this exactly once: $2"
    content=$(<"$1")
    printf '%s\n' "${content/"$2"/"$3"}" >"$1"
}

build() {
    cd "$folder"
    # This version compiles a file of TCP even without IP, and then cannot link it.
    sed -i 's/ request_sock.o//' net/core/Makefile
    # The driver stops receiving while its replies wait. On Nitro the other end is the same driver, so both can stop.
    edit net/vmw_vsock/virtio_transport.c 'if (!virtio_transport_more_replies(vsock)) {' \
        'if (false && !virtio_transport_more_replies(vsock)) {'
    # If the keyboard controller does not restart the machine, a triple fault does. The firmware's way can hang.
    edit arch/x86/kernel/reboot.c $'\t\t\t\treboot_type = BOOT_EFI;' $'\t\t\t\treboot_type = BOOT_TRIPLE;'
    make tinyconfig
    scripts/kconfig/merge_config.sh -m .config "$options"
    make olddefconfig
    while read -r line; do
        # A line that is missing here depends on an option that the list does not have.
        grep -qxF "$line" .config || fail "the kernel does not take $line"
    done < <(grep CONFIG_ "$options")
    make -j"$(nproc)" bzImage
    mv arch/x86/boot/bzImage "$kernel"
}
build >"$kernel.log" 2>&1 & # errors do not end a function in a condition, but they do in the background
wait $! || fail "The kernel was not built: $(tail -n 1 "$kernel.log")"
printf '%s\n' "$recipe" >"$kernel.recipe"
