#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Writes the files of a release into .build/release-files, from the output of "make build" and "make image".
# "make release" runs this. See docs/internals/releasing.md.
#
#   RENCLAVE_BIN_DIR    executables to pack instead, in the packages and in the archive; then nothing is built
#   SOURCE_DATE_EPOCH   the date of all files, by default the last commit's
#   RENCLAVE_SIGNING_KEY   an SSH key that signs the checksums; see sign.sh
set -euo pipefail
umask 022
export LC_ALL=C

cd "$(dirname "$0")/../.."
files=.build/release-files
key=${RENCLAVE_SIGNING_KEY:-}
tools=$PWD/.build/release-tools/bin
executables=${RENCLAVE_BIN_DIR:-.build/release}
version=$(sed -n 's/.*static let product = "\(.*\)"/\1/p' Sources/Protocol/Version.swift)
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || stat -c %Y CHANGELOG.md)}
export SOURCE_DATE_EPOCH RENCLAVE_POLICY=.build/image/renclave.policy.json

fail() {
    printf 'release: %s\n' "$*" >&2
    exit 1
}

check_inputs() {
    local name hash root
    root=$(pwd -P)
    scripts/package/versions.sh --check
    [[ -z $key || -r $key ]] || fail "the key $key cannot be read; name an SSH key in KEY"
    [[ ! -e .build/image/kernel.substitute ]] || fail "$(<.build/image/kernel.substitute)"
    grep -qxF "version = \"$version\"" clients/python/pyproject.toml ||
        fail "clients/python/pyproject.toml does not have the version $version"
    [[ $(jq -r .version clients/typescript/package.json) == "$version" ]] ||
        fail "clients/typescript/package.json does not have the version $version"
    for name in renclave{,-host,-enclave,-enclave-dev,-enclave-server} genesis_key_generator; do
        [[ $("$executables/$name" --version) == "$version" ]] ||
            fail "$executables/$name does not have the version $version; run \"make release\""
        ! grep -qaF -e "$root/.build/" -e "$root/Sources/" "$executables/$name" ||
            fail "$name contains the path $root, so a build in another folder would differ"
    done
    hash=$(sha256sum <"$executables/renclave-enclave")
    grep -qsF "${hash%% *}" "$RENCLAVE_POLICY" || fail 'the image for Nitro has another enclave; run "make image"'
    [[ -z $(git status --porcelain 2>/dev/null) ]] ||
        printf 'release: some changes are not committed, so others cannot reproduce these files\n' >&2
}

build_wheel() {
    (cd clients/python &&
        "$tools/python" -B -c 'import sys, flit_core.buildapi as flit; flit.build_wheel(sys.argv[1])' "$made")
}

pack_typescript_client() {
    cp -r clients/typescript "$made/source"
    rm -rf "$made"/source/{dist,node_modules}
    (cd "$made/source" && npm pack --offline --no-update-notifier --silent --pack-destination "$made" >/dev/null)
    rm -r "$made/source"
}

# A release has no sources to build the image from. release-image.sh adds the image.
copy_container_files() {
    cp docker/member/renclave "$made/renclave-member"
    cp docker/member/renclave.ps1 "$made/renclave-member.ps1"
    cp docker/server/renclave "$made/renclave-compose"
    sed '/# Only this service builds/,/target: runtime/d' docker/server/docker-compose.yml >"$made/docker-compose.yml"
}

# The measurements are the ones that the package gives to members' tools.
copy_measurements() {
    cp .build/image/renclave.eif "$made/renclave-$version.eif"
    dpkg-deb --fsys-tarfile "$made"/renclave_*.deb | tar --extract --directory "$made" --strip-components=4 \
        ./usr/share/renclave/renclave{,-server}.policy.json
}

check_inputs
# The folder gets its name at the end, so that a failure leaves nothing that looks like a release.
made=$PWD/$files.new
rm -rf "$files" "$made"
mkdir -p "$made"
trap 'rm -rf "$made"' EXIT

build_wheel
pack_typescript_client
copy_container_files
scripts/package/build-deb.sh "$made"
copy_measurements
scripts/package/build-archive.sh
cp .build/archive/*.tar.gz "$made"
scripts/package/bill-of-materials.py "$version" "$made" "$made/renclave-$version.spdx.json"
"$tools/pyspdxtools" --infile "$made/renclave-$version.spdx.json" || fail 'the bill of materials is not valid SPDX'
sums=$(cd "$made" && sha256sum -- *)
printf '%s\n' "$sums" >"$made/SHA256SUMS"
[[ -z $key ]] || scripts/package/sign.sh "$key" "$made"
mv "$made" "$files"
printf 'The release %s is in %s:\n%s\n' "$version" "$files" "$sums"
printf 'To add the container image, on a machine with Docker: make release-image\n'
[[ -n $key ]] || printf 'The checksums are not signed. To sign them: scripts/package/sign.sh KEY %s\n' "$files"
