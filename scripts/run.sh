#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs the development enclave and the gateway together until Ctrl-C or SIGTERM, or until one of them ends.
#
#   scripts/run.sh [--machine] [folder of the executables, by default .build/release]
#
# Both processes get the environment unchanged (HOST_PORT, ENCLAVE_SOCKET and so on). With --machine, the enclave runs
# alone in a virtual machine, which gets none of it.
#
# Without AUDIT_FILE and CONFIG_FILE, the audit log is in .build/trial, beside the key of "make trial-key". An empty
# AUDIT_FILE means no log.
set -uo pipefail

cd "$(dirname "$0")/.." || exit 1
machine=''
if [[ ${1:-} == --machine ]]; then
    shift
    machine=$(mktemp -d) || exit 1
    trap 'rm -rf "$machine"' EXIT
fi
bin_dir=${1:-.build/release}
ready_seconds=20

port=${HOST_PORT:-3000}
port=${port%%,*}
port=${port//[[:space:]]/}
address=${HOST_ADDRESS:-127.0.0.1}
case $address in
    127.* | localhost | 0.0.0.0) name=localhost address=127.0.0.1 ;;
    ::1 | ::) name='[::1]' address=::1 ;;
    *:*) name="[$address]" ;;
    *) name=$address ;;
esac
url=http://$name:$port

# prefix <name> <colour>: puts the name before each line. It must survive Ctrl-C, which the terminal sends to all
# processes, or the last log lines would be lost.
prefix() {
    trap '' INT TERM HUP
    [[ ! -t 1 || -n ${NO_COLOR:-} ]] || exec sed -u $'s/^/\e['"$2m$1 | "$'\e[0m/'
    exec sed -u "s/^/$1 | /"
}

# An instance that waits for its quorum key may not be ready for a long time, so check only that the gateway is alive.
probe=/readyz
[[ -z ${READY_STATE:-}${EXPECTED_QUORUM_KEY:-} ]] || probe=/livez

answers() (
    exec 3<>"/dev/tcp/$address/$port" || exit 1
    printf 'GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$probe" "$name" >&3
    read -r -t 2 _ status _ <&3 && [[ $status == 200 ]]
) 2>/dev/null

# stop <process>: ends it, if it has not ended already, and sets $code to its exit code.
stop() {
    kill -TERM "$1"
    # If the process is still there, a second signal interrupted the wait.
    while wait "$1"; code=$? && kill -0 "$1"; do kill -KILL "$1"; done
} 2>/dev/null

for executable in renclave-enclave-dev renclave-host; do
    if [[ ! -x $bin_dir/$executable ]]; then
        printf '%s is not built; run "make build" first\n' "$bin_dir/$executable" >&2
        exit 1
    fi
done

if (exec 4<>"/dev/tcp/$address/$port") 2>/dev/null; then
    printf 'Port %s is in use. Stop the program using it, or set HOST_PORT to another port.\n' "$port" >&2
    exit 69
fi

enclave_command=("$bin_dir/renclave-enclave-dev")
if [[ -n $machine ]]; then
    enclave_command=(scripts/machine/machine.py "$bin_dir/renclave-enclave-dev" "$machine")
    export ENCLAVE_SOCKET=vsock:$machine/guest:5000
    ready_seconds=300
fi

if [[ ! -v AUDIT_FILE && -z ${CONFIG_FILE:-} ]]; then
    logs=$PWD/.build/trial/log-$port
    # A log is verified with one quorum file, so that of a trial key must not begin with the entries of another key.
    if [[ -s $logs/audit.jsonl && ! -e .build/trial/trial.quorum ]]; then
        mv --backup=numbered --no-target-directory "$logs" "$logs.earlier" || exit 1
    fi
    mkdir -p "$logs" || exit 1
    export AUDIT_FILE=$logs/audit.jsonl
fi
[[ -n ${AUDIT_FILE:-} ]] || unset AUDIT_FILE

# "make trial-key" runs in another terminal, and takes what the budgets have spent from this log.
last_log=$(dirname "$0")/../.build/last-audit-log
if [[ -n ${AUDIT_FILE:-} ]]; then
    ln -sfn "$(realpath -m "$AUDIT_FILE")" "$last_log"
else
    rm -f "$last_log"
fi 2>/dev/null

exec 3> >(prefix enclave 35)
enclave_prefix=$!
exec 4> >(prefix gateway 36)
gateway_prefix=$!
# The terminal's signals must not reach the enclave, which is stopped after the gateway, or if this script dies.
setsid setpriv --pdeathsig TERM "${enclave_command[@]}" </dev/null >&3 2>&1 3>&- 4>&- &
enclave=$!
"$bin_dir/renclave-host" </dev/null >&4 2>&1 3>&- 4>&- &
gateway=$!
stopping=false
trap 'stopping=true' INT TERM HUP

runs() { kill -0 "$1" 2>/dev/null; }

while ! $stopping && runs "$enclave" && runs "$gateway" && ((SECONDS < ready_seconds)); do
    if answers; then
        printf '\n%s\n' "renclave is running at $url (Ctrl-C stops both processes). Try:"
        printf '  %s\n\n' "curl -X POST $url/generate-seed -H 'Content-Type: application/json' -d '{\"strength\":256}'"
        printf '%s\n' 'The seed API: docs/api.md#post-generate-seed' \
            'From genesis to three instances: docs/start/genesis.md' ''
        # "wait -n" would miss a signal, or the end of a process, that came just before it.
        while ! $stopping && runs "$enclave" && runs "$gateway"; do sleep 0.2; done
        break
    fi
    sleep 0.1
done

if $stopping; then
    reason=signal
elif ! runs "$enclave"; then
    reason=enclave
elif ! runs "$gateway"; then
    reason=gateway
else
    reason=silence
fi
stop "$gateway"
gateway_code=$code
stop "$enclave"
enclave_code=$code
exec 3>&- 4>&-
wait "$enclave_prefix" "$gateway_prefix"

result=0 sentence=''
case $reason in
    signal)
        for code in "$gateway_code" "$enclave_code"; do
            # 129, 130 and 143: ended by the stop signal itself.
            [[ $code =~ ^(0|129|130|143)$ ]] || result=$code
        done
        ((result == 0)) || sentence="A process exited with code $result after the stop signal."
        ;;
    enclave) result=$enclave_code sentence="The enclave exited with code $result; the gateway was stopped." ;;
    gateway) result=$gateway_code sentence="The gateway exited with code $result; the enclave was stopped." ;;
    silence)
        result=1
        sentence="Timed out after $ready_seconds s waiting for $url$probe to return 200; both processes were stopped."
        ;;
esac
[[ -z $sentence ]] || printf '%s\n' "$sentence" >&2
exit "$result"
