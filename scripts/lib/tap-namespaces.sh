#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Puts the test script that sources this file into a new network namespace, with an external machine in another one. A
# guest can join them. Nothing leaves these namespaces, and this machine's network does not change. If they cannot be
# created, it prints why, and the script ends with 0.

PATH=$PATH:/usr/sbin:/sbin # ip and nft, for users other than root
if [[ ${1:-} != --in-namespace ]]; then
    for user in '' '--user --map-root-user'; do
        # shellcheck disable=SC2086 # two words or none
        if unshare $user --net --mount sh -c ': <>/dev/net/tun' 2>/dev/null; then
            exec unshare $user --net --mount "$0" --in-namespace
        fi
    done
    printf 'skipped: this user cannot create a network namespace, or cannot open /dev/net/tun\n'
    exit 0
fi
if [[ -n $(ip -o address 2>&1) ]]; then
    printf 'FAIL this is not a new network namespace, so nothing was tested\n'
    exit 1
fi

# shellcheck source=scripts/lib/checks.sh
. "$(dirname "${BASH_SOURCE[0]}")/checks.sh"

# wait_until <what> <command…>: repeats the command until it succeeds, and ends the script if it does not.
wait_until() {
    local deadline=$((SECONDS + ready_seconds))
    until "${@:2}"; do
        if ((SECONDS >= deadline)); then
            fail "$1" "within $ready_seconds s" "$(tail -n 3 "$folder"/*.log)"
            finish
        fi
        sleep 0.05
    done
}

# launch <name> <program…>: runs a program that prints "ready", until the script ends.
launch() {
    "${@:2}" </dev/null >"$folder/$1.log" 2>&1 &
    running[$1]=$!
    wait_until "$1 is ready" grep -qs ready "$folder/$1.log"
}

# at <name> <command…>: runs the command in the network namespace of a launched program.
at() { nsenter --net --target "${running[$1]}" "${@:2}"; }

prepare
forget_settings
for setting in /proc/sys/net/ipv6/conf/{all,default}/disable_ipv6; do
    # Its automatic addresses and packets would disturb comparisons.
    [[ ! -e $setting ]] || echo 1 >"$setting"
done
ip link set lo up

# The external machine, 198.51.100.2, has no route to the guest's network.
launch outside unshare --net "$root/scripts/lib/network_world.py"
ip link add up0 type veth peer name eth0 netns "${running[outside]}"
ip address add 198.51.100.1/24 dev up0
ip link set up0 up
at outside ip address add 198.51.100.2/24 dev eth0
at outside ip link set eth0 up
