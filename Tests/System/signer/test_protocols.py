# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The requests of other programs, in the shapes that their sources give them."""

import json

import pytest
import rlp
from eth_account import Account
from eth_account.messages import encode_defunct, encode_typed_data
from eth_keys import keys
from eth_utils import keccak

INBOX = "0xff00000000000000000000000000000000000042"
HASH = "0x01" + "5a" * 31
PRICES = {"maxFeePerGas": "0x77359400", "maxPriorityFeePerGas": "0x3b9aca00"}
MAIL = {"types": {"EIP712Domain": [{"name": "name", "type": "string"}], "Mail": [{"name": "text", "type": "string"}]},
        "primaryType": "Mail", "domain": {"name": "Post"}, "message": {"text": "hello"}}


def decoded(raw, signer):
    """The type and the fields of a signed transaction, which must be the signer's."""
    raw = bytes.fromhex(raw[2:])
    assert Account.recover_transaction(raw) == signer.address
    return (0, rlp.decode(raw)) if raw[0] > 0x7f else (raw[0], rlp.decode(raw[1:]))


@pytest.mark.parametrize("blobs", [{}, {"blobVersionedHashes": [HASH], "blobFeeCap": "0x3"}], ids=["data", "blobs"])
def test_the_op_stack_gets_its_batch_signed(signer, blobs):
    """TransactionArgs in op-service/signer/transaction_args.go of ethereum-optimism/optimism, at 4f9dce5."""
    assert isinstance(signer.ask("", {"jsonrpc": "2.0", "id": 1, "method": "health_status"})[1]["result"], str)
    kind, fields = decoded(signer.result("eth_signTransaction", {
        "from": signer.address.lower(), "to": INBOX, "gas": "0x6000", "gasPrice": None, **PRICES, "value": "0x0",
        "nonce": "0x7", "data": None, "input": "0x00c0ffee", "accessList": [], "chainId": "0x1", **blobs}), signer)
    assert kind == (3 if blobs else 2) and (fields[1], fields[7]) == (b"\7", bytes.fromhex("00c0ffee"))


def from_geth(signer, **fields):
    """SendTxArgs, as SignTx in accounts/external/backend.go of ethereum/go-ethereum fills it."""
    return {"from": signer.address, "to": INBOX, "gas": "0x6000", "gasPrice": None, "maxFeePerGas": None,
            "maxPriorityFeePerGas": None, "value": "0x0", "nonce": "0x0", "input": "0x01", "chainId": "0x1"} | fields


def encoded(tx):
    """What go-ethereum makes of `tx`. It ignores `raw`."""
    def item(value):
        return [*map(item, value)] if isinstance(value, list) else bytes.fromhex(value[2:])

    def numbers(*names):
        return [int(tx[name], 16) for name in names]

    kind = int(tx["type"], 16)
    fields = numbers(*["chainId"] * (kind > 0), "nonce", *(reversed(PRICES) if kind > 1 else ["gasPrice"]), "gas")
    fields += [item(tx["to"]), *numbers("value"), item(tx["input"])]
    if kind > 0:
        fields.append([item([each["address"], each["storageKeys"]]) for each in tx["accessList"]])
    if kind == 3:
        fields += [*numbers("maxFeePerBlobGas"), item(tx["blobVersionedHashes"])]
    return "0x" + (bytes([kind] * (kind > 0)) + rlp.encode(fields + numbers("v", "r", "s"))).hex()


@pytest.mark.parametrize(("kind", "fields"), [
    (0, {"gasPrice": "0x5"}), (1, {"gasPrice": "0x5", "accessList": [{"address": INBOX, "storageKeys": [HASH]}]}),
    (2, PRICES | {"accessList": []}),
    (3, PRICES | {"accessList": [], "maxFeePerBlobGas": "0x3", "blobVersionedHashes": [HASH]})])
def test_geth_gets_each_type_of_transaction_as_an_object(signer, kind, fields):
    assert signer.result("account_version") and signer.result("account_list") == signer.result("eth_accounts")
    signed = signer.result("account_signTransaction", from_geth(signer, **fields))
    assert decoded(signed["raw"], signer)[0] == kind and encoded(signed["tx"]) == signed["raw"]
    assert signed["tx"]["hash"] == "0x" + keccak(hexstr=signed["raw"]).hex()


def test_2_mib_of_blobs_pass_and_the_enclave_gets_none(signer, gateway):
    """Arbitrum's poster also sends gasPrice beside the other prices."""
    request = from_geth(signer, **PRICES, gasPrice="0x77359400", maxFeePerBlobGas="0x3",
                        blobVersionedHashes=[HASH] * 16,
                        blobs=["0x" + "00" * 131072] * 16, commitments=["0x" + "00" * 48] * 16,
                        proofs=["0x" + "00" * 48] * 128 * 16)
    assert decoded(signer.result("eth_signTransaction", request), signer)[0] == 3
    assert [len(body) < 2000 for _, body in gateway.bodies] == [True]


def test_ethrex_gets_its_bytes_signed(signer):
    """RemoteSigner in crates/l2/networking/rpc/signer.rs of lambdaclass/ethrex, at 0a1860a."""
    listed = [keys.PublicKey(bytes.fromhex(key[2:])) for key in signer.ask("api/v1/eth1/publicKeys")[1]]
    assert [key.to_checksum_address() for key in listed] == signer.result("eth_accounts")
    path = f"api/v1/eth1/sign/{listed[1].to_bytes().hex()}"
    fields = [1, 0, 1, 2, 30000, bytes.fromhex(INBOX[2:]), 0, b"batch", []]
    payload = b"\2" + rlp.encode(fields)
    status, text = signer.ask(path, f'{{"data": "0x{payload.hex()}"}}')
    signature = bytes.fromhex(text[2:])
    assert status == 200 and listed[1] == keys.Signature(
        signature[:64] + bytes([signature[64] - 27])).recover_public_key_from_msg(payload)
    # Bytes that are no transaction, one that is valid on every chain, and one whose hash would be another.
    for other in b"hello", rlp.encode([0, 1, 21000, fields[5], 0, b""]), b"\2" + rlp.encode([*fields, 0, 0, 0]):
        assert signer.ask(path, {"data": "0x" + other.hex()})[0] in (400, 422)
    assert signer.ask(f"api/v1/eth1/sign/{'11' * 64}", {"data": payload.hex()})[0] == 404
    assert signer.ask("upcheck") == (200, "OK") and signer.ask("healthcheck")[1]["outcome"] == "UP"


@pytest.mark.parametrize(("data", "message"), [("0x00ff", b"\0\xff"), ("00ff", b"00ff"), ("héllo", "héllo".encode())])
def test_each_method_for_messages_gives_the_same_signature(signer, data, message):
    signature, = {signer.result(*call) for call in (
        ("eth_sign", signer.address, data), ("personal_sign", data, signer.address.lower()),
        ("account_signData", "text/plain", signer.address, data))}
    assert Account.recover_message(encode_defunct(message), signature=signature) == signer.address


def test_each_method_for_typed_data_gives_the_same_signature(signer):
    signature, = {signer.result(*call) for call in (
        ("eth_signTypedData", signer.address, MAIL), ("eth_signTypedData_v4", signer.address, json.dumps(MAIL)),
        ("account_signTypedData", signer.address, MAIL),
        ("account_signData", "data/typed", signer.address, "0x" + json.dumps(MAIL).encode().hex()))}
    assert Account.recover_message(encode_typed_data(full_message=MAIL), signature=signature) == signer.address


def test_the_wallet_calls_need_no_header_and_no_wallet(bench, signer):
    direct = bench.members.caller(bench.instance, **signer.source)
    for route, fields in (("derive-address", {"chain": "solana", "count": 2}), ("derive-account", {"chain": "bitcoin"}),
                          ("sign", {"chain": "ethereum", "message": "hello"})):
        status, answer = signer.ask(route, fields)
        varying = {"proof": None, "receipt": None}
        assert status == 200 and answer | varying == direct.call(f"/{route}", **fields) | varying
    sealed = signer.ask("wallets", {})[1]["wallet"]
    assert signer.ask("derive-address", {"wallet": sealed, "chain": "ethereum"})[1]["address"] != signer.address
    assert signer.ask("sign", {"chain": "solana", "message": "hello"})[1]["reason"] == "not_permitted"
    assert signer.ask("wallets/export", {"recipient": "04"})[0] == 403


def test_sealed_and_derived_wallets_are_served_together(bench):
    sealed = bench.sealed("one.wallet")
    bench.load({"name": "sealed", "callers": ["payouts"], "wallets": [sealed["wallet_id"]], "chain": "ethereum",
                "allows": ["message"]})
    with bench.signer("one.wallet", "--count", "2", "--chain-id", "5") as signer:
        addresses = signer.result("eth_accounts")
        assert len(set(addresses)) == 4 and signer.result("eth_chainId") == "0x5"
        for address in addresses:
            signature = signer.result("eth_sign", address, "0x01")
            assert Account.recover_message(encode_defunct(b"\1"), signature=signature) == address
        assert signer.ask("derive-address", {"chain": "ethereum"})[1]["address"] == addresses[0]
