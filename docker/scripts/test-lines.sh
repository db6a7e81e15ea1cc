#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs the container commands in docs/operating/containers.md: every block between <!-- docker --> and <!-- /docker -->,
# exactly as written, until a command fails. There are two differences: "docker" may be podman, and curl waits for a
# container that has just started. The name renclave-v2 and port 3000 must be free.
#
#   docker/scripts/test-lines.sh
set -uo pipefail

# shellcheck source=docker/scripts/containers.sh
. "$(dirname "$0")/containers.sh"

docker() {
    [[ $1 != run ]] || set -- run "${without_health[@]}" "${@:2}"
    command "$engine" "$@"
}
curl() { command curl -sS --fail --noproxy '*' --retry 20 --retry-delay 1 --retry-all-errors "$@"; }

require_new renclave-v2
started+=(renclave-v2)
sed -n '/^<!-- docker -->$/,/^<!-- \/docker -->$/{/^<!--\|^```/!p}' docs/operating/containers.md >"$folder/lines"
trap 'printf "FAIL docs/operating/containers.md: %s\n" "$(sed -n "${LINENO}p" "$folder/lines")"; exit 1' ERR
# shellcheck disable=SC1091 # the commands of the document
. "$folder/lines" </dev/null
[[ -s $folder/lines ]]
