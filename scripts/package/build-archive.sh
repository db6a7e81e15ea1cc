#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Packs what "make install" puts into /usr/local, for the parent instance of a Nitro enclave. Gateway and tools are
# linked again, so that they need only glibc 2.34 and libgcc, as Amazon Linux 2023 has them. "make archive" runs this.
#
#   RENCLAVE_BIN_DIR    executables that were built with RENCLAVE_PORTABLE=1; then nothing is built
#   SOURCE_DATE_EPOCH   the date of all files, by default the last commit's
set -euo pipefail
umask 022

cd "$(dirname "$0")/../.."
fail() {
    printf 'build-archive: %s\n' "$*" >&2
    exit 1
}

[[ $(uname -m) == x86_64 ]] || fail 'the archive is for x86-64, and must be built there'
programs=(renclave-host renclave genesis_key_generator)
version=$(sed -n 's/.*static let product = "\(.*\)"/\1/p' Sources/Protocol/Version.swift)
archive=.build/archive/renclave-$version-linux-x86_64.tar.gz
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || stat -c %Y CHANGELOG.md)}
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [[ -z ${RENCLAVE_BIN_DIR:-} ]]; then
    # The release build gets its usual executables back.
    trap 'rm -rf "$work"; scripts/build.sh "${programs[@]}"' EXIT
    RENCLAVE_PORTABLE=1 scripts/build.sh "${programs[@]}"
fi
DESTDIR=$work PREFIX=/usr/local scripts/package/install.sh
root=$work/usr/local
for name in "${programs[@]}"; do
    needs=$(readelf --dynamic --version-info "$root/bin/$name" | grep -oP '(Shared library: \[|Name: )\K[^] ]+')
    known='lib[cm]\.so\.6|libgcc_s\.so\.1|ld-linux-x86-64\.so\.2|GCC_[34]\..*|GLIBC_2\.([12]?[0-9]|3[0-4])(\..*)?'
    if missing=$(grep -vxE "$known" <<<"$needs"); then
        fail "$name needs what Amazon Linux 2023 may lack: ${missing//$'\n'/ }"
    fi
done
install -m 644 -D -t "$root/lib/systemd/system/renclave-host.service.d" packaging/systemd/examples/nitro.conf
install -m 755 packaging/archive/nitro-acceptance.py "$root/lib/renclave/nitro-acceptance"
install -m 644 packaging/debian/copyright "$root/share/doc/renclave"

rm -rf "${archive%/*}"
mkdir -p "${archive%/*}"
tar --create --directory "$root" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" \
    bin lib share | gzip -n >"$archive"
printf '%s\n' "$archive"
