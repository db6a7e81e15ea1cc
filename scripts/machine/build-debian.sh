#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds the disk of a fresh Debian 12 for "make test-server", unless this script has built it already. It needs root.
#
#   scripts/machine/build-debian.sh FOLDER
#
# The guest reaches no mirror, so its only source of packages is /mirror. That has what renclave's packages may depend
# on. None of it is installed in advance, so a dependency that they do not name is missing.
set -euo pipefail
umask 022

folder=$(realpath -m "${1:?usage: scripts/machine/build-debian.sh FOLDER}")
tree=$folder/tree
installed=systemd,systemd-sysv,systemd-timesyncd,udev,kmod,dbus,sudo
offered=(ca-certificates libsodium23 libutf8proc2 libsecp256k1-1 libsqlite3-0 openssl tpm2-tools)

! cmp -s "$0" "$folder/recipe" || exit 0
printf 'Building the disk of a Debian 12 in %s.\n' "$folder" >&2
rm -rf --one-file-system "$folder"
mkdir -p "$folder"
# shellcheck disable=SC2016 # apt replaces these names
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Codename: bookworm' | sed -n 1p)
unshare --mount debootstrap --variant=minbase --include="$installed" bookworm "$tree" "$mirror" >/dev/null

chroot "$tree" apt-get clean
chroot "$tree" apt-get -qq install --download-only --no-install-recommends "${offered[@]}"
mkdir "$tree/mirror"
mv "$tree"/var/cache/apt/archives/*.deb "$tree/mirror"
(cd "$tree/mirror" && dpkg-scanpackages . >Packages 2>/dev/null)
echo 'deb [trusted=yes] file:/mirror ./' >"$tree/etc/apt/sources.list"
chroot "$tree" apt-get -qq update

echo vault1 >"$tree/etc/hostname"
echo '127.0.0.1 localhost vault1' >"$tree/etc/hosts"
: >"$tree/etc/resolv.conf"
printf '[Time]\nFallbackNTP=\n' >"$tree/etc/systemd/timesyncd.conf"
printf '[Match]\nType=ether\n[Network]\nAddress=10.0.2.15/24\nLinkLocalAddressing=no\nIPv6AcceptRA=no\n' \
    >"$tree/etc/systemd/network/guest.network"
chroot "$tree" useradd --create-home --shell /bin/bash admin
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
systemctl --quiet --root="$tree" mask getty.target {apt-daily,apt-daily-upgrade,e2scrub_all,fstrim}.timer

# The kernel has the driver of the disk, but not that of the network.
scripts=$(dirname "$0")/..
"$scripts/fetch-packages.sh" "$folder/kernel" bookworm-security linux-image-cloud-amd64
kernel=$(dpkg-deb --field "$folder"/kernel/*.deb Depends)
"$scripts/fetch-packages.sh" "$folder/kernel" bookworm-security "${kernel%% *}"
dpkg-deb --extract "$folder/kernel/${kernel%% *}"_*.deb "$folder/kernel"
mv "$folder"/kernel/boot/vmlinuz-* "$folder/vmlinuz"
mv "$folder/kernel/lib/modules" "$tree/usr/lib"
chroot "$tree" depmod "$(ls "$tree/usr/lib/modules")"

mkfs.ext4 -q -d "$tree" "$folder/disk" 3G >/dev/null
rm -rf --one-file-system "$tree" "$folder/kernel"
cp "$0" "$folder/recipe"
