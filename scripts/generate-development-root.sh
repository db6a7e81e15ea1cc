#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Creates a new root for development attestation, and writes it to
# Sources/Levels/DevelopmentAttestation/DevelopmentRoot.swift.
#
# Each run creates a different key. Instances with different roots do not trust each other, and the tests contain the
# digests of the current root. Needs openssl 3.
set -euo pipefail

cd "$(dirname "$0")/.."
key=$(mktemp)
trap 'rm "$key"' EXIT

# digits: hexadecimal, 48 bytes per line, for a Swift literal without line feeds.
digits() { od -An -v -tx1 -w48 | sed 's/ //g; s/^/        /; $!s/$/\\/'; }

certificate=$(openssl req -x509 -config <(printf '[req]\ndistinguished_name = none\n[none]\n') \
    -newkey ec -pkeyopt ec_paramgen_curve:secp384r1 -nodes -keyout "$key" -sha384 -days 10957 \
    -subj '/CN=renclave INSECURE development root - its key is public/O=renclave' \
    -addext 'basicConstraints = critical, CA:TRUE' -addext 'keyUsage = critical, keyCertSign, cRLSign' \
    -addext 'subjectKeyIdentifier = hash' -outform DER | digits)
# RFC 5915, section 3: the scalar follows 8 bytes of headers and version.
scalar=$(openssl ec -in "$key" -outform DER 2>/dev/null | tail -c +9 | head -c 48 | digits)

certificate=$certificate scalar=$scalar perl -0 -i -pe '
    s/(let certificate:.*?"""\n).*?(\n +""")/$1$ENV{certificate}$2/s;
    s/(let privateKeyScalar:.*?"""\n).*?(\n +""")/$1$ENV{scalar}$2/s;
' Sources/Levels/DevelopmentAttestation/DevelopmentRoot.swift
