#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows the life of a quorum key: three members create it, it derives a wallet's phrase, the enclave is replaced, and
# two members restore the key and with it the same phrase.
#
#   scripts/test_complete_tee_flow.sh
#   BASE_URL=http://localhost:3000 scripts/test_complete_tee_flow.sh    with a fresh instance, and without a restart
set -uo pipefail

# shellcheck source=scripts/lib/instances.sh
. "$(dirname "$0")/lib/instances.sh"

begin
create_key 2 3
ask GET /enclave/info
expect "the enclave holds the key" 200 '.state == "ApplicationReady" and (.key_check | length) == 16'
first=$(phrase)
same "the same request derives the same phrase" "$first" "$(phrase)"
if starts_processes; then
    restart
    ask POST /generate-seed "${json[@]}" -d '{"seed_type":"wallet","seed_data":"1"}'
    refuse "a new enclave has no key" 409 wrong_state
    rm "$folder/key/keys/member1.secret"
    run "two of the members restore the key" restore_key
    same "it derives the same phrase" "$first" "$(phrase)"
fi
finish
