#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows how one instance forwards its quorum key to another, without the members. The target proves what it runs, and
# the key never leaves the enclaves unencrypted.
#
#   scripts/test_tee_to_tee_key_sharing.sh
set -uo pipefail

unset BASE_URL # two instances are needed
# shellcheck source=scripts/lib/instances.sh
. "$(dirname "$0")/lib/instances.sh"

begin 2
create_key 2 3
first=$(phrase)
run "the first instance forwards the key to the second" renclave forward --from "$(url_of 1)" --to "$(url_of 2)"
sed 's/^/     /' "$folder/output"
use 2
same "the second instance derives the same phrase" "$first" "$(phrase)"
finish
