#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests parts of the image without a container engine: its scripts, the compose files, and its bill of materials.
# Prints one line per check and a summary. The exit code is 0 if all passed. "make test-docker" tests the image itself.
#
#   scripts/test/containers.sh
#
# Uses the executables in RENCLAVE_BIN_DIR, by default those of a build. As root, it tests more.
set -uo pipefail

# shellcheck source=scripts/lib/checks.sh
. "$(dirname "$0")/../lib/checks.sh"
cd "$root" || exit 1

# ends <check> <exit code> <words that it must print> <command...>
ends() {
    local name=$1 wanted=$2 words=$3 code
    shift 3
    "$@" >"$folder/said" 2>&1 </dev/null
    code=$?
    if [[ $code == "$wanted" ]] && grep -qF -- "$words" "$folder/said"; then
        pass "$name"
    else
        fail "$name" "exit code $wanted and: $words" "exit code $code: $(tail -n 5 "$folder/said")"
    fi
}

# --- start-services.sh ----------------------------------------------------------------------------------------------

# Lays out the folders as in the image, but without the renclave tool: then no test creates a TAP device.
lay_out_image() {
    chmod 0711 "$folder" # processes of other users must get through
    install -d -m 0755 "$folder"/app{,/bin,/scripts}
    install -d -m 1777 "$folder/tmp"
    cp "$bin_dir"/{renclave-host,renclave-enclave,renclave-enclave-dev} "$folder/app/bin"
    cp docker/scripts/{start-services,rotate-log}.sh "$folder/app/scripts"
    start=$folder/app/scripts/start-services.sh
    log=$folder/gateway.log # "finish" shows it after a failure
    export HOST_ADDRESS=127.0.0.1 TMPDIR=$folder/tmp
}

# launch <command...>: starts an instance on two free ports.
launch() {
    HOST_PORT=$(free_port),$(free_port)
    export HOST_PORT
    base=http://127.0.0.1:${HOST_PORT%,*}
    "$@" >"$log" 2>&1 </dev/null &
    running[instance]=$!
    wait_for_state WaitingForBootInstruction
}

# child <name>: the id of this process of the instance.
child() { pgrep -P "${running[instance]}" -f "/$1\$"; }

# ended <check> <exit code>: waits for the end of the instance.
ended() {
    wait "${running[instance]}"
    equal "$1" "$2" $?
    unset 'running[instance]'
}

enclave_id() { curl -s --noproxy '*' --max-time 2 "$base/enclave/info" | jq -r .enclave_id; }

# The enclave must not be restarted, because it would lose its key.
test_gateway_deaths() {
    local enclave signal gateway deadline=$((SECONDS + ready_seconds))
    enclave=$(enclave_id)
    for signal in KILL TERM; do
        gateway=$(child renclave-host)
        kill "-$signal" "$gateway"
        until [[ $(child renclave-host) != "$gateway" && $(enclave_id) == "$enclave" ]] || ((SECONDS > deadline)); do
            sleep 0.1
        done
        same "after SIG$signal the gateway restarts, with the same enclave" "$enclave" "$(enclave_id)"
    done
}

# test_rotation <command...>
test_rotation() {
    local enclave file=$folder/audit/log deadline
    install -d -m 0777 "$folder/audit"
    launch env AUDIT_FILE="$file" "$@"
    enclave=$(enclave_id) deadline=$((SECONDS + ready_seconds))
    echo entry >>"$file" # an enclave without a key makes none
    touch "$folder/audit/rotate-now"
    until [[ -e $file && ! -s $file && $(enclave_id) == "$enclave" ]] || ((SECONDS > deadline)); do sleep 0.1; done
    equal "a rotation keeps the old file of the audit log" entry "$(cat "$file".2*Z)"
    same "… and the enclave" "$enclave" "$(enclave_id)"
    kill -TERM "${running[instance]}"
    ended "… and the instance still stops with 0" 0
}

test_as_user() {
    local command=("$start")
    ((EUID != 0)) || command=(setpriv --reuid 10009 --regid 10009 --clear-groups "$start")
    launch "${command[@]}"
    ends "it answers on its second port" 0 healthy \
        docker/scripts/ask.sh GET "http://127.0.0.1:${HOST_PORT#*,}/health"
    run "the health check passes" docker/scripts/healthcheck.sh
    equal "the enclave has no way to gain privileges" 1 \
        "$(sed -n 's/^NoNewPrivs:\t//p' "/proc/$(child renclave-enclave-dev)/status")"
    ends "another instance on the same ports ends with the gateway's exit code" 69 'the port is in use' "${command[@]}"
    test_gateway_deaths
    kill -KILL "$(child renclave-enclave-dev)"
    ended "if the enclave is killed, the instance ends with its exit code" 137
    ends "… and the gateway has ended too" 1 'no answer' docker/scripts/ask.sh GET "$base/health"
    ends "… so the health check fails" 1 'no answer' docker/scripts/healthcheck.sh
    launch "${command[@]}"
    kill -TERM "${running[instance]}"
    ended "it ends with 0 when it is stopped" 0
    equal "… after both processes stop" 2 "$(grep -cE '(renclave-host|renclave-enclave-dev) stopped' "$log")"
    test_rotation "${command[@]}"
    equal "no directory of a socket is left" '' "$(ls "$folder/tmp")"
    ends "arguments are refused" 2 'takes no arguments' "${command[@]}" --help
    ends "an unknown RENCLAVE_ENCLAVE is refused" 2 'allowed: dev, production' env RENCLAVE_ENCLAVE=x "${command[@]}"
    ends "the production enclave refuses to start" 71 'Nitro Security Module' \
        env RENCLAVE_ENCLAVE=production "${command[@]}"
    ends "missing executables are named" 1 'are not in /nowhere' env RENCLAVE_BIN=/nowhere "${command[@]}"
    ends "an invalid setting ends it with the gateway's exit code" 2 HOST_PORT env HOST_PORT=abc "${command[@]}"
}

# With two users, as in the image.
test_as_root() {
    local name uid none=0000000000000000
    export ENCLAVE_SOCKET=$folder/run/enclave.sock
    launch setpriv --bounding-set=-all,+chown,+kill,+setgid,+setpcap,+setuid --inh-caps=-all "$start"
    equal "as root with compose's capabilities, it creates the socket's directory" '10001:10000 750' \
        "$(stat -c '%u:%g %a' "$folder/run")"
    while read -r name uid; do
        equal "$name has user $uid and no capabilities" "$uid 10000 $none $none" \
            "$(awk '/^(Uid|Gid|CapPrm|CapBnd):/ { print $2 }' "/proc/$(child "$name")/status" | xargs)"
    done <<<$'renclave-enclave-dev 10001\nrenclave-host 10002'
    kill -TERM "${running[instance]}"
    ended "… and stops with 0" 0
    ends "root without the capabilities to change users is refused" 77 'root without SETGID SETUID' \
        setpriv --bounding-set=-setuid,-setgid --inh-caps=-setuid,-setgid "$start"
    # On a machine, another user may have one of the two user ids.
    sed '$a other:x:10001:10001::/:/bin/sh' /etc/passwd >"$folder/passwd"
    ends "it does not run as another user" 77 'renclave-enclave needs user ID 10001, but it belongs to other' \
        unshare --mount sh -c 'mount --bind "$1" /etc/passwd && exec "$2"' - "$folder/passwd" "$start"
    # The signal arrives after the last check for one, and the gateway has ended before the wait begins.
    cat >"$folder/late" <<'END'
set -T
trap '[[ $BASH_COMMAND != "read -rt 0.2"* ]] || { kill -TERM $$ "$gateway"; while runs "$gateway"; do :; done; }' DEBUG
END
    run "stopped at the worst moment, it ends with 0" env BASH_ENV="$folder/late" timeout -k 5 20 "$start"
    test_early_stop
}

# As the first process of a container, which signals without a trap do not end. Stand-ins record their calls: a network
# that takes two seconds to start, and processes that must not start.
test_early_stop() {
    local calls=$folder/calls address='--address 192.168.100.1/24 --guest 192.168.100.2'
    install -d -m 0755 "$folder/stand-ins"
    printf '#!/bin/sh\necho "$*" >>%q\n[ "$2" = down ] || sleep 2\n' "$calls" >"$folder/stand-ins/renclave"
    printf '#!/bin/sh\necho started >>%q\n' "$calls" | tee "$folder"/stand-ins/renclave-{host,enclave-dev} >/dev/null
    chmod 0755 "$folder"/stand-ins/*
    install -m 0666 /dev/null "$calls"
    RENCLAVE_BIN=$folder/stand-ins NETWORK_TAP_INTERFACE=tap-early timeout -k 5 20 \
        unshare --net --pid --fork --mount-proc --kill-child "$start" >"$log" 2>&1 &
    running[instance]=$!
    until [[ -s $calls ]] || ! kill -0 "${running[instance]}" 2>/dev/null; do sleep 0.1; done
    kill -TERM "$(pgrep -P "$(pgrep -P "${running[instance]}")")" # below timeout and unshare
    ended "stopped while the network starts, it ends with 0" 0
    equal "… without starting a process, and removes the network" \
        "network up --interface tap-early $address,network down --interface tap-early" "$(paste -sd , "$calls")"
}

# --- the compose file and the image ---------------------------------------------------------------------------------

# check_compose_file <file>: each line of the input is a change to it, which the check must refuse.
check_compose_file() {
    local name change
    ends "$1 keeps its promises" 0 ok docker/scripts/check-compose.py "$1"
    while IFS='|' read -r name change; do
        sed "$change" "$1" >"$folder/changed.yml"
        ends "refused: $name" 1 FAIL docker/scripts/check-compose.py "$folder/changed.yml"
    done
}

test_compose_files() {
    check_compose_file docker/docker-compose.yml <<'CHANGES'
a key that only compose 2 knows|s/^services:/name: renclave\n&/
an enclave with a network|s/network_mode: none/network_mode: bridge/
a capability|s/^    - ALL/    - NET_RAW/
a published port in the network test|s/^      - network-test$/&\n    ports: ["5:5"]/
an enclave's setting from the environment|s/^  EXPECTED_QUORUM_KEY:/&\n  RUST_LOG:/
memory that can be swapped|/^    memswap_limit: 64m$/d
a signer without a journal|/RENCLAVE_SIGNER_STATE/d
a journal that cannot be written|s,./signer:/signer,&:ro,
a balancer that finds no signer|s/- renclave-v2-signers/- other/
a database that all containers reach|s/^      - database$/      - renclave-net/
a sandbox that the host cannot reach|/network_mode: host/d
a sandbox that starts by default|/^  renclave-v2-sandbox:/,/- sandbox/{/profiles:/d;/- sandbox/d}
a sandbox with a real signer's files|s,^    network_mode: host,&\n    volumes: ["./signer:/signer"],
another name of the network|s/docker_renclave-net/renclave-net/
two builds of one image|s/^  image: docker-renclave-v2/&\n  build: ../
CHANGES
    check_compose_file docker/server/docker-compose.yml <<'CHANGES'
a gateway that mounts the identity|s/- gateway-files:/- enclave-files:/
too little memory for the first start|s/384m/128m/
a volume that all instances share|s/name: .*_enclave-files/name: shared/
a volume that down --volumes deletes|/external: true/d
CHANGES
}

test_dockerfile() {
    equal "the Dockerfile has the product's version" \
        "$(sed -n 's/.*static let product = "\(.*\)"/\1/p' Sources/Protocol/Version.swift)" \
        "$(sed -n 's/^ARG VERSION=//p' docker/Dockerfile)"
    run "the image gives a signer's journal no place" grep -q '^    RENCLAVE_SIGNER_STATE=none ' docker/Dockerfile
    equal "all builds name one exact version of Swift" "$(sed -n 's/^ARG SWIFT_IMAGE=//p' docker/Dockerfile)" \
        "$(grep -rhoE 'swift:[0-9.]+-[a-z]+' docker .github | sort -u)"
    run "… with its patch number" grep -qE '^ARG SWIFT_IMAGE=swift:[0-9]+\.[0-9]+\.[0-9]+-' docker/Dockerfile
    grep -oE ' (docker|packaging|scripts)/[^ ]+' docker/Dockerfile* --no-filename >"$folder/names"
    ends "the Dockerfile names existing files" 0 docker/scripts/start-services.sh xargs -a "$folder/names" ls -d
}

# The tool loads libpq with dlopen, so ldd on the executables can't show what it needs.
test_purged_packages() {
    local libpq library
    libpq=$(dpkg-query --listfiles libpq5 | grep '/libpq.so.5$')
    for library in "$libpq" $(ldd "$libpq" | grep -o '=> /[^ ]*' | cut -c 4-); do
        dpkg-query --search "*/${library##*/}" | cut -d : -f 1
    done | sort -u >"$folder/needed"
    run "libpq's libraries are found" grep -q '^libssl' "$folder/needed"
    equal "the image purges none of their packages" '' \
        "$(sed -n '/for packages in/,/; do/p' docker/Dockerfile | tr -s " ';" '\n' | grep -Fxf "$folder/needed")"
    run "… and installs libpq" grep -q "needed='.* libpq5 " docker/Dockerfile
}

test_bill_of_materials() {
    local files=$folder/build name
    mkdir -p "$files/bin"
    touch "$files"/bin/renclave{,-host,-enclave-dev,-enclave-server}
    echo '{"pins":[{"identity":"a","location":"https://a.test/a.git","state":{"revision":"1"}}]}' >"$files/resolved"
    for name in one two; do
        docker/scripts/sbom.py "$files/bin" "$files/resolved" /var/lib/dpkg/status >"$files/$name.json"
    done
    run "the bill of materials is reproducible" cmp "$files/one.json" "$files/two.json"
    run "… and relates each of its parts once" jq -e '[.packages[], .files[] | .SPDXID] as $parts | .relationships
        | (map(.relatedSpdxElement) | sort) == ($parts | unique)
        and map(.spdxElementId) - $parts == ["SPDXRef-DOCUMENT"]' "$files/one.json"
}

prepare
forget_settings
unset ENCLAVE_SOCKET RENCLAVE_ENCLAVE RENCLAVE_BIN CONFIG_FILE
lay_out_image
test_as_user
if ((EUID == 0)) && [[ -c /dev/net/tun ]] && unshare --net --pid --mount --fork true 2>/dev/null; then
    test_as_root
else
    printf 'skip start-services.sh as root: this needs root, namespaces and /dev/net/tun\n'
fi
test_compose_files
test_dockerfile
test_purged_packages
test_bill_of_materials
finish
