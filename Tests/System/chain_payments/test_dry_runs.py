# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A dry run refuses what its payment would refuse."""


def test_tokens_without_coins_for_their_fee_are_refused_on_every_family(payer):
    payer.start().mint()
    payer.node.set_balance(payer.address, 1)
    payer.solana.fund(coins=0.002)
    payer.tron.fund(coins=1)
    rows = [{"id": chain, "to": "Ann", "amount": amount, "chain": chain}
            for chain, amount in (("1337", "1 USD"), ("solana", "1 USDC"), ("tron", "1 USDT"))]
    checked = payer.signer.ask("payments/check", {"payments": rows, "ask_node": True})[1]["payments"]
    assert [each["forecast"] for each in checked] == ["node_refused"] * 3
    assert all("insufficient funds" in each["explanation"] for each in checked)
    assert [payer.signer.ask("payments", row)[1]["reason"] for row in rows] == ["insufficient_funds"] * 3
