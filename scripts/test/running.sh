#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Starts enclave and gateway with scripts/run.sh, as "make run" does, tests the API, and stops them.
set -uo pipefail

# shellcheck source=scripts/lib/instances.sh
. "$(dirname "$0")/../lib/instances.sh"
prepare
forget_settings
with_audit_logs=yes use 1
# Like a terminal's job: a process group of its own, which does not ignore Ctrl-C.
setsid env --default-signal=INT "$root/scripts/run.sh" "$bin_dir" >"$place/gateway.log" 2>&1 &
running[1 gateway]=$!
BASE_URL=$base "$root/docker/scripts/test-api.sh" || failed=1
ENCLAVE_SOCKET=$folder/other.sock "$root/scripts/run.sh" "$bin_dir" >"$folder/output" 2>&1
equal "with a busy port, both processes end with the gateway's exit code" 69 $?
kill -INT -- "-${running[1 gateway]}"
wait "${running[1 gateway]}"
equal "Ctrl-C ends it with exit code 0" 0 $?
unset 'running[1 gateway]'
equal "Ctrl-C stops the gateway before the enclave" 0 "$(grep -c 'was lost' "$place/gateway.log")"
finish
