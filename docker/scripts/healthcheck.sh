#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# The image's health check: whether the gateway in this container is alive (GET /livez), because a restart can fix that.
# Load balancers check whether it is ready: GET /readyz.
set -uo pipefail

port=${HOST_PORT:-3000}
port=${port%%,*}
port=${port//[[:space:]]/}
address=${HOST_ADDRESS:-127.0.0.1}
case $address in
    0.0.0.0 | localhost) address=127.0.0.1 ;;
    ::) address='[::1]' ;;
    *:*) address="[$address]" ;;
esac
# "renclave server init" has turned on TLS, which the shell cannot speak. An accepted connection must do.
if [[ -e ${SERVER_SETTINGS:-} ]]; then
    : <>"/dev/tcp/${address//[\[\]]/}/$port"
    exit
fi
exec "$(dirname "$0")/ask.sh" GET "http://$address:$port/livez" >/dev/null
