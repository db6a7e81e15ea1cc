# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Two members and a caller, who use the gateway at $base with RENCLAVE_TOKEN. The tests in this folder source it.
#
# shellcheck shell=bash disable=SC2154 # the scripts that source this set the variables

# Changes to the folder that the members share.
become_members() {
    mkdir "$folder/members"
    cd "$folder/members" || exit 1
    export XDG_DATA_HOME=$PWD/data XDG_STATE_HOME=$PWD/state RENCLAVE_URL=$base RENCLAVE_QUORUM=treasury.quorum
}

# each_member <check> <arguments of the tool…>: each one's output goes to $folder/NAME.
each_member() {
    local name
    for name in alice bob; do
        run "$name $1" renclave "${@:2}" --as "$name"
        cp "$folder/output" "$folder/$name"
    done
}

# hold_ceremony <options of "ceremony start"…>: the output of Alice's approval is in $folder/approval.
hold_ceremony() {
    local name
    for name in alice bob; do run "$name joins" renclave join treasury --name "$name" --no-passphrase; done
    run "the ceremony starts" renclave ceremony start treasury alice.pub bob.pub --need 2 --json "$@"
    each_member approves approve treasury.quorum --words "$(jq -r .words "$folder/output")"
    cp "$folder/alice" "$folder/approval"
    each_member unlocks unlock treasury.quorum
}

# The caller "payouts" may then pay 10 ETH a day from hot.wallet.
load_rules() {
    run "a wallet is created" renclave wallet new hot.wallet
    run "rules are written" renclave rules new --chain ethereum --daily 10 --no-ceiling --wallet hot.wallet
    run "… with a recipient" renclave rules add recipient Shop "$(payment 1 | jq -r .to)"
    each_member "approves them" rules approve rules.json --yes
    run "they are loaded" renclave rules load rules.json
}

# payment <ETH, up to 9>: prints a transaction.
payment() {
    printf '{"chainId":"0x1","nonce":"0x%x","to":"0x52908400098527886E0F7030069857D2E4169EE7","value":"0x%x",' \
        "$1" $(($1 * 10 ** 18))
    printf '"gas":"0x5208","gasPrice":"0x1"}\n'
}
