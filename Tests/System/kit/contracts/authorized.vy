# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
# pragma version ~=0.4.3
"""
@notice A token that moves only by EIP-3009. Its domain has a version, as x402 demands.
"""

balanceOf: public(HashMap[address, uint256])
used: HashMap[address, HashMap[bytes32, bool]]


@external
def mint(to: address, amount: uint256):
    self.balanceOf[to] += amount


@external
def transferWithAuthorization(
    owner: address, to: address, amount: uint256, after: uint256, before: uint256, nonce: bytes32,
    v: uint8, r: bytes32, s: bytes32
):
    kind: bytes32 = keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)")
    domain: bytes32 = keccak256(abi_encode(kind, keccak256("USD Coin"), keccak256("2"), chain.id, self))
    kind = keccak256(
        concat(
            "TransferWithAuthorization(address from,address to,uint256 value,",
            "uint256 validAfter,uint256 validBefore,bytes32 nonce)"
        )
    )
    content: bytes32 = keccak256(abi_encode(kind, owner, to, amount, after, before, nonce))
    assert ecrecover(keccak256(concat(b"\x19\x01", domain, content)), v, r, s) == owner
    assert after < block.timestamp and block.timestamp < before and not self.used[owner][nonce]
    self.used[owner][nonce] = True
    self.balanceOf[owner] -= amount
    self.balanceOf[to] += amount
