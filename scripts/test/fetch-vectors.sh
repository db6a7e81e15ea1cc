#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Downloads the published test vectors of published-vectors.txt, and checks each file's SHA-256.
#
#   scripts/test/fetch-vectors.sh FOLDER && export RENCLAVE_VECTORS=FOLDER
#
# Other vectors are published only in the text of a specification. The tests that need them converted to JSON say that
# they are skipped. RENCLAVE_VECTORS_URL names a mirror of GitHub's raw files.
set -euo pipefail

folder=${1:?usage: scripts/test/fetch-vectors.sh FOLDER}
server=${RENCLAVE_VECTORS_URL:-https://raw.githubusercontent.com}

has_hash() { sha256sum --status --check <<<"$1  $2" 2>/dev/null; }

# fetch <SHA-256> <URL> <file>
fetch() {
    ! has_hash "$1" "$3" || return 0
    curl --fail --silent --show-error --retry 3 --create-dirs --output "$3.part" "$2"
    if ! has_hash "$1" "$3.part"; then
        rm "$3.part"
        printf '%s does not have the SHA-256 that scripts/test/published-vectors.txt lists.\n' "$2" >&2
        exit 1
    fi
    mv "$3.part" "$3"
}

mkdir -p "$folder"
touch "$folder/unmodified-only"
while read -r first second third; do
    case $first in
        '#') ;;
        @) origin=$server/$second/$third ;;
        *) fetch "$first" "$origin/$second" "$folder/$third" ;;
    esac
done <"$(dirname "$0")/published-vectors.txt"
