#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Prints renclave-server.policy.json, by which members' tools recognise the server's enclave of a release.
#
#   scripts/package/server-policy.sh FOLDER    FOLDER has the executables
set -euo pipefail

enclave=${1:?usage: scripts/package/server-policy.sh FOLDER}/renclave-enclave-server
registers=$(env -i "$enclave" --measurements | sed -n 's/^\(\w*\) PCR\([012]\)$/"pcr\2":"\1"/p' | paste -sd ,)
hash=$(sha256sum <"$enclave")
printf '{"measurements":[{%s}],"application_hash":"%s"}\n' "$registers" "${hash%% *}"
