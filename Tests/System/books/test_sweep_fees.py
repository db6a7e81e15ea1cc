# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The fees of sweeping a chain's coin have their own budget."""

import json


def test_a_coin_is_swept_only_while_its_fee_budget_has_room(on_evm):
    ledger = on_evm.ledger

    def left(name):
        budgets = json.loads(on_evm.run("renclave budget show --json").stdout)["budgets"]
        return next(float(each["left"].split()[0]) for each in budgets if each["name"] == name)

    for customer in 1, 2:
        ledger.deposit(on_evm.deposit_address(customer), coins=20)
    assert on_evm.sweep("--data 1", ledger.coin)["1"]["state"] == "swept"
    fees = f"sweep ETH on chain {ledger.name}, fees"
    assert 9.9 < left(fees) < 10
    on_evm.run("renclave rules budget 0.0000001 ETH --only-fees")
    on_evm.change_rules()
    assert fees in json.dumps(on_evm.sweep("--data 2", ledger.coin, code=1)["2"])
    assert ledger.coins(on_evm.deposit_address(2)) == 20 * ledger.unit
