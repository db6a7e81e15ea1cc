#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Adds the container image to the files of a release, and to their checksums. "make release-image" runs this. It needs
# a container engine, but no compiler: the executables and measurements are those of the release's packages.
#
#   scripts/package/release-image.sh FOLDER
#
#   RENCLAVE_SIGNING_KEY   an SSH key that signs the new checksums; see sign.sh
set -euo pipefail
umask 022
export LC_ALL=C

fail() {
    printf 'release-image: %s\n' "$*" >&2
    exit 1
}

files=$(readlink -f "${1:?usage: scripts/package/release-image.sh FOLDER}")
cd "$(dirname "$0")/../.."
# shellcheck source=docker/scripts/engine.sh
. docker/scripts/engine.sh
version=$(sed -n 's/.*static let product = "\(.*\)"/\1/p' Sources/Protocol/Version.swift)
name=renclave-$version-image-amd64.tar.gz
bill=$files/renclave-$version.spdx.json

[[ -f $bill ]] || fail "$files has no release $version; run \"make release\", or check out that release's tag"
(cd "$files" && sha256sum --quiet --check SHA256SUMS) || fail "the files in $files do not match their checksums"
find_engine
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for package in renclave renclave-server; do
    dpkg-deb --extract "$files/${package}_${version}_amd64.deb" "$work"
done
jq '{version: 2, pins: [.packages[] | select(.downloadLocation | startswith("git+"))
    | (.downloadLocation | capture("^git[+](?<location>.*)@(?<revision>.*)$")) as $source
    | {identity: .name, kind: "remoteSourceControl", location: $source.location,
       state: {revision: $source.revision, version: .versionInfo}}]}' "$bill" >"$work/Package.resolved"
RENCLAVE_RELEASE_BILL=$bill RENCLAVE_POLICY=$files/renclave.policy.json \
    docker/scripts/build-image.sh --prebuilt "$work/usr/bin" --resolved "$work/Package.resolved"
"$engine" run --rm --pull never --network none --no-healthcheck "$image" \
    cat /app/share/renclave/renclave-server.policy.json | cmp - "$files/renclave-server.policy.json" ||
    fail "the image's enclave does not have the release's measurements"

"$engine" save "$image" renclave-v2:latest "renclave-v2:$version" | gzip --no-name >"$work/$name"
sums=$(grep -vF "  $name" "$files/SHA256SUMS" && cd "$work" && sha256sum "$name")
rm -f "$files/SHA256SUMS.sig"
mv "$work/$name" "$files"
sort -k 2 <<<"$sums" >"$files/SHA256SUMS"
printf 'Added %s to %s.\n' "$name" "$files"
if [[ -n ${RENCLAVE_SIGNING_KEY:-} ]]; then
    scripts/package/sign.sh "$RENCLAVE_SIGNING_KEY" "$files"
else
    printf 'The checksums are not signed. To sign them: scripts/package/sign.sh KEY %s\n' "$files"
fi
