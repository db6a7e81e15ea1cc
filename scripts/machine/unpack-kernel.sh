#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Unpacks the current cloud kernel of a Debian suite, as FOLDER/vmlinuz and FOLDER/modules/VERSION.
#
#   scripts/machine/unpack-kernel.sh SUITE FOLDER
set -euo pipefail

suite=${1:?usage: scripts/machine/unpack-kernel.sh SUITE FOLDER}
folder=$(realpath -m "${2:?usage: scripts/machine/unpack-kernel.sh SUITE FOLDER}")
fetch=$(dirname "$0")/../fetch-packages.sh
packages=$folder/packages

rm -rf "$packages" "$folder/modules"
"$fetch" "$packages" "$suite" linux-image-cloud-amd64
kernel=$(dpkg-deb --field "$packages"/*.deb Depends | grep -o 'linux-image-[^ ,]*')
"$fetch" "$packages" "$suite" "$kernel"
dpkg-deb --extract "$packages/$kernel"_*.deb "$packages"
mv "$(find "$packages" -maxdepth 3 -path '*/lib/modules')" "$folder/modules"
cp "$packages"/boot/vmlinuz-* "$folder/vmlinuz"
rm -r "$packages"
