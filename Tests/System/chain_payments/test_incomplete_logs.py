# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A part of the audit log that is missing for Solana and Tron, where no nonce shows it."""

import shutil

from chain_payer import ChainOffice, ChainPayer
from fleet_faults import after, log_of, rotate


def test_an_old_journal_asks_for_the_archive_in_which_another_has_paid(trial, members, instance, folder, stack):
    payer = ChainPayer(ChainOffice(members, instance), folder, stack)
    alices, bobs = payer.state, folder / "bob"
    for chain in payer.solana, payer.tron:
        chain.fund()
    assert payer.start().order("first", "1 SOL")["state"] == "sent"
    payer.solana.mine()
    payer.stop()
    payer.state = bobs
    paid = payer.start().order("a", "2 SOL")["transaction_id"]
    payer.solana.mine()
    payer.stop()
    rotate(instance, 1)
    trial.run(instance.url, f"mkdir archive; renclave audit archive {log_of(instance)} --to archive "
                            f"--before {after(days=1)}")

    payer.state = alices
    assert "are archived" in payer.start().order("a", "2 SOL")["error"]
    assert payer.order("unused there", "1 TRX")["state"] == "sent"
    with payer.mining(payer.solana.mine, payer.tron.mine):
        payer.tool("recover --archive archive")
    assert payer.order("a", "2 SOL")["transaction_id"] == paid
    assert payer.order("b", "3 SOL")["state"] == "sent" and len(payer.gateway.signed) == 4


def test_an_unexplained_evm_nonce_stops_every_chain_of_a_new_journal(payer):
    payer.start().stop()
    shutil.rmtree(payer.state)
    with payer.node.lock, payer.node.chain.edited() as state:
        state.set_nonce(bytes.fromhex(payer.address[2:]), 1)
    payer.start()
    for chain, amount in (payer.solana, "1 SOL"), (payer.tron, "1 TRX"):
        chain.fund()
        assert f"{payer.address} has sent transactions" in payer.order(amount, amount)["error"]
    payer.restart()
    assert payer.order("1 SOL", "1 SOL")["reason"] == "needs_confirmation" and not payer.gateway.signed
    payer.tool("confirm --yes")
    assert [payer.order(amount, amount)["state"] for amount in ("1 SOL", "1 TRX", "0.1 ETH")] == ["sent"] * 3
