#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Unpacks a program of another Debian suite with that suite's libraries, and writes a script that runs it with them. So
# it keeps working when that suite renames a library or moves to a newer glibc.
#
#   scripts/machine/unpack-program.sh SCRIPT SUITE PACKAGE…
#
# The program is the one in /usr/bin that has the name of SCRIPT. The packages go into the folder SCRIPT.root.
set -euo pipefail

if [[ $# -lt 3 ]]; then
    printf 'usage: scripts/machine/unpack-program.sh SCRIPT SUITE PACKAGE…\n' >&2
    exit 2
fi
script=$(realpath -m "$1")
root=$script.root
libraries=$root/usr/lib/$(uname -m)-linux-gnu

rm -rf "$root" "$script"
"$(dirname "$0")/../fetch-packages.sh" --with-libraries "$root" "${@:2}"
for package in "$root"/*.deb; do
    dpkg-deb --extract "$package" "$root"
    rm "$package"
done
printf '#!/bin/bash\nexec %q --library-path %q %q "$@"\n' "$libraries"/ld-linux-*.so.? "$libraries" \
    "$root/usr/bin/${script##*/}" >"$script"
chmod +x "$script"
