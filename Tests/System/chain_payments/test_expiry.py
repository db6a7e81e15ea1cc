# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""On Solana and Tron, a payment gets a new transaction only once finalized blocks prove that its last one is dead."""

import json
import random
import shutil

import pytest
from evm import DOLLAR


def order(payer, chain, name="invoice", dollars=25, **fields):
    return payer.order(name, f"{dollars} {chain.token}", **fields)


@pytest.mark.real_timers
def test_coins_and_tokens_are_paid_once_and_become_final(payer, chain):
    sent = [order(payer, chain, note="March"), payer.order("coins", f"2.5 {chain.coin}")]
    assert [each.get("state", each) for each in sent] == ["sent", "sent"]
    assert (sent[0]["chain"], sent[0]["from"], sent[0]["to"]) == (chain.name, chain.address, chain.ann)
    chain.mine()
    assert payer.reaches("invoice", "mined")["final"] == (chain is payer.solana)
    chain.finalize()
    assert [payer.is_final(name)["transaction_id"] for name in ("invoice", "coins")] == chain.mined()
    repeated = order(payer, chain)
    assert repeated == payer.payment(chain.mined()[0]) and "nonce" not in repeated
    assert order(payer, chain, dollars=26)["reason"] == payer.order("invoice")["reason"] == "id_conflict"
    assert (chain.dollars(chain.ann), chain.coins(chain.ann)) == (25 * DOLLAR, 2.5 * chain.unit)


@pytest.mark.parametrize("chain", ["solana"], indirect=True)
def test_after_three_expiries_a_payment_is_stuck_until_its_id_is_repeated(payer, chain):
    chain.node.drops = True
    order(payer, chain)
    for count in 1, 2, 3:
        payer.has_signed(count)
        payer.reaches("invoice", "sent")
        chain.expire()
    stuck = payer.reaches("invoice", "stuck")
    assert stuck["reason"] == "expired" and "transaction_id" not in stuck and len(payer.gateway.signed) == 3
    payer.restart()
    chain.node.drops = False
    with payer.mining(chain.mine_quickly):
        payer.run(f"send 25 {chain.token} --to Ann --id invoice --yes")
    assert chain.dollars(chain.ann) == 25 * DOLLAR


def test_a_signature_that_the_gateway_keeps_and_sends_at_the_last_moment_is_the_payment(payer, chain):
    payer.gateway.lie = 403, "not_permitted"
    waiting, payer.gateway.lie = order(payer, chain), None
    assert (waiting["state"], waiting["reason"]) == ("waiting", "not_permitted")
    kept, = payer.gateway.signed
    chain.submit_at_last_moment(kept["signed_transaction"])
    assert order(payer, chain)["state"] in ("waiting", "mined")
    chain.expire()
    assert payer.is_final("invoice")["transaction_id"] == kept["transaction_id"]
    assert chain.mined() == [kept["transaction_id"]] and len(payer.gateway.signed) == 1


def test_a_node_that_cannot_prove_absence_leaves_the_payment_stuck(payer, chain):
    chain.node.drops = True
    order(payer, chain)
    payer.kill()
    chain.expire()
    chain.prune()
    assert "longer history" in payer.start().reaches("invoice", "stuck")["explanation"]
    assert order(payer, chain)["state"] == "stuck" and len(payer.gateway.signed) == 1
    chain.node.drops = False
    chain.prune(False)
    payer.has_signed(2)
    payer.until("it is mined", lambda: chain.mine() or chain.mined())
    assert chain.dollars(chain.ann) == 25 * DOLLAR


def test_approvals_outlive_the_first_transaction_and_are_needed_again_after_an_expiry(office, payer, chain):
    first = order(payer, chain, "large", dollars=5000, note="March")["request"]
    chain.expire()
    chain.node.drops = True
    office.approve(first)
    payer.reaches("large", "sent")
    chain.expire()
    chain.node.drops = False
    second = payer.until("it waits again", lambda: payer.payment("large").get("request"))
    assert second != first and "Replaces an expired transaction" in json.dumps(office.inbox.all()[second])
    office.approve(second)
    payer.reaches("large", "sent")
    payer.until("it is mined", lambda: chain.mine() or chain.mined())
    assert chain.dollars(chain.ann) == 5000 * DOLLAR and len(payer.gateway.signed) == 2


def test_after_a_lost_disk_the_same_list_pays_each_id_once(office, payer, chain):
    other = payer.solana if chain is payer.tron else payer.tron
    other.fund()
    rows = [("named", "Ann", f"25 {chain.token}"), ("unnamed", other.stranger, f"7 {other.token}"),
            ("coins", "Ann", f"1 {chain.coin}"), ("dropped", "Ann", f"3 {chain.token}")]
    office.trial.write("list.csv", "id,to,amount\n" + "".join(f"{','.join(row)}\n" for row in rows))
    for name, to, amount in rows:
        chain.node.drops = name == "dropped"
        assert payer.order(name, amount, to)["state"] == "sent"
        chain.mine()
    payer.lose_disk()
    chain.node.drops = False
    payer.start()
    with payer.mining(chain.mine_quickly, other.mine_quickly):
        recovered = payer.run("payments recover --json")
        assert "dropped" in [each["id"] for each in json.loads(recovered.stdout)["unsettled"]]
        assert "4 of 4 mined" in payer.run("send --file list.csv --yes").stdout
    assert (chain.dollars(chain.ann), other.dollars(other.stranger)) == (28 * DOLLAR, 7 * DOLLAR)
    assert len(chain.mined()) == 3


def test_after_a_restore_only_the_imported_ids_wait_for_their_expiry(payer):
    chain = payer.start().solana
    chain.fund()
    payer.office.trial.run("", f"renclave payments backup backup.sqlite --force --state {payer.state}")
    chain.node.drops = True
    order(payer, chain, "dropped")
    payer.kill()
    chain.node.drops = False
    shutil.copy(payer.office.folder / "backup.sqlite", payer.journal)
    assert order(payer.start(), chain, "dropped")["state"] == "waiting" and order(payer, chain)["state"] == "sent"
    with payer.mining(chain.mine_quickly):
        payer.reaches("dropped", "mined")
    assert len(chain.mined()) == 2


def test_a_hundred_payments_are_mined_exactly_once_while_the_signer_is_killed_and_transactions_expire(payer, chain):
    dice, before = random.Random(66), chain.coins(chain.address)
    amounts = {f"INV-{number}": f"{number} {chain.token}" if number % 2 else f"1 {chain.coin}" for number in range(100)}
    for place, (name, amount) in enumerate(amounts.items()):
        chain.node.drops = dice.random() < 0.1 or place % 25 == 24
        if place % 20 == 10:
            signed = len(payer.gateway.signed)
            connection = payer.begin({"id": name, "to": "Ann", "amount": amount}, "payments")
            payer.has_signed(signed + dice.randrange(2))
            payer.restart()
            connection.close()
        assert "state" in payer.order(name, amount)
        (chain.expire if place % 25 == 24 else chain.mine)()
    chain.node.drops = False
    chain.finalize()

    def are_final():
        found = payer.signer.ask("payments?limit=1000")[1]["payments"]
        # Finalizing skips many blocks, so a transaction that a slow signer is still building would expire again.
        (chain.mine if any(each["state"] == "waiting" for each in found) else chain.finalize)()
        for each in found:
            if each["state"] == "stuck" or each["state"] == "waiting" and not each.get("goes_on"):
                payer.order(each["id"], amounts[each["id"]])
        return all(each["final"] for each in found) and found

    found = payer.until("all are final", are_final)
    assert sorted(each["transaction_id"] for each in found) == sorted(chain.mined()) and len(found) == 100
    assert (chain.dollars(chain.ann), chain.coins(chain.ann)) == (2500 * DOLLAR, 50 * chain.unit)
    assert chain.coins(chain.address) == before - 50 * chain.unit - chain.fees()
    assert len(payer.gateway.signed) > 100
