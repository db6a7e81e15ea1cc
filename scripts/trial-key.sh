#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Gives the instance of `make run` a quorum key for trying wallets. All three members are on this machine, and have no
# passphrases. After a restart of the same build, it loads the same key again, with its rules and the grant for their
# budgets. What those have spent comes from the audit log in AUDIT_FILE, or else from that of the last `make run`.
#
#   scripts/trial-key.sh TOOL FOLDER
set -euo pipefail

tool=$(realpath "$1")
log=$(realpath -m "${AUDIT_FILE:-$2/../last-audit-log}")
mkdir -p "$2"
cd "$2"
export XDG_DATA_HOME=$PWD/keys XDG_STATE_HOME=$PWD/state

# Shows the tool's remarks only if it fails.
run() {
    "$tool" "$@" </dev/null 2>remarks && return
    cat remarks >&2
    printf 'To start with a new key, remove %s, and restart make run\n' "$PWD" >&2
    exit 1
}

if [[ ! -f trial.quorum ]]; then
    for name in alice bob carol; do run join trial --name "$name" --no-passphrase >/dev/null; done
    words=$(run ceremony start trial --need 2 --trial --json alice.pub bob.pub carol.pub | grep -oP '"words":"\K[^"]+')
    for name in alice bob; do run approve trial.quorum --as "$name" --words "$words" >/dev/null; done
fi
# A trial has one instance, and this is its restart.
grant=(--machines-gone)
[[ ! -s $log ]] || grant+=(--spent "$log")
for name in alice bob; do run unlock trial.quorum --as "$name" "${grant[@]}" >/dev/null; done
grep -i 'grant' remarks | tail -n 2 || true
printf 'The trial key is loaded. To act as its members in this terminal, run:\n'
printf '  export PATH=%q:$PATH RENCLAVE_QUORUM=%q XDG_DATA_HOME=%q XDG_STATE_HOME=%q' \
    "$(dirname "$tool")" "$PWD/trial.quorum" "$XDG_DATA_HOME" "$XDG_STATE_HOME"
[[ ! -e $log ]] || printf ' TRIAL_LOG=%q' "$log"
printf '\n'
