#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows quorums of several sizes: any members that reach the threshold restore the key, and one member less cannot.
#
#   scripts/test_threshold_configurations.sh
set -euo pipefail

cd "$(dirname "$0")/.."
[[ -x .build/python/bin/pytest ]] || scripts/setup.sh --quiet
exec .build/python/bin/python -m pytest -v \
    Tests/System/quorum/test_life_cycle.py::test_any_members_who_reach_the_threshold_restore_the_key
