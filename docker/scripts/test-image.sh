#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests the image from docker/scripts/build-image.sh in containers: its contents, users and privileges, and that an
# instance works; then the container commands in the manual, the members' wrapper, and both compose files.
# Prints one line per check and a summary. The exit code is 0 if all passed.
#
#   docker/scripts/test-image.sh
#
# RENCLAVE_BIN_DIR is the folder of the tools for the ceremonies; by default a build of this source tree.
set -uo pipefail

# shellcheck source=docker/scripts/containers.sh
. "$(dirname "$0")/containers.sh"

once() { "$engine" run --rm "${without_health[@]}" "$image" "$@"; }

label() { "$engine" inspect --format "{{index .Config.Labels \"$1\"}}" "$image"; }

test_contents() {
    equal "a label has the version of the executables" "$(once renclave-host --version)" \
        "$(label org.opencontainers.image.version)"
    equal "… and another the versions of their dependencies" "$(once cat /app/Package.resolved | jq -cS .)" \
        "$(label io.renclave.resolved | jq -cS .)"
    once cat /app/sbom.spdx.json >"$folder/sbom.json"
    equal "the bill of materials has the digests of the executables" \
        "$(once bash -c 'cd /app/bin && sha256sum renclave{,-enclave-dev,-enclave-server,-host}')" \
        "$(jq -r '.files[] | .checksums[1].checksumValue + "  " + (.fileName | split("/")[-1])' "$folder/sbom.json")"
    equal "… and every Debian package" "$(once dpkg-query -W -f '${Package} ${Version}\n' | sort)" \
        "$(jq -r '.packages[] | select(.SPDXID | startswith("SPDXRef-Image-")) | .name + " " + .versionInfo' \
            "$folder/sbom.json" | sort)"
    equal "it has the whole manual" "$(cd docs && find . -type f | sort)" \
        "$(once bash -c 'cd /app/docs && find . -type f' | sort)"
    equal "no file is setuid or setgid, or writable by everyone" '' \
        "$(once find / -xdev \( -type f -perm /6000 -o ! -type l -perm -0002 ! -perm -1000 \))"
    equal "there is no package manager, compiler, interpreter or HTTP client" '' \
        "$(once bash -c 'type -p apt curl gcc openssl perl python3 swift useradd')"
    equal "libpq loads, with all of its symbols" '' "$(once env LD_BIND_NOW=1 LD_PRELOAD=libpq.so.5 true 2>&1)"
    run "it has the certificate authorities" once grep -q 'BEGIN CERTIFICATE' /etc/ssl/certs/ca-certificates.crt
}

test_instance() {
    launch
    serves "an instance works without options"
    run "… its health check passes" inside /app/scripts/healthcheck.sh
    equal "… gateway and enclave have their own users, and no way to gain privileges" \
        "renclave-enclav 10001 $powerless"$'\n'"renclave-host 10002 $powerless" "$(processes)"
    inside bash -c '(sleep 0.1 & exec true); sleep 0.5'
    equal "… no orphaned process stays as a zombie" '' \
        "$(inside bash -c 'grep -l "^State:.Z" /proc/[0-9]*/status' 2>/dev/null)"
    works env HOST_ADDRESS=0.0.0.0 BASE_URL="$base" docker/scripts/test-api.sh
    RENCLAVE_URL=$base create_key 2 3
    same "… it derives the same phrase for the same request" "$(phrase)" "$(phrase)"
    "$engine" stop -t 20 "$container" >/dev/null
    ended "it ends with 0 when it is stopped" 0 'renclave-enclave-dev stopped'
}

test_options() {
    local strict='' options
    # Podman mounts additional tmpfs directories, Docker does not.
    [[ $engine != podman ]] || strict=--read-only-tmpfs=false
    while read -r -a options; do
        launch "${options[@]}"
        serves "it works with ${options[*]}"
        "$engine" rm -f "$container" >/dev/null
    done <<OPTIONS
--read-only $strict --tmpfs /run --cap-drop ALL --cap-add CHOWN --cap-add KILL --cap-add SETGID --cap-add SETUID
--read-only $strict --tmpfs /tmp --cap-drop ALL --security-opt no-new-privileges --user 10001
--cap-drop ALL --user 4711:4711
--memory 384m --pids-limit 384 --ulimit memlock=8388608:8388608 --ulimit nofile=16384:16384 --ulimit nproc=4096:4096
OPTIONS
    launch --cap-drop ALL
    ended "root without the capabilities to change users is refused" 77 'root without CHOWN KILL SETGID SETUID'
    launch --read-only $strict
    ended "without a writable directory it refuses to start" 77 'Read-only file system'
    launch -e RENCLAVE_ENCLAVE=production
    ended "the production enclave refuses to start" 71 'a container has no Nitro Security Module'
}

test_explanations() {
    launch --memory 32m --memory-swap 32m -- /app/scripts/supervise.sh tail /dev/zero
    ended "a container that runs out of memory logs the cure" 137 'Raise mem_limit and memswap_limit'
    launch -- /app/scripts/supervise.sh renclave-missing
    ended "… and so does one that lacks a program" 127 'build the image again'
    launch --memory 128m --user 10001:10000 -e MACHINE_NAME=vault1 -- \
        /app/scripts/start-server.sh /var/lib/renclave-enclave
    ended "a server says how much memory its first start requires" 71 'requires 320 MiB of memory'
    launch --user 10001:10000 -e MACHINE_NAME=a/b -- /app/scripts/start-server.sh /var/lib/renclave-enclave
    ended "… and refuses an invalid name" 2 'The name'
    equal "… without leaving a machine" '' \
        "$("$engine" cp "$container:/var/lib/renclave-enclave" - | tar -t | grep '/machine/')"
}

# In the container's own network namespace. Older documents have these options and this command.
test_network_device() {
    [[ -c /dev/net/tun ]] || { printf 'skip the TAP device: there is no /dev/net/tun\n' && return; }
    launch --cap-add NET_ADMIN --device /dev/net/tun
    serves "it works with NET_ADMIN and /dev/net/tun"
    ask GET /network/status
    expect "… and has the TAP device with the documented address" 200 \
        '.interface.addresses | any(startswith("192.168.100.1"))'
    launch --privileged -v /dev/net/tun:/dev/net/tun --cap-add SYS_ADMIN -- /app/scripts/start-services.sh
    serves "it works with the options of older documents"
}

test_contents
test_instance
test_options
test_explanations
test_network_device
remove_started
works docker/scripts/test-lines.sh
works docker/scripts/test-member.sh
works docker/scripts/test-compose.sh
works docker/scripts/test-server.sh
finish
