#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs a container's command, passes signals on to it, and ends with its exit code. A process that is killed cannot log
# why, so this script logs the cause and the cure.
#
#   supervise.sh COMMAND [ARGUMENT…]
set -uo pipefail

# A URL can contain a secret, and other users can see this script's arguments while it runs, but not its environment.
if [[ $* == *://* ]]; then
    SUPERVISED_COMMAND=${*@Q} exec "$BASH" "$0"
elif (($# == 0)); then
    eval "set -- ${SUPERVISED_COMMAND:-}"
    unset SUPERVISED_COMMAND
fi

say() { printf 'supervise: %s\n' "$*" >&2; }

# The files of cgroup v2, then those of v1.
has_run_out_of_memory() { grep -qs '^oom_kill [1-9]' /sys/fs/cgroup/{memory.events,memory/memory.oom_control}; }

# explain <exit code>
explain() {
    if (($1 == 137)) && has_run_out_of_memory; then
        say "The kernel killed a process, because the container ran out of memory." \
            "Raise mem_limit and memswap_limit in the compose file, or --memory and --memory-swap of docker run."
    elif (($1 == 137)); then
        say "A process was killed with SIGKILL from outside the container. Check the host's log to see what sent it."
    elif (($1 == 126 || $1 == 127)); then
        say "A program or a library is missing; the line above names it." \
            "Check the container's command, and build the image again with \"make docker-build\"."
    fi
}

# pass_on <signal>
pass_on() {
    was_interrupted=true
    [[ -n $child ]] || exit 0
    kill "-$1" "$child" 2>/dev/null
}

child=''
trap 'pass_on TERM' TERM INT
trap 'pass_on HUP' HUP
"$@" </dev/null &
child=$!
was_interrupted=true
while $was_interrupted; do
    was_interrupted=false
    wait "$child"
    code=$?
done
explain "$code"
exit "$code"
