# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
# pragma version ~=0.4.3
"""
@notice Takes ether as WETH does, and tokens by methods with a tuple and an array.
"""

from ethereum.ercs import IERC20

struct Order:
    asset: address
    amount: uint256

struct Payment:
    to: address
    amount: uint256

shares: public(HashMap[address, uint256])


@external
@payable
def deposit():
    self.shares[msg.sender] += msg.value


@external
def supply(order: Order, onBehalfOf: address, label: String[64]):
    assert extcall IERC20(order.asset).transferFrom(msg.sender, self, order.amount)
    self.shares[onBehalfOf] += order.amount


@external
def payAll(asset: address, payments: DynArray[Payment, 32]):
    for payment: Payment in payments:
        assert extcall IERC20(asset).transferFrom(msg.sender, payment.to, payment.amount)
