#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests `renclave network` with a real kernel and packet filter, a guest and an external machine. Prints one line per
# check and a summary. The exit code is 0 if all passed. What the commands decide and print in every other case is
# checked in Tests/Web/TAPNetworkTests and Tests/Tool/ToolTests.
#
# shellcheck disable=SC2016 # the single quotes contain jq programs
set -uo pipefail

# shellcheck source=scripts/lib/tap-namespaces.sh
. "$(dirname "$0")/../lib/tap-namespaces.sh"

forwarding=/proc/sys/net/ipv4/ip_forward
unprivileged=(setpriv --bounding-set=-net_admin --inh-caps=-net_admin)
through=() # what runs renclave, for example without privileges

# network <check> <exit code> <text in the output> <arguments…>: runs "renclave network".
network() {
    "${through[@]}" renclave network "${@:4}" >"$folder/body" 2>&1 </dev/null
    status=$?
    if [[ $status == "$2" && $(<"$folder/body") == *"$3"* ]]; then
        pass "$1"
    else
        fail "$1" "$2 and $3"
    fi
}

# shows <check> <jq condition on the output of status>
shows() {
    "${through[@]}" renclave network status --json >"$folder/body" 2>&1
    status=$?
    expect "$1" 0 "$2"
}

# Everything that the commands could change.
everything() {
    ip -j -d link
    ip -j address
    ip -j route
    nft list ruleset
    cat "$forwarding"
}

remember() { everything >"$folder/before"; }
unchanged() { equal "$1" "" "$(everything | diff "$folder/before" -)"; }

# hiding <directories> <command…>: runs the command with these directories empty.
hiding() {
    unshare --mount bash -c 'for each in $1; do mount -t tmpfs none "$each" || exit 99; done; shift; exec "$@"' - "$@"
}

# with_fixed_settings <command…>: runs the command with a read-only /proc/sys, as in a container.
with_fixed_settings() {
    unshare --mount bash -c 'mount --bind /proc/sys /proc/sys && mount -o remount,bind,ro /proc/sys && exec "$@"' - "$@"
}

test_interface() {
    remember
    network "up creates the interface" 0 "Guest  192.168.100.2/24, gateway 192.168.100.1" up --owner 0
    ip -j -d address show tap0 >"$folder/body"
    expect "… a persistent TAP interface with the address" 0 '.[0] | .linkinfo.info_kind == "tun"
        and (.linkinfo.info_data | .type == "tap" and .persist) and (.flags | index("UP") != null)
        and (.addr_info | map([.local, .prefixlen, .broadcast])) == [["192.168.100.1", 24, "192.168.100.255"]]'
    shows "… and status shows it" '.ready and .made_by_renclave and .up and .owner == 0 and .nat == false
        and .guest_attached == false and .addresses == ["192.168.100.1/24"]'
    through=("${unprivileged[@]}")
    network "a second up changes nothing, and needs no privileges" 0 "nothing was changed" up
    through=()
    network "down removes it" 0 removed down
    unchanged "… and everything is as before"
}

# Interfaces of other programs stay as they are.
test_others() {
    local words refusal
    while IFS='|' read -r words refusal; do
        # shellcheck disable=SC2086 # several words
        ip $words
        remember
        network "up refuses tap0 after: ip $words" 1 "$refusal" up
        network "… and so does down" 1 "tap0 was created by another program" down
        unchanged "… and everything is as before"
        ip link delete tap0
    done <<'TABLE'
link add tap0 type veth peer name tap9|is not a TAP interface (kind: veth)
tuntap add tap0 mode tap|tap0 was created by another program
TABLE
    renclave network up --interface tap1 >/dev/null
    ip link property add dev tap1 altname tap0
    remember
    network "down ignores an alternative name of another interface" 0 "tap0 doesn't exist" down
    unchanged "… and everything is as before"
    renclave network down --interface tap1 >/dev/null
}

test_missing() {
    remember
    through=("${unprivileged[@]}")
    network "without CAP_NET_ADMIN, up says so" 1 CAP_NET_ADMIN up
    network "… and so does down" 1 CAP_NET_ADMIN down
    through=(hiding /dev/net)
    network "without /dev/net/tun, up says so" 1 "/dev/net/tun doesn't exist" up
    through=(hiding "/usr/sbin /sbin")
    network "without nft, up --nat says so" 1 "nft, which isn't installed" up --nat
    through=(with_fixed_settings)
    network "with a read-only /proc/sys, up --nat says so" 1 "--sysctl net.ipv4.ip_forward=1" up --nat
    unchanged "… and everything is as before"
    echo 1 >"$forwarding"
    remember
    network "… but if forwarding is already on, up --nat works" 0 "packet filter" up --nat
    network "… and so does down" 0 "rules removed" down
    through=()
    unchanged "… which leaves forwarding on"
    echo 0 >"$forwarding"
}

# The web server's page is the address that the request came from. Without a connection, curl prints nothing.
test_nat() {
    local page=(curl -s --noproxy '*' --max-time 10) none=(curl -s --noproxy '*' --max-time 0.5) renew
    nft 'add table ip others; add chain ip others in { type nat hook prerouting priority dstnat; };
        add rule ip others in iifname "up0" tcp dport 8080 dnat to 192.168.100.2:80'
    remember
    renclave network up >/dev/null
    launch guest "$root/scripts/lib/tap_guest.py"
    launch guest-web nsenter --net --target "${running[guest]}" "$root/scripts/lib/network_world.py"
    launch host-web "$root/scripts/lib/network_world.py"
    shows "status sees the guest" '.guest_attached and .ready'
    equal "the host reaches the guest" 192.168.100.1 "$("${page[@]}" 192.168.100.2)"
    equal "without NAT, the guest does not reach the external machine" "" "$(at guest "${none[@]}" 198.51.100.2)"
    network "up --nat adds NAT" 0 "net.ipv4.ip_forward enabled" up --nat
    equal "… and the guest reaches it, with the host's address" 198.51.100.1 "$(at guest "${page[@]}" 198.51.100.2)"
    network "a second up --nat changes nothing" 0 "and NAT; nothing was changed" up --nat
    through=("${unprivileged[@]}")
    shows "without CAP_NET_ADMIN, status cannot read the rules" '.nat == null'
    through=()

    # From here on, only the rules stop connections, because answers to every address find their way.
    at outside ip route add default via 198.51.100.1
    at guest ip address add 203.0.113.7/32 dev eth0
    ip route add 203.0.113.7 dev tap0
    equal "others cannot connect to the guest" "" "$(at outside "${none[@]}" 192.168.100.2)"
    equal "… except through a port that the operator forwards" 198.51.100.2 \
        "$(at outside "${page[@]}" 198.51.100.1:8080)"
    equal "the guest cannot send from another address" "" \
        "$(at guest "${none[@]}" --interface 203.0.113.7 198.51.100.2)"
    equal "the host keeps its address in connections to itself" 192.168.100.1 \
        "$("${page[@]}" --interface 192.168.100.1 198.51.100.1)"

    everything >"$folder/with-nat"
    nft delete table inet renclave_tap0
    # All three lines have the same command. They run when nftables.service has removed all rules.
    renew=$(sed -n 's,^Exec.*=-/usr/bin/renclave network ,,p' \
        "$root/packaging/systemd/nftables.service.d/renclave.conf" | sort -u)
    network "the packages' addition to nftables.service restores the rules" 0 "rules restored" "$renew"
    equal "… as they were" "" "$(everything | diff "$folder/with-nat" -)"
    network "down removes everything, even with a guest" 0 "net.ipv4.ip_forward disabled, as it was before" down
    unchanged "… and everything is as before"
}

# together <arguments…>: runs these commands at the same time.
together() {
    local words process processes=()
    for words in "$@"; do
        # shellcheck disable=SC2086 # several words
        renclave network $words >>"$folder/together.log" 2>&1 </dev/null &
        processes+=("$!")
    done
    for process in "${processes[@]}"; do wait "$process" || failures+=("$(tail -n 1 "$folder/together.log")"); done
}

test_together() {
    local round failures=()
    remember
    for round in 1 2 3; do
        together "up --nat" "up --nat" "up --nat --interface tap1 --address 192.168.101.1/24"
        together down "down --interface tap1" down
        unchanged "round $round of commands at the same time leaves nothing"
    done
    none "… and all of them succeed" "${failures[@]}"
}

test_interface
test_others
test_missing
test_nat
test_together
printf '%d passed, %d failed\n' "$passed" "$failed"
((failed == 0))
