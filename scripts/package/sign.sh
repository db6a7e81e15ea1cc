#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Signs the checksums of a release with an SSH key, and writes SHA256SUMS.sig beside them. "make release KEY=FILE" runs
# this. docs/start/install.md shows how to verify the signature.
#
#   scripts/package/sign.sh KEY FOLDER
#
# KEY is a private key, or the public key of one that ssh-agent or a hardware token holds.
set -euo pipefail

if [[ $# -ne 2 ]]; then
    printf 'usage: scripts/package/sign.sh KEY FOLDER\n' >&2
    exit 2
fi
if ! (cd "$2" && sha256sum --quiet --check SHA256SUMS); then
    printf 'sign: the files in %s do not match their checksums. Nothing was signed.\n' "$2" >&2
    exit 1
fi
if ! signature=$(ssh-keygen -q -Y sign -n renclave-release -f "$1" <"$2/SHA256SUMS"); then
    printf 'sign: %s cannot sign. To create a key, run: ssh-keygen -t ed25519 -f FILE\n' "$1" >&2
    exit 1
fi
printf '%s\n' "$signature" >"$2/SHA256SUMS.sig"
