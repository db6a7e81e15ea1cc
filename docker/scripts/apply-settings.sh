#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs a gateway with the settings that "renclave server" has written to SERVER_SETTINGS. They override the container's.
# start-gateway.sh sets RESTART_REQUEST.
#
#   apply-settings.sh COMMAND [ARGUMENT…]
set -euo pipefail

# The tool waits for this. It comes before the settings are read, so that no later request is lost.
rm -f "$RESTART_REQUEST"
if [[ -e $SERVER_SETTINGS ]]; then
    while IFS= read -r line; do
        [[ ! $line =~ ^[A-Z_]+= ]] || export "${line?}"
    done <"$SERVER_SETTINGS"
fi
exec "$@"
