#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds the enclaves here and in a new folder with another name and depth, and compares their bytes.
# "make test-reproducible" runs this. After "make release", only the second build takes time.
#
# If they differ or a build fails, the second folder stays, so that you can compare the object files.
set -euo pipefail

cd "$(dirname "$0")/../.."
enclaves=(renclave-enclave renclave-enclave-dev renclave-enclave-server)

scripts/build.sh "${enclaves[@]}"

work=$(mktemp -d)
other=$work/another/copy-of-the-sources
mkdir -p "$other"
cp -r Package.swift Sources Tests Benchmarks scripts "$other"
printf 'Building again in %s\n' "$other"
"$other/scripts/build.sh" "${enclaves[@]}"

different=0
for name in "${enclaves[@]}"; do
    hash=$(sha256sum <".build/release/$name")
    if cmp ".build/release/$name" "$other/.build/release/$name"; then
        printf 'ok   %s is the same in both folders: %s\n' "$name" "${hash%% *}"
    else
        printf 'FAIL %s differs\n' "$name"
        different=1
    fi
done
((different == 0)) || exit 1
rm -rf "$work"
