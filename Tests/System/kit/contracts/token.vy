# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
# pragma version ~=0.4.3
"""
@notice A token with six decimals, permits (EIP-2612) and transfers with authorization (EIP-3009).
"""

event Transfer:
    sender: indexed(address)
    receiver: indexed(address)
    amount: uint256


decimals: public(constant(uint8)) = 6
balanceOf: public(HashMap[address, uint256])
allowance: public(HashMap[address, HashMap[address, uint256]])
nonces: public(HashMap[address, uint256])
used: HashMap[address, HashMap[bytes32, bool]]


@external
def mint(to: address, amount: uint256):
    self.balanceOf[to] += amount


@internal
def move(owner: address, to: address, amount: uint256):
    self.balanceOf[owner] -= amount
    self.balanceOf[to] += amount
    log Transfer(sender=owner, receiver=to, amount=amount)


@external
def transfer(to: address, amount: uint256) -> bool:
    self.move(msg.sender, to, amount)
    return True


@external
def approve(spender: address, amount: uint256) -> bool:
    self.allowance[msg.sender][spender] = amount
    return True


@external
def transferFrom(owner: address, to: address, amount: uint256) -> bool:
    self.allowance[owner][msg.sender] -= amount
    self.move(owner, to, amount)
    return True


@internal
@view
def signer(content: bytes32, v: uint8, r: bytes32, s: bytes32) -> address:
    kind: bytes32 = keccak256("EIP712Domain(string name,uint256 chainId,address verifyingContract)")
    domain: bytes32 = keccak256(abi_encode(kind, keccak256("Dollar"), chain.id, self))
    return ecrecover(keccak256(concat(b"\x19\x01", domain, content)), v, r, s)


@external
def permit(owner: address, spender: address, amount: uint256, deadline: uint256, v: uint8, r: bytes32, s: bytes32):
    kind: bytes32 = keccak256("Permit(address owner,address spender,uint256 value,uint256 nonce,uint256 deadline)")
    content: bytes32 = keccak256(abi_encode(kind, owner, spender, amount, self.nonces[owner], deadline))
    assert self.signer(content, v, r, s) == owner
    assert block.timestamp <= deadline
    self.nonces[owner] += 1
    self.allowance[owner][spender] = amount


@external
def transferWithAuthorization(
    owner: address, to: address, amount: uint256, after: uint256, before: uint256, nonce: bytes32,
    v: uint8, r: bytes32, s: bytes32
):
    kind: bytes32 = keccak256(
        concat(
            "TransferWithAuthorization(address from,address to,uint256 value,",
            "uint256 validAfter,uint256 validBefore,bytes32 nonce)"
        )
    )
    assert self.signer(keccak256(abi_encode(kind, owner, to, amount, after, before, nonce)), v, r, s) == owner
    assert after < block.timestamp and block.timestamp < before and not self.used[owner][nonce]
    self.used[owner][nonce] = True
    self.move(owner, to, amount)
