#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows how one instance forwards its quorum key to another, without the members. The target proves what it runs, and
# the key never leaves the enclaves unencrypted.
#
#   scripts/test_tee_to_tee_key_sharing.sh
set -euo pipefail

cd "$(dirname "$0")/.."
[[ -x .build/python/bin/pytest ]] || scripts/setup.sh --quiet
exec .build/python/bin/python -m pytest -v \
    Tests/System/quorum/test_life_cycle.py::test_an_instance_forwards_its_key
