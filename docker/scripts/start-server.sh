#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs the enclave of the server level, with its identity and its state in FOLDER, which no other container may mount.
#
#   start-server.sh FOLDER
#
# An empty volume becomes a new machine with the name in MACHINE_NAME. So an identity never leaves its volume. A new
# machine gets no key until members approve FOLDER/machine/certificate.
#
# A container has no TPM, so turning AUTO_UNLOCK on requires INSECURE_TEST=true.
set -euo pipefail

umask 077
folder=${1:?usage: start-server.sh FOLDER}
machine=$folder/machine
export MACHINE_IDENTITY_FILE=$machine/identity STATE_DIRECTORY=$folder/state

# Argon2id needs 285 MB for the machine's eight words. Kubernetes kills a whole container that exceeds its limit, so no
# process would be left to log the cause.
require_memory() {
    local limit needed=$((320 << 20))
    limit=$(grep -hsx '[0-9]*' /sys/fs/cgroup/{memory.max,memory/memory.limit_in_bytes}) || true
    [[ -n $limit ]] && ((limit < needed)) || return 0
    printf 'start-server: the first start requires %d MiB of memory, but the limit is %d MiB. Raise %s\n' \
        $((needed >> 20)) $((limit >> 20)) \
        "mem_limit and memswap_limit in the compose file, or enclave.resources.limits.memory in the chart." >&2
    exit 71
}

# A machine that unlocks itself already may continue. It has no marker, also if an earlier release has created it.
require_safe_unlocking() {
    local marker=$folder/members-unlock
    if [[ ${AUTO_UNLOCK:-} != true ]]; then
        # An invalid value starts no enclave, and a full disk must not stop one.
        [[ ${AUTO_UNLOCK:-false} != false ]] || touch "$marker" || true
    elif [[ ${INSECURE_TEST:-} == true ]]; then
        rm -f "$marker"
    elif [[ -e $marker || ! -e $machine ]]; then
        printf 'start-server: %s %s %s\n' \
            "A container has no TPM, so with AUTO_UNLOCK any snapshot or copy of the disk has the key, and can sign" \
            "under rules that the members have since replaced. Remove AUTO_UNLOCK from .env." \
            "If this server will never hold real money, add INSECURE_TEST=true instead." >&2
        exit 2
    fi
}

# The folder gets its name last, so that a crash leaves no half of a machine.
create_machine() {
    local name=${MACHINE_NAME:?set it to the name that members will see} new=$machine.new said
    require_memory
    rm -rf "$new"
    mkdir "$new"
    if ! said=$(renclave server init "$name" --no-tpm --directory "$new" 2>&1); then
        printf '%s\n' "$said" >&2
        exit 2
    fi
    grep '^Words' <<<"$said" >"$new/words"
    mv "$new/$name.identity" "$new/identity"
    mv "$new/$name.machine" "$new/certificate"
    sync "$new"/* "$new"
    mv -T "$new" "$machine"
    sync "$folder"
    printf 'start-server: %s is a NEW machine, which members must approve. %s\n' "$name" "$(<"$machine/words")" >&2
}

# For the administrator's tool. The gateway can read this folder, but not change it.
publish_machine() {
    local public=${ENCLAVE_SOCKET%/*}
    install -m 0644 <(echo "AUTO_UNLOCK=${AUTO_UNLOCK:-false}") "$public/enclave.conf"
    install -m 0644 "$machine/certificate" "$public/machine.new"
    mv -f "$public/machine.new" "$public/machine"
}

mkdir -p "$STATE_DIRECTORY"
# For a pod's fsGroup, Kubernetes may open all files of a volume to the group each time it mounts it.
chmod -R go=,g-s "$folder"
require_safe_unlocking
[[ -e $machine ]] || create_machine
[[ -z ${ENCLAVE_SOCKET:-} ]] || publish_machine
exec renclave-enclave-server
