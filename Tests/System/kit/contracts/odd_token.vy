# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
# pragma version ~=0.4.3
"""
@notice A token that returns false instead of reverting, and that can be told to emit no events.
"""

event Transfer:
    sender: indexed(address)
    receiver: indexed(address)
    amount: uint256


balanceOf: public(HashMap[address, uint256])
is_silent: bool


@external
def mint(to: address, amount: uint256):
    self.balanceOf[to] += amount


@external
def silence():
    self.is_silent = True


@external
def transfer(to: address, amount: uint256) -> bool:
    if self.balanceOf[msg.sender] < amount:
        return False
    self.balanceOf[msg.sender] -= amount
    self.balanceOf[to] += amount
    if not self.is_silent:
        log Transfer(sender=msg.sender, receiver=to, amount=amount)
    return True
