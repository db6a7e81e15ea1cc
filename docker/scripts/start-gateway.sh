#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs the gateway of docker-compose.yml, with tokens and an audit log if FOLDER has a file of tokens.
#
#   start-gateway.sh FOLDER [the URL of a first request for the log, in place of the one for a phrase]
#
# A first installation gets a token. Its sign is a file beside the socket, which only a new volume takes from the image.
# With SERVER_SETTINGS, the gateway follows the commands of "renclave server"; see ../server/renclave.
set -euo pipefail

umask 077
if [[ ! -e $1/tokens && -e ${ENCLAVE_SOCKET%/*}/new-installation ]]; then
    renclave token create first --role operator --file "$1/tokens" >"$1/token"
fi
[[ ! -e $1/tokens ]] || export API_TOKENS_FILE=${API_TOKENS_FILE:-$1/tokens} AUDIT_FILE=${AUDIT_FILE:-$1/account.jsonl}

# The token itself stays out of the log. By default, a container's host name is its ID.
if [[ -s $1/token && ! -e ${SERVER_SETTINGS:-} ]]; then
    phrase="http://localhost:3000/generate-seed --json '{\"strength\":256}'"
    cat >&2 <<END
This gateway requires a token. To try it, paste these lines into another terminal:
  export RENCLAVE_TOKEN=\$(docker exec $HOSTNAME cat /etc/renclave/token)
  echo "oauth2-bearer=\$RENCLAVE_TOKEN" | curl --config - ${2:-$phrase}
END
fi
scripts=$(dirname "$0")
[[ -n ${SERVER_SETTINGS:-} ]] || exec "$scripts/rotate-log.sh" renclave-host
RESTART_REQUEST=$1/restart-now exec "$scripts/rotate-log.sh" "$scripts/apply-settings.sh" renclave-host
