# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Only approvers pay a recipient whom the members have removed, or a look-alike."""

import pytest
from calls import Wallet
from evm import DOLLAR
from payer import ANN, transfer
from solders.keypair import Keypair
from tronpy.keys import to_base58check_address

PAID, TWIN = "0x3333cc44dd55ee66ff7700889900aa11bb22c003", "0x33339f8e7d6c5b4a39281706f5e4d3c2b1a0c003"
ACME = {"ethereum": "0x" + "ac" * 20, "solana": str(Keypair.from_seed(b"\xac" * 32).pubkey()),
        "tron": to_base58check_address(b"\x41" + b"\xac" * 20)}
AMOUNTS = {"ethereum": "0.1 ETH", "solana": "5 USDC", "tron": "5 USDT"}


def is_held(payer, name, words):
    payer.until(f"{name} is held", lambda: payer.payment(name).get("reason") == "approval_required")
    payment = payer.payment(name)
    assert words in payment["warning"] and words in payer.office.inbox.all()[payment["request"]]["text"]
    return payment["request"]


def test_a_removed_recipient_is_held_on_every_chain_also_if_it_was_waiting_or_the_journal_is_new(payer):
    office = payer.office
    office.load(recipients=[{"name": "Acme", "chain": chain, "address": to} for chain, to in ACME.items()])
    payer.start().solana.fund()
    payer.tron.fund()
    payer.gateway.refusals["/sign"] = 403, "frozen"
    for chain, amount in AMOUNTS.items():
        assert payer.order(f"acme on {chain}", amount, "Acme")["reason"] == "frozen"
    office.load()
    del payer.gateway.refusals["/sign"]
    for chain in ACME:
        is_held(payer, f"acme on {chain}", "REMOVED")

    payer.lose_disk()
    payer.gateway.refusals["/audit/rules?index=0"] = 503, "busy"
    payer.start()
    later, other = payer.order("later", to=ACME["ethereum"]), payer.order("other", to="0x" + "0d" * 20)
    assert [(each["state"], each.get("request")) for each in (later, other)] == [("waiting", None)] * 2
    assert not payer.gateway.signed and payer.order("named")["state"] == "sent"
    payer.gateway.refusals.clear()
    payer.reaches("other", "sent")
    office.approve(is_held(payer, "later", "REMOVED"))
    payer.reaches("later", "sent")

    # An intact signer needs no history from the gateway.
    payer.hide_log().restart()
    assert payer.order("unread", to="0x" + "0e" * 20)["state"] == "sent"
    refusal = payer.order("no approvers", "1 SOL", ACME["solana"])
    assert refusal["reason"] == "not_permitted" and "rules add recipient" in refusal["error"]


@pytest.mark.both_stores
def test_a_look_alike_of_a_name_a_wallet_an_earlier_row_or_an_earlier_recipient_is_held(payer):
    payer.office.load(wallets=[{"name": "reserve", "seed_type": "cold", "seed_data": "1"}])
    reserve = Wallet(payer.office.instance, wallet_name="reserve", chain="ethereum").call("/wallets/address")["address"]
    payer.start()
    recipients = [PAID, TWIN, f"0xa1a1{'cd' * 16}a1a1", f"{reserve[:6]}{'cd' * 16}{reserve[-4:]}".lower(), reserve,
                  PAID]
    rows = [{"id": f"row {place}", "to": to, "amount": f"0.{place + 1} ETH"} for place, to in enumerate(recipients)]
    checked = payer.signer.ask("payments/check", {"payments": rows})[1]["payments"]
    assert [each["forecast"] == "approval_required" for each in checked] == [False, True, True, True, False, False]
    assert ANN in checked[2]["warning"] and "reserve" in checked[3]["warning"]
    assert payer.order("test", to=PAID)["state"] == "sent"
    payer.restart()
    payer.until("it is accepted", lambda: "state" in payer.order("twin", to=TWIN))
    is_held(payer, "twin", "LOOK-ALIKE")
    assert payer.order("again", to=PAID)["state"] == "sent"


def test_send_and_json_rpc_hold_a_look_alike_of_an_imported_recipient_until_it_has_been_paid(payer):
    payer.start().mint()
    assert payer.order("test", to=PAID)["state"] == "sent"
    payer.settle()
    payer.lose_disk()
    page = payer.office.trial.run(payer.gateway.url, f"renclave send 0.5 ETH --to {TWIN} --id twin --yes --json "
                                                     f"--timeout 0 {payer.own_options}", 1)
    assert "approval_required" in page.stdout, page.stderr
    payer.start()
    assert payer.refusal(**transfer(TWIN, DOLLAR))["reason"] == "approval_required"
    payer.office.approve(is_held(payer, "twin", "LOOK-ALIKE"))
    payer.reaches("twin", "sent")
    assert payer.order("known by now", to=TWIN)["state"] == "sent"
