# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What a payment's recipient and amount must be, and what it reports once it is mined."""

import datetime
import decimal

from evm import DOLLAR, ETHER
from payer import ANN

DECIMALS = "0x313ce567"


def test_a_payment_on_solana_or_tron_reports_its_fee_and_its_block_time(payer, chain):
    payer.order("coin", f"1.5 {chain.coin}")
    payer.until("it is mined", lambda: chain.mine() or chain.mined())
    payment = payer.reaches("coin", "mined")
    fee, symbol = payment["fee"].split()
    assert (payment["quantity"], payment["symbol"], symbol) == ("1.5", chain.coin, chain.coin)
    assert decimal.Decimal(fee) * chain.unit == chain.fees()
    assert datetime.datetime.fromisoformat(payment["block_time"]).year >= 2020


def test_a_check_forecasts_the_approvals_that_a_payment_will_need(payer, chain):
    row = {"id": "large", "to": "Ann", "amount": f"2000 {chain.token}"}
    checked, = payer.signer.ask("payments/check", {"payments": [row]})[1]["payments"]
    assert checked["forecast"] == payer.signer.ask("payments", row)[1]["reason"] == "approval_required"


def test_an_evm_payment_reports_its_fee_and_its_block_time_and_cannot_be_cancelled(payer):
    sent = payer.start().order("coin", "0.5 ETH", note="Acme\0")
    payer.node.mine()
    payment = payer.reaches("coin", "mined")
    receipt = payer.node.honest("eth_getTransactionReceipt", [sent["transaction_id"]])
    block = payer.node.honest("eth_getBlockByNumber", [receipt["blockNumber"], False])
    fee = decimal.Decimal(payment["fee"].removesuffix(" ETH")) * ETHER
    assert fee == int(receipt["gasUsed"], 16) * int(receipt["effectiveGasPrice"], 16)
    assert datetime.datetime.fromisoformat(payment["block_time"]).timestamp() == int(block["timestamp"], 16)
    assert payment["note"] == "Acme" and payer.cancel("coin")["reason"] == "cannot_cancel"


def test_a_token_is_paid_if_it_reports_no_decimals_but_not_if_it_reports_others(payer):
    def reporting(result):
        payer.node.faults["eth_call"] = lambda call: (
            result if call[0]["data"] == DECIMALS else payer.node.honest("eth_call", call))

    payer.start().mint(30 * DOLLAR)
    reporting("0x")
    assert payer.order("too much", "31 USD", ANN)["reason"] == "insufficient_funds"
    assert payer.order("none", "5 USD", ANN)["state"] == "sent"
    reporting(f"0x{18:064x}")
    row = {"id": "others", "to": ANN, "amount": "6 USD"}
    checked, = payer.signer.ask("payments/check", {"payments": [row]})[1]["payments"]
    for refusal in payer.signer.ask("payments", row)[1], checked["error"]:
        assert (refusal["reason"], refusal["field"]) == ("out_of_range", "amount")
    assert len(payer.settle()) == 1 and payer.payment("others")["reason"] == "unknown_payment"


def test_misread_recipients_and_very_long_fields_are_refused(payer, subtests):
    payer.start().solana.fund()
    for field, order in (
            ("to", {"to": "GsKYD9sR79DZpzdjywKYdiqXe7PZowjFTHwvCWzaWWZF", "amount": "5 USDC"}),
            ("to", {"to": "41822b33ad87c148a0a20a5ba7cd5ebcaa68d36a18", "amount": "5 USDT", "chain": "tron"}),
            *((name, {name: "a" * 10**6}) for name in ("id", "to", "amount", "chain"))):
        with subtests.test(field):
            refusal = payer.order("bad", **order)
            assert (refusal["reason"], refusal["field"]) == ("out_of_range", field)
