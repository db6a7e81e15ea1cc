#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests the network calls of a gateway with real packets: without a guest, with one, and without any network. Prints one
# line per check and a summary. The exit code is 0 if all passed. There is no enclave, because these calls need none.
#
# shellcheck disable=SC2016 # the single quotes contain jq programs
set -uo pipefail

# shellcheck source=scripts/lib/tap-namespaces.sh
. "$(dirname "$0")/../lib/tap-namespaces.sh"

# Nothing else listens in this namespace, so the default port is free.
export HOST_ADDRESS=127.0.0.1 HOST_PORT=3000 ENCLAVE_SOCKET=$folder/enclave.sock
export NETWORK_GATEWAY=192.168.100.2 NETWORK_TEST_ADDRESS=198.51.100.2 NETWORK_DNS_SERVERS=198.51.100.2 \
    NETWORK_TEST_HOSTNAME=page.test NETWORK_TEST_URL=http://page.test/
renclave-host </dev/null >"$folder/gateway.log" 2>&1 &
running[gateway]=$!
wait_until "the gateway answers" curl -s --noproxy '*' -o /dev/null "$base/livez"
run "renclave network up" renclave network up

ask GET /network/status
expect "the status shows a TAP interface without a guest" 200 '.interface == {"exists": true, "up": true, "mtu": 1500,
    "addresses": ["192.168.100.1/24"], "rx_bytes": 0, "tx_bytes": 0, "carrier": false}'
expect "… and no connections before the first test" 200 '.connectivity == {"loopback": true, "gateway": null,
    "external": null, "dns": null}'
equal "… and sends no packet" 0 "$(ip -j -s link show up0 | jq '.[0].stats64.tx.packets')"

ask POST /network/test
expect "a test without a guest, and without permission for echo requests" 200 '(.gateway_ping | .success == false
    and .packets_received == 0 and (.cause | length > 0)) and (.external_ping | .success and .method == "tcp")
    and .dns_test.success and .http_test.status == 200'
ask GET /info
expect "… leaves the network limited" 200 '.network_status == "limited"'

launch guest "$root/scripts/lib/tap_guest.py"
echo "0 0" >/proc/sys/net/ipv4/ping_group_range # permits echo requests to group 0, which is this script's
ask POST /network/test
expect "a test with a guest, and with echo requests" 200 '([.gateway_ping, .external_ping] | all(.success
    and .method == "icmp" and .packets_sent > 0 and .packets_received == .packets_sent and .avg_time_ms > 0))
    and .dns_test.success and .http_test.success and .total_duration_ms < 2000'
ask GET /network/status
expect "… which the status shows" 200 '.connectivity == {"loopback": true, "gateway": true, "external": true,
    "dns": true} and (.interface | .carrier and .rx_bytes > 0 and .tx_bytes > 0)'
ask GET /info
expect "… and GET /info" 200 '.network_status == "connected" and .healthy == false'

run "renclave network down" renclave network down
ip link set up0 down
ask POST /network/test
expect "a test without any network says why, in words" 200 '[.gateway_ping, .external_ping, .dns_test, .http_test]
    | all(.success == false and (.cause | length > 0 and (contains("number") | not)))'
ask GET /info
expect "… and the network is disconnected" 200 '.network_status == "disconnected"'
finish
