#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds the disk of a fresh Debian for a guest of "make test-platforms", unless this script has built it already. It
# needs root.
#
#   scripts/machine/build-debian.sh FOLDER SUITE [PACKAGE to install…]
#
# The guest reaches no mirror, so its only source of packages is /mirror. That has what renclave's packages and images
# may depend on. With docker.io, /srv/base.tar is a minimal Debian whose containers use that source too.
set -euo pipefail
umask 022

if [[ $# -lt 2 ]]; then
    printf 'usage: scripts/machine/build-debian.sh FOLDER SUITE [PACKAGE…]\n' >&2
    exit 2
fi
here=$(dirname "$0")
folder=$(realpath -m "$1")
suite=$2
tree=$folder/tree
installed=(systemd systemd-sysv systemd-timesyncd udev kmod dbus sudo "${@:3}")
offered=(ca-certificates libsodium23 libsqlite3-0 libssl3 openssl tpm2-tools tzdata)
recipe=$(cat "$0" && echo "${@:2}")

inside() { unshare --mount --pid --fork --mount-proc --root "$tree" env DEBIAN_FRONTEND=noninteractive "$@"; }

# Before anything is installed, so that the mirror has all that a minimal Debian lacks.
fill_mirror() {
    inside apt-get -qq install --download-only --no-install-recommends "${offered[@]}"
    mkdir "$folder/mirror"
    mv "$tree"/var/cache/apt/archives/*.deb "$folder/mirror"
    (cd "$folder/mirror" && dpkg-scanpackages . >Packages 2>/dev/null)
}

# Like Debian's slim image, it has no documentation.
pack_base_image() {
    local base=$folder/base
    "$here/bootstrap.sh" "$suite" "$base"
    echo 'deb [trusted=yes] http://172.17.0.1:8000 ./' >"$base/etc/apt/sources.list"
    printf 'path-exclude /usr/share/%s/*\n' doc info locale man >"$base/etc/dpkg/dpkg.cfg.d/slim"
    rm -r "$base"/usr/share/{doc,info,locale,man}/* "$base"/var/{cache/apt/*.bin,lib/apt/lists/*_*}
    tar -C "$base" -cf "$tree/srv/base.tar" --exclude './dev/*' .
    rm -rf --one-file-system "$base"
    printf '[Service]\nExecStart=python3 -m http.server -d /mirror 8000\n[Install]\nWantedBy=multi-user.target\n' \
        >"$tree/etc/systemd/system/mirror.service"
    systemctl --quiet --root="$tree" enable mirror
}

configure() {
    mv "$folder/mirror" "$tree"
    echo 'deb [trusted=yes] file:/mirror ./' >"$tree/etc/apt/sources.list"
    inside apt-get -qq update
    inside apt-get clean
    echo vault1 >"$tree/etc/hostname"
    echo '127.0.0.1 localhost vault1' >"$tree/etc/hosts"
    : >"$tree/etc/resolv.conf"
    printf '[Time]\nFallbackNTP=\n' >"$tree/etc/systemd/timesyncd.conf"
    printf '[Match]\nDriver=virtio_net\n[Network]\nAddress=10.0.2.15/24\nLinkLocalAddressing=no\nIPv6AcceptRA=no\n' \
        >"$tree/etc/systemd/network/guest.network"
    inside useradd --create-home --shell /bin/bash admin
    echo 'admin ALL=(ALL) NOPASSWD: ALL' >"$tree/etc/sudoers.d/admin"
    # The administrator's shell is on the second serial port.
    cat >"$tree/etc/systemd/system/administrator.service" <<'END'
[Service]
User=admin
WorkingDirectory=~
ExecStart=/bin/sh -c 'stty raw -echo; echo ready; cat | bash 2>&1 | cat'
StandardInput=tty
TTYPath=/dev/ttyS1
[Install]
WantedBy=multi-user.target
END
    systemctl --quiet --root="$tree" enable administrator systemd-networkd
    systemctl --quiet --root="$tree" mask getty.target systemd-networkd-wait-online.service \
        {apt-daily,apt-daily-upgrade,e2scrub_all,fstrim}.timer
}

[[ $(cat "$folder/recipe" 2>/dev/null) != "$recipe" ]] || exit 0
printf 'Building the disk of a Debian %s in %s.\n' "$suite" "$folder" >&2
rm -rf --one-file-system "$folder"
"$here/bootstrap.sh" "$suite" "$tree"
[[ $* != *docker.io* ]] || offered+=(haproxy dnsmasq-base libpq5 postgresql)
fill_mirror
inside apt-get -qq install --no-install-recommends -o Dpkg::Options::=--force-unsafe-io "${installed[@]}" >/dev/null
[[ $* != *docker.io* ]] || pack_base_image
configure

# The kernel has the driver of the disk built in, so it needs no initrd.
"$here/unpack-kernel.sh" "$suite" "$folder"
mv "$folder/modules" "$tree/usr/lib"
inside depmod "$(ls "$tree/usr/lib/modules")"
size=3G
[[ $* != *docker.io* ]] || size=12G
mkfs.ext4 -q -d "$tree" "$folder/disk" "$size" >/dev/null
rm -rf --one-file-system "$tree"
printf '%s\n' "$recipe" >"$folder/recipe"
