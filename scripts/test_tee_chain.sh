#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows a key that outlives its enclaves: each instance gets it from another one, first by `renclave forward`, then by
# itself from the gateways in PEERS.
#
#   scripts/test_tee_chain.sh
set -euo pipefail

cd "$(dirname "$0")/.."
[[ -x .build/python/bin/pytest ]] || scripts/setup.sh --quiet
exec .build/python/bin/python -m pytest -v \
    Tests/System/quorum/test_life_cycle.py::test_the_key_outlives_its_enclaves
