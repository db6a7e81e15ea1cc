#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Turns the guest of Tests/System/platforms/test_kubelet.py into a Kubernetes node: containerd, the kubelet, kube-proxy
# and CoreDNS. It runs only in that guest, as root, after Docker has built the image.
#
#   scripts/platforms/node.sh API_PORT KUBELET_PORT
#
# The control plane is outside, behind scripts/machine/tunnel.py. The node's name is "localhost", so that the API server
# finds the kubelet at its own end of the tunnel.
set -euo pipefail

link=/dev/virtio-ports/tunnel
if [[ $# -ne 2 || ! -e $link ]]; then
    printf 'usage, in the guest: scripts/platforms/node.sh API_PORT KUBELET_PORT\n' >&2
    exit 2
fi
api_port=$1 kubelet_port=$2
# The test brings the programs and credentials in $files. Each boot empties that folder.
files=/srv/work/node address=10.244.0.1 runtime=/run/node-containerd/containerd.sock

# start <name> <command…>
start() { systemd-run --quiet --unit "node-$1" --property Delegate=yes --property LimitNOFILE=1048576 "${@:2}"; }

create_network() {
    modprobe br_netfilter
    iptables --policy FORWARD ACCEPT # Docker has set it to DROP
    ip link add pods address 02:00:00:00:00:01 type bridge
    ip address add "$address/24" dev pods
    ip link set pods up
    dpkg-deb --extract "$files"/containernetworking-plugins.deb "$files"
    mkdir "$files/networks"
    cat >"$files/networks/pods.conf" <<END
{"cniVersion": "1.0.0", "name": "pods", "type": "bridge", "bridge": "pods", "isDefaultGateway": true,
 "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/24", "dataDir": "$files/addresses"}}
END
}

# It is separate from Docker's containerd, so that the disk keeps no pods.
start_runtime() {
    cat >"$files/containerd.toml" <<END
version = 2
root = "$files/containerd"
state = "${runtime%/*}"
grpc.address = "$runtime"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "renclave-pause:latest"
cni = {bin_dir = "$files/usr/lib/cni", conf_dir = "$files/networks"}
END
    start containerd --service-type notify containerd --config "$files/containerd.toml"
    # No registry can be reached, so the sandbox of each pod is our image, asleep.
    printf '%s\n' 'FROM renclave-v2:latest' 'USER 65535' 'STOPSIGNAL SIGKILL' 'CMD ["sleep", "infinity"]' |
        docker build --quiet --tag renclave-pause -
    docker save renclave-v2 renclave-pause | ctr --address "$runtime" --namespace k8s.io images import -
}

start_kubelet() {
    cat >"$files/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 127.0.0.1
port: $kubelet_port
tlsCertFile: $files/api.crt
tlsPrivateKeyFile: $files/api.key
authentication: {x509: {clientCAFile: $files/api.crt}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix://$runtime
clusterDNS: [$address]
clusterDomain: cluster.local
resolvConf: ""
# The rest is for emulation.
runtimeRequestTimeout: 10m
localStorageCapacityIsolation: false
END
    start kubelet "$files/kubelet" --config "$files/kubelet.yaml" --kubeconfig "$files/config" \
        --root-dir "$files/kubelet-state" --hostname-override localhost --node-ip "$address" \
        --housekeeping-interval 60s
}

start_services() {
    start proxy "$files/kube-proxy" --kubeconfig "$files/config" --hostname-override localhost \
        --cluster-cidr 10.244.0.0/24 --conntrack-max-per-core 0
    printf '%s\n' '. {' "bind $address" 'kubernetes cluster.local {' "kubeconfig $files/config test" '}' '}' \
        >"$files/Corefile"
    start dns "$files/coredns" -conf "$files/Corefile"
}

start tunnel "$PWD/scripts/machine/tunnel.py" "$link" "$api_port" "$kubelet_port"
create_network
start_runtime
start_kubelet
start_services
