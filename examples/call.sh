#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Makes a call as a caller, with curl and OpenSSL: call.sh /sign request.json
# RENCLAVE_CALLER is the file NAME.pem, and RENCLAVE_QUORUM_KEY the fingerprint of the quorum key.
set -euo pipefail

bytes() { tr -d '\n' | tr a-f A-F | basenc -d --base16; }
little_endian() { printf '%0*x\n' $((2 * $1)) "$2" | fold -w 2 | tac | bytes; }

target="POST $1" time=$(date +%s%3N)
# OpenSSL writes r and s in DER. The header has them as 32 bytes each.
signature=$({
    printf 'renclave/call/v1\0'
    bytes <<<"$RENCLAVE_QUORUM_KEY"
    little_endian 2 ${#target}
    printf %s "$target"
    little_endian 8 "$time"
    openssl dgst -sha256 -binary "$2"
} | openssl dgst -sha256 -sign "$RENCLAVE_CALLER" | openssl asn1parse -inform DER |
    awk -F : '/INTEGER/ { printf "%64s", $NF }' | tr ' ' 0 | bytes | basenc --base64url -w 0 | tr -d =)

curl -sS --fail-with-body "${RENCLAVE_URL:-http://localhost:3000}$1" --json "@$2" \
    -H "Authorization: Renclave caller=$(basename "$RENCLAVE_CALLER" .pem),time=$time,signature=$signature"
