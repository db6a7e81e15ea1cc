#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs one instance (enclave and gateway) until it gets a stop signal or the enclave ends. If the gateway ends, it is
# restarted, and the enclave keeps its key. This is the image's command, and also works outside a container.
#
#   /app/scripts/start-services.sh
#
# RENCLAVE_ENCLAVE  which enclave to run: dev (the default) or production
# RENCLAVE_BIN      the folder of the executables; by default this script's folder, then ../bin
# HOST_PORT         by default 3000,8080
#
# Both processes get all other settings unchanged. As root, each process runs as its own user, and this script sets
# ENCLAVE_SOCKET_GROUP, ENCLAVE_ALLOWED_UIDS and ENCLAVE_UID to match. With NET_ADMIN and /dev/net/tun it also creates
# the TAP device, and removes it at the end unless it existed before. As another user, both processes run as that user.
# Neither process keeps any capability. With AUDIT_FILE, rotate-log.sh from this folder rotates the audit log.
set -uo pipefail

here=$(cd "$(dirname "$0")" && pwd) || exit 1
enclave_uid=10001 gateway_uid=10002 group=10000 # as in the image
socket_directory=/run/renclave
cap_setpcap=8 cap_net_admin=12 # of linux/capability.h

say() { printf 'start-services: %s\n' "$*" >&2; }

refuse() {
    local code=$1
    shift
    say "$@"
    exit "$code"
}

# --- executables, capabilities and users ----------------------------------------------------------------------------

choose_enclave() {
    local choice=${RENCLAVE_ENCLAVE:-dev}
    case ${choice%%[$'\r\n']*} in # a value from a file may end with a line end
        dev)
            enclave_name=renclave-enclave-dev
            say "DEVELOPMENT instance (RENCLAVE_ENCLAVE=dev): anyone can forge its attestation, and anyone who can" \
                "reach its port can use it. Don't use it for keys that control real money."
            ;;
        production)
            enclave_name=renclave-enclave
            say "production enclave (RENCLAVE_ENCLAVE=production)"
            ;;
        *) refuse 2 "RENCLAVE_ENCLAVE is \"$RENCLAVE_ENCLAVE\"; allowed: dev, production" ;;
    esac
}

find_executables() {
    local candidate folders=("$here" "$here/../bin")
    [[ -z ${RENCLAVE_BIN:-} ]] || folders=("$RENCLAVE_BIN")
    for candidate in "${folders[@]}"; do
        if [[ -x $candidate/$enclave_name && -x $candidate/renclave-host ]]; then
            bin=$(cd "$candidate" && pwd) || exit 1
            return
        fi
    done
    refuse 1 "$enclave_name and renclave-host are not in ${folders[*]}; set RENCLAVE_BIN to their folder"
}

has_capability() { (((capabilities >> $1) & 1)); }

is_root() { ((EUID == 0)); }

# Root in a container may lack the capabilities to change users.
require_capabilities() {
    local missing=() row
    for row in '0 CHOWN' '5 KILL' '6 SETGID' '7 SETUID'; do
        has_capability "${row% *}" || missing+=("${row#* }")
    done
    ((${#missing[@]} == 0)) ||
        refuse 77 "root without ${missing[*]} cannot run each process as its own user; add these capabilities" \
            "(--cap-add), or start with --user $enclave_uid"
}

# Outside the image, another user may have one of these user ids.
require_users() {
    local row uid name owner
    for row in "$enclave_uid renclave-enclave" "$gateway_uid renclave-host"; do
        read -r uid name <<<"$row"
        owner=$(getent passwd "$uid" | cut -d : -f 1)
        [[ -z $owner || $owner == "$name" ]] ||
            refuse 77 "$name needs user ID $uid, but it belongs to $owner here; run this as a separate user instead"
    done
}

# --- socket, network and privileges ---------------------------------------------------------------------------------

# The directory must belong to the enclave's user or to root, and no other user may write to it.
prepare_socket_as_root() {
    ENCLAVE_SOCKET=${ENCLAVE_SOCKET:-$socket_directory/enclave.sock}
    local directory=${ENCLAVE_SOCKET%/*}
    # A directory that was just mounted belongs to root.
    if [[ ! -d $directory || $directory == "$socket_directory" && $(stat -c %u "$directory") == 0 ]]; then
        # The mode comes first: without the capability FOWNER, root cannot change that of another user's directory.
        { install -d -m 0750 "$directory" && chown "$enclave_uid:$group" "$directory"; } ||
            refuse 73 "cannot create the socket's directory $directory; read-only containers need --tmpfs /run"
    fi
}

prepare_socket_as_user() {
    [[ -z ${ENCLAVE_SOCKET:-} ]] || return 0
    if [[ -d $socket_directory && -w $socket_directory ]]; then
        ENCLAVE_SOCKET=$socket_directory/enclave.sock
        return
    fi
    made=$(mktemp -d "${TMPDIR:-/tmp}/renclave-XXXXXXXX") ||
        refuse 73 "cannot create the socket: cannot write to $socket_directory or ${TMPDIR:-/tmp}"
    ENCLAVE_SOCKET=$made/enclave.sock
}

# Creates the TAP device, with the addresses in the gateway's settings or the documented ones. Only the network test
# needs it, so a failure is not fatal.
bring_up_network() {
    local why='' was_there=false device=${NETWORK_TAP_INTERFACE:-tap0} words=(network up)
    local guest=${NETWORK_GUEST_CIDR:-192.168.100.2/24} address=${NETWORK_GATEWAY-192.168.100.1}
    [[ ! -e /sys/class/net/$device ]] || was_there=true
    [[ -z ${NETWORK_TAP_INTERFACE:-} ]] || words+=(--interface "$NETWORK_TAP_INTERFACE")
    words+=(--address "$address/${guest##*/}" --guest "${guest%/*}")
    if ! has_capability $cap_net_admin; then
        why='the capability NET_ADMIN is missing'
    elif [[ ! -c /dev/net/tun ]]; then
        why='/dev/net/tun is missing'
    elif [[ ! -x $bin/renclave ]]; then
        why="$bin/renclave is missing"
    elif [[ -z $address || $address == "${guest%/*}" ]]; then
        why="NETWORK_GATEWAY is not a usable address for the host's interface"
    elif ! "$bin/renclave" "${words[@]}" </dev/null >&2; then
        why='"renclave network up" failed; see the message above'
    else
        $was_there || brought_up=$device
    fi
    [[ -z $why ]] || say "no TAP device: $why. Only /network/status and /network/test need it"
}

# Prints the command that starts a process without capabilities, and with no way to gain privileges.
confine() {
    local words=(setpriv --no-new-privs --inh-caps=-all --ambient-caps=-all)
    ! has_capability $cap_setpcap || words+=(--bounding-set=-all)
    ! is_root || words+=(--reuid "$1" --regid "$group" --clear-groups)
    printf '%s\n' "${words[@]}"
}

prepare() {
    if is_root; then
        require_capabilities
        require_users
        prepare_socket_as_root
        unset ENCLAVE_USER
        export ENCLAVE_SOCKET_GROUP=$group ENCLAVE_ALLOWED_UIDS=$gateway_uid ENCLAVE_UID=$enclave_uid
        bring_up_network
    else
        prepare_socket_as_user
    fi
    export ENCLAVE_SOCKET HOST_PORT=${HOST_PORT:-3000,8080}
    mapfile -t as_enclave < <(confine "$enclave_uid")
    mapfile -t as_gateway < <(confine "$gateway_uid")
    [[ -z ${AUDIT_FILE:-} || ! -x $here/rotate-log.sh ]] || as_gateway+=("$here/rotate-log.sh")
    umask 077
}

# --- starting and stopping ------------------------------------------------------------------------------------------

runs() { kill -0 "$1" 2>/dev/null; }

# Returns when a process has ended or a stop signal has arrived. "wait -n" would miss either if it happened just before.
watch_both() {
    while ! $stopping && runs "$enclave" && runs "$gateway"; do read -rt 0.2 -u "$silence" _; done
}

# Ends a child process, which may have ended already, and sets $code to its exit code.
stop_and_wait() {
    local pid=$1
    kill -TERM "$pid" 2>/dev/null
    wait "$pid"
    code=$?
    while runs "$pid"; do # a second signal interrupted the wait
        kill -KILL "$pid" 2>/dev/null
        wait "$pid"
        code=$?
    done
}

finish() {
    # With the machine's own network (--network host) the device would stay.
    [[ -z $brought_up ]] || "$bin/renclave" network down --interface "$brought_up" </dev/null >&2
    [[ -z $made ]] || rm -rf "$made"
    [[ -z ${2:-} ]] || say "$2"
    exit "$1"
}

# Stops the gateway first, so that the enclave can answer its open requests.
stop_both() {
    local pid result=0
    for pid in "$gateway" "$enclave"; do
        stop_and_wait "$pid"
        # 130 and 143: the signal arrived before the process could handle it.
        [[ $code -eq 0 || $code -eq 130 || $code -eq 143 ]] || result=$code
    done
    ((result == 0)) || finish "$result" "a process exited with code $result after the stop signal"
    finish 0
}

# Returns when the enclave has ended or this script got a stop signal. Until then it restarts a gateway that ends, after
# a pause that grows up to 10 seconds unless the gateway ran for a minute. If the gateway cannot start the first time,
# the whole instance ends: the gateway's message says what to change, and the enclave has no key yet.
keep_gateway() {
    local began gateway_code pause=0
    while :; do
        began=$SECONDS
        {
            ((pause == 0)) || read -rt "$pause" -u "$silence" _
            exec "${as_gateway[@]}" "$bin/renclave-host" {silence}<&-
        } </dev/null &
        gateway=$!
        watch_both
        ! $stopping && runs "$enclave" || return
        wait "$gateway"
        gateway_code=$?
        if [[ $pause == 0 && $gateway_code =~ ^(2|69|71|77)$ ]]; then
            stop_and_wait "$enclave"
            finish "$gateway_code" "the gateway exited with code $gateway_code; the enclave was stopped"
        fi
        pause=$((SECONDS - began < 60 ? 2 * pause + 1 : 1))
        ((pause < 10)) || pause=10
        say "the gateway exited with code $gateway_code; restarting it in $pause s, and the enclave keeps its key"
    done
}

(($# == 0)) || refuse 2 "this script takes no arguments; use environment variables for settings"
made='' code=0 enclave='' gateway='' brought_up=''
# Set this first: signals without a trap do not end the first process of a container.
stopping=false
trap 'stopping=true' INT TERM
choose_enclave
find_executables
capabilities=$((16#$(sed -n 's/^CapEff:\t//p' "/proc/$$/status")))
prepare

! $stopping || finish 0
"${as_enclave[@]}" "$bin/$enclave_name" </dev/null &
enclave=$!
exec {silence}<> <(:) # nothing is ever written to it, so "read" sleeps without starting a process
keep_gateway
! $stopping || stop_both
stop_and_wait "$gateway"
stop_and_wait "$enclave"
finish "$code" "the enclave exited with code $code; the gateway was stopped"
