#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows quorums of several sizes: any members that reach the threshold restore the key, and one member less cannot.
#
#   scripts/test_threshold_configurations.sh
set -uo pipefail

unset BASE_URL # the enclave must be restarted
# shellcheck source=scripts/lib/instances.sh
. "$(dirname "$0")/lib/instances.sh"

begin
for quorum in '2 3' '7 7' '3 5'; do
    read -r threshold members <<<"$quorum"
    keys=$folder/$threshold-of-$members/keys
    create_key "$threshold" "$members" "$threshold-of-$members"
    first=$(phrase)
    restart
    mkdir "$folder/kept"
    for ((member = 1; member <= members - threshold + 1; member++)); do
        mv "$keys/member$member.secret" "$folder/kept"
    done
    if restore_key "$threshold-of-$members"; then
        fail "$((threshold - 1)) of $members members cannot restore the key" "exit code 1" "exit code 0"
    else
        pass "$((threshold - 1)) of $members members cannot restore the key"
    fi
    mv "$folder/kept/member1.secret" "$keys"
    rm -r "$folder/kept"
    run "$threshold of $members can" restore_key "$threshold-of-$members"
    same "it derives the same phrase" "$first" "$(phrase)"
    restart
done
finish
