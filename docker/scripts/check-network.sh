#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Makes a gateway test its network, prints the answer, and reports whether every part ran and succeeded.
#
#   check-network.sh http://HOST:PORT
#
# The gateway tests the targets in its settings NETWORK_…. The default targets are on the internet, so use this script
# only for gateways with other targets.
set -uo pipefail

ask=$(dirname "$0")/ask.sh
"$ask" --wait 20 GET "${1:?usage: check-network.sh http://HOST:PORT}/livez" >/dev/null || exit 1
answer=$("$ask" POST "$1/network/test") || exit 1
printf '%s\n' "$answer"
if [[ $answer != *'"success":true'* || $answer =~ \"(success\":false|skipped\":true) ]]; then
    printf 'the network test found a problem; see the response above\n'
    exit 1
fi
printf 'the network test passed\n'
