#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests the members' wrapper, docker/member/renclave, with the existing image. Prints one line per check and a summary.
# The exit code is 0 if all passed.
#
#   docker/scripts/test-member.sh
set -uo pipefail

# shellcheck source=docker/scripts/containers.sh
. "$(dirname "$0")/containers.sh"
# shellcheck source=docker/scripts/members.sh
. docker/scripts/members.sh

wrapper=$root/docker/member/renclave
passphrase='a long passphrase for Ann'
export RENCLAVE_ENGINE=$engine

# at_terminal <command line> <prompt…>: types the passphrase at each prompt.
at_terminal() {
    local prompt deadline=$((SECONDS + ready_seconds))
    : >"$folder/screen"
    for prompt in "${@:2}"; do
        until grep -qF "$prompt" "$folder/screen" || ((SECONDS > deadline)); do sleep 0.1; done
        printf '%s\n' "$passphrase"
    done | script --quiet --flush --return --command "$1" /dev/null >>"$folder/screen"
}

test_joining() {
    run "a member joins at a terminal" at_terminal "$(printf %q "$wrapper") join treasury --name ann" \
        '(not shown): ' 'Repeat the passphrase: '
    equal "… which does not show the passphrase" 0 "$(grep -cF "$passphrase" "$folder/screen")"
    equal "the key is on the member's own disk" "$EUID 600" \
        "$(stat -c '%u %a' "$XDG_DATA_HOME/renclave/treasury/ann.secret")"
    run "… and the public key is in the current folder" test -s ann.pub
}

# as_ann <arguments…>
as_ann() { "$wrapper" "$@" --as ann --passphrase-file - <<<"$passphrase"; }

test_ceremony() {
    run "another member joins" renclave join treasury --name bob --no-passphrase
    run "the ceremony starts" "$wrapper" ceremony start treasury ann.pub bob.pub --need 2 --trial --json
    local words
    words=$(jq -r .words "$folder/output")
    run "the member approves, with the passphrase in a pipe" as_ann approve treasury.quorum --words "$words"
    run "the other one approves" renclave approve treasury.quorum --words "$words" --as bob
    run "… and unlocks" renclave unlock treasury.quorum --as bob
    run "the member unlocks a gateway on the machine's loopback" as_ann unlock treasury.quorum
    wait_for_state ApplicationReady
}

test_other_folder() {
    local documents=$PWD
    jq -n --arg url "$base" '{renclave_invitation: 1, name: "ann", role: "member", url: $url, token: ("t" * 32)}' \
        >ann.invitation
    unset RENCLAVE_URL RENCLAVE_QUORUM
    run "a profile is added" "$wrapper" profile add treasury ann.invitation --quorum treasury.quorum
    mkdir ../Downloads && cd ../Downloads || exit 1
    equal "from another folder, its quorum file is missing" 1 \
        "$("$wrapper" wallet new hot.wallet 2>&1 </dev/null | grep -c 'is missing')"
    run "… unless RENCLAVE_FOLDER shares it" env RENCLAVE_FOLDER="$documents" "$wrapper" wallet new hot.wallet
    cd "$documents" || exit 1
}

test_console() {
    local port
    port=$(free_port)
    "$wrapper" console --port "$port" >"$folder/console" 2>&1 </dev/null &
    running[console]=$!
    run "the console answers on the machine's loopback" \
        "$root/docker/scripts/ask.sh" --wait "$ready_seconds" GET "http://localhost:$port/"
}

launch
serves "an instance starts"
become_members
mkdir 'My "Papers", new' && cd 'My "Papers", new' || exit 1
test_joining
test_ceremony
test_other_folder
test_console
finish
