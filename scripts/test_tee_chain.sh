#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows a key that outlives its enclaves: each instance gets it from another one, first by `renclave forward`, then by
# itself from the gateways in PEERS.
#
#   scripts/test_tee_chain.sh
set -uo pipefail

unset BASE_URL # three instances are needed
# shellcheck source=scripts/lib/instances.sh
. "$(dirname "$0")/lib/instances.sh"

begin 3
create_key 2 3
first=$(phrase)
run "the first instance forwards the key to the second" renclave forward --from "$(url_of 1)" --to "$(url_of 2)"
restart 1 # its key is gone
run "the second one forwards it to the third" renclave forward --from "$(url_of 2)" --to "$(url_of 3)"

PEERS=$(url_of 2),$(url_of 3)
EXPECTED_QUORUM_KEY=$(curl -s --noproxy '*' "$(url_of 3)/enclave/info" | jq -r .quorum_key_fingerprint)
export PEERS EXPECTED_QUORUM_KEY
use 1
stop gateway
start gateway
wait_for_state ApplicationReady
pass "the first instance gets the key back by itself"
same "it derives the same phrase" "$first" "$(phrase)"
run "all three hold the expected key" renclave status "$(url_of 1)" "$(url_of 2)" "$(url_of 3)"
finish
