#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Checks a running instance against its OpenAPI document: schemathesis generates valid and invalid requests from the
# document and checks the answers. With a fixed seed and few examples it takes about a minute.
#
#   scripts/test/openapi.sh [options of schemathesis run]
#
# The instance listens on loopback. All targets of its network test are on loopback too, and the test does not run. The
# script finds the executables as instances.sh does. `make setup` installs schemathesis.
set -uo pipefail

unset BASE_URL
# shellcheck source=scripts/lib/instances.sh
. "$(dirname "$0")/../lib/instances.sh"

schemathesis=$root/.build/python/bin/schemathesis
if [[ ! -x $schemathesis ]]; then
    printf 'FAIL schemathesis is not installed; run "make setup"\n0 passed, 1 failed\n'
    exit 1
fi

forget_settings() {
    unset PEERS "${!NETWORK_@}"
    export NETWORK_GATEWAY=127.0.0.1 NETWORK_TEST_ADDRESS=127.0.0.1 NETWORK_DNS_SERVERS=127.0.0.1 \
        NETWORK_TEST_HOSTNAME=localhost NETWORK_TEST_URL=http://127.0.0.1:9/
}

begin
ask GET /network/status
expect "the targets of the network test are on loopback" 200 \
    '.gateway_ip == "127.0.0.1" and .dns_servers == ["127.0.0.1"]'
((failed == 0)) || finish

cd "$folder" || exit 1 # schemathesis leaves files behind
if "$schemathesis" --config-file "$root/scripts/test/schemathesis.toml" run "$base/openapi.json" "$@"; then
    pass "schemathesis finds no violation"
else
    fail "schemathesis finds no violation" "none" "see above"
fi
finish
