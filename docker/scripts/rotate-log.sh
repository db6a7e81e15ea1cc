#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs a gateway, and begins a new file of its audit log each month, as packaging/systemd/rotate-log does on a server.
# It also warns when the log's volume is nearly full. Nothing is ever deleted, and only AUDIT_FILE itself is renamed.
#
#   rotate-log.sh COMMAND [ARGUMENT…]
#
# RENCLAVE_ROTATE_LOG      monthly (the default) or never
# RENCLAVE_ROTATE_SPREAD   a rotation waits for a random time of up to this many seconds, 14400 by default, so that the
#                          gateways of a fleet don't restart together
#
# RESTART_REQUEST          a file whose presence restarts the gateway; COMMAND must remove it
#
# To rotate within a few seconds, create the file "rotate-now" in the folder of AUDIT_FILE.
set -uo pipefail

[[ -n ${AUDIT_FILE:-} ]] || exec "$@"

schedule=${RENCLAVE_ROTATE_LOG:-monthly} spread=${RENCLAVE_ROTATE_SPREAD:-14400}
folder=$(dirname "$AUDIT_FILE")
poll_seconds=3 warning_seconds=3600

say() { printf 'rotate-log: %s\n' "$*" >&2; }

refuse() {
    say "$@"
    exit 2
}

# A new file can begin with older entries, so a rotated file of this month settles the question.
is_from_earlier_month() {
    local month start began
    [[ $schedule == monthly && -s $AUDIT_FILE ]] || return 1
    TZ=UTC printf -v month '%(%Y%m)T' -1
    ! compgen -G "$AUDIT_FILE.$month??T??????Z" >/dev/null || return 1
    read -r -n 160 start <"$AUDIT_FILE"
    [[ $start =~ \"time_ms\":([1-9][0-9]{0,14})[,}] ]] || return 1
    TZ=UTC printf -v began '%(%Y%m)T' $((BASH_REMATCH[1] / 1000))
    ((began < month))
}

# The gateway writes to the renamed file until it restarts, so no entry is lost.
rotate() {
    local name
    TZ=UTC printf -v name '%s.%(%Y%m%dT%H%M%SZ)T' "$AUDIT_FILE" -1
    [[ -s $AUDIT_FILE ]] || return 0
    if [[ ! -e $name ]] && mv --no-target-directory "$AUDIT_FILE" "$name"; then
        say "Rotated the audit log to $name. Restarting the gateway to start a new file."
        kill -USR1 $$
    else
        say "Could not rename the audit log to $name. The gateway will keep writing to $AUDIT_FILE."
        return 1
    fi
}

warn_if_nearly_full() {
    local free size
    read -r free size < <(stat --file-system --format '%a %b' "$folder")
    ((${free:-0} * 10 < ${size:-0})) || return 0
    say "WARNING: The audit log's volume is $((100 - free * 100 / size))% full, and a full volume stops signing." \
        "Enlarge it, or archive rotated files: see \"The audit log\" in docs/operating/containers.md."
}

watch_log() {
    local pause due_at='' warn_at=0
    exec {pause}<> <(:) # nothing is ever written to it, so "read" sleeps without starting a process
    while read -rt "$poll_seconds" -u "$pause" _ || kill -0 $$ 2>/dev/null; do
        if ((SECONDS >= warn_at)); then
            warn_if_nearly_full
            warn_at=$((SECONDS + warning_seconds))
        fi
        [[ ! -e ${RESTART_REQUEST:-} ]] || kill -USR1 $$
        if [[ -e $folder/rotate-now ]] && rm "$folder/rotate-now"; then
            rotate
        elif ! is_from_earlier_month; then
            due_at=''
        elif [[ -z $due_at ]]; then
            due_at=$((SECONDS + SRANDOM % (spread + 1)))
        elif ((SECONDS >= due_at)); then
            rotate || due_at=$((SECONDS + warning_seconds))
        fi
    done
}

# pass_on <signal>
pass_on() {
    was_interrupted=true
    [[ -z $gateway ]] || kill "-$1" "$gateway" 2>/dev/null
}

# Sets $code to the gateway's exit code. The gateway must not outlive this script, because it locks the log.
run_gateway() {
    setpriv --pdeathsig KILL -- "$@" </dev/null &
    gateway=$!
    ! $is_stopping || pass_on TERM
    was_interrupted=true
    while $was_interrupted; do
        was_interrupted=false
        wait "$gateway"
        code=$?
    done
    gateway=''
}

[[ $schedule == monthly || $schedule == never ]] ||
    refuse "RENCLAVE_ROTATE_LOG is \"$schedule\"; allowed: monthly, never"
[[ $spread =~ ^(0|[1-9][0-9]{0,5})$ ]] || refuse "RENCLAVE_ROTATE_SPREAD must be a number of seconds below 1000000"

gateway='' code=0 is_stopping=false has_rotated=false
# A second SIGTERM would cut a draining gateway short, so a stop and a rotation together send only one.
trap '$has_rotated && ! $is_stopping || pass_on TERM; is_stopping=true was_interrupted=true' TERM INT
trap '$is_stopping || $has_rotated || pass_on TERM; has_rotated=true was_interrupted=true' USR1
trap 'pass_on HUP' HUP
watch_log &
watcher=$!
run_gateway "$@"
while $has_rotated && ! $is_stopping; do
    has_rotated=false
    run_gateway "$@"
done
kill -KILL "$watcher" 2>/dev/null
wait "$watcher" 2>/dev/null
exit "$code"
