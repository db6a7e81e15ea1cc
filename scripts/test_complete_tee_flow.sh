#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows the life of a quorum key: three members create it, it derives a wallet's phrase, the enclave is replaced, and
# two members restore the key and with it the same phrase.
#
#   scripts/test_complete_tee_flow.sh
#   BASE_URL=http://localhost:3000 scripts/test_complete_tee_flow.sh    with a fresh instance, and without a restart
set -euo pipefail

cd "$(dirname "$0")/.."
[[ -x .build/python/bin/pytest ]] || scripts/setup.sh --quiet
exec .build/python/bin/python -m pytest -v \
    Tests/System/quorum/test_life_cycle.py::test_members_restore_the_key_in_a_new_enclave
