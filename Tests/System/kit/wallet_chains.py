# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Random transactions of three chains for test_wallets.py. Libraries that others wrote build and verify them.

Each function gets a wallet and a source of randomness. It checks that the library accepts the signed transaction and
refuses it with one field changed, and that the enclave refuses a spoiled request.
"""

import base64

import rlp
from embit import bip32, ec, script
from embit.finalizer import finalize_psbt
from embit.psbt import PSBT, DerivationPath
from embit.transaction import Transaction, TransactionInput, TransactionOutput
from eth_account import Account
from eth_account.messages import encode_typed_data
from eth_utils import to_checksum_address
from solders.compute_budget import set_compute_unit_price
from solders.hash import Hash
from solders.instruction import AccountMeta, Instruction
from solders.keypair import Keypair
from solders.message import Message, MessageV0, to_bytes_versioned
from solders.pubkey import Pubkey
from solders.system_program import transfer
from solders.transaction import VersionedTransaction

SCRIPTS = {44: script.p2pkh, 49: lambda key: script.p2sh(script.p2wpkh(key)), 84: script.p2wpkh, 86: script.p2tr}


def number(random, bits):
    """A number of any length up to this one."""
    return random.getrandbits(random.randint(0, bits))


def ethereum(wallet, random):
    path, kind = f"m/44'/60'/0'/0/{random.randrange(20)}", random.randrange(3)
    to = to_checksum_address(random.randbytes(20))
    fields = {"chainId": number(random, 40) + 1, "nonce": number(random, 63), "gas": number(random, 63), "to": to,
              "value": number(random, 256), "data": "0x" + random.randbytes(number(random, 9)).hex()}
    tip, price = sorted(number(random, 90) for _ in range(2))
    fields |= {"maxFeePerGas": price, "maxPriorityFeePerGas": tip} if kind == 2 else {"gasPrice": price}
    if kind:
        keys = ["0x" + random.randbytes(32).hex() for _ in range(random.randrange(3))]
        fields |= {"type": kind, "accessList": [{"address": to, "storageKeys": keys}] * random.randrange(3)}
    signed = wallet.call("/sign", chain="ethereum", path=path, transaction=fields)
    raw = bytes.fromhex(signed["signed_transaction"][2:])
    expected = Account.sign_transaction(fields, wallet.key(path).secret)
    assert (raw, signed["transaction_id"]) == (expected.raw_transaction, expected.hash.to_0x_hex()), fields
    assert Account.recover_transaction(raw) == signed["address"]
    head = raw[:bool(kind)]
    parts, place = rlp.decode(raw[len(head):]), random.randrange(3)
    parts[place] = int.from_bytes(parts[place]) + 1
    assert Account.recover_transaction(head + rlp.encode(parts)) != signed["address"]
    reason, spoiled = random.choice([
        ("already_signed", raw.hex()), ("already_signed", fields | {"r": 1}), ("bad_chain_id", fields | {"chainId": 0}),
        ("out_of_range", fields | {"nonce": 1 << 64}), ("out_of_range", fields | {"value": 1 << 256}),
        ("foreign_key", fields | {"from": to}), ("not_supported", fields | {"type": 5}),
        ("missing_field", fields | {"to": None, "data": "0x"}),
        ("bad_encoding", fields | {"to": "0x9858efFD232B4033E47d90003D41EC34EcaEda94"})])
    wallet.refuses(reason, "/sign", chain="ethereum", path=path, transaction=spoiled)


def typed_data(wallet, random):
    types = {}

    def draw(depth):
        """A type, and a function that makes a value of it."""
        size = random.randint(1, 32)
        if depth == 0 or (depth < 3 and random.random() < 0.25):
            name, fields = f"T{random.getrandbits(40)}", {f"f{n}": draw(depth + 1) for n in range(size % 4 + 1)}
            types[name] = [{"name": field, "type": kind} for field, (kind, _) in fields.items()]
            return name, lambda: {field: make() for field, (_, make) in fields.items()}
        if depth < 3 and random.random() < 0.25:
            kind, make = draw(depth + 1)
            return f"{kind}[{size % 3 or ''}]", lambda: [make() for _ in range(size % 3 or random.randrange(3))]
        return random.choice([
            (f"uint{8 * size}", lambda: number(random, 8 * size)), ("bool", lambda: random.random() < 0.5),
            (f"int{8 * size}", lambda: number(random, 8 * size) - (1 << 8 * size - 1)),
            (random.choice(["bytes", f"bytes{size}"]), lambda: "0x" + random.randbytes(size).hex()),
            ("address", lambda: "0x" + random.randbytes(20).hex()), ("string", lambda: 'é"\n😀' * size)])

    name, make = draw(0)
    data = {"types": types, "primaryType": name, "domain": {"name": "test", "chainId": 1}, "message": make()}
    signed = wallet.call("/sign", chain="ethereum", typed_data=data)
    signature = bytes.fromhex(signed["signature"])
    assert Account.recover_message(encode_typed_data(full_message=data), signature=signature) == signed["address"], data
    data["domain"]["chainId"] = 2
    assert Account.recover_message(encode_typed_data(full_message=data), signature=signature) != signed["address"]
    data["domain"]["chainId"], data["message"]["unsigned"] = 1, 1
    again = wallet.call("/sign", chain="ethereum", typed_data=data)
    assert again["signature"] == signed["signature"] and "message.unsigned" in again["hint"]


def claim(scope, wallet, path, key=None):
    """Say in an input or output that a key is the wallet's at this path."""
    key, origin = key or wallet.public_key(path), DerivationPath(wallet.fingerprint, bip32.parse_path(path))
    if path.startswith("m/86"):
        scope.taproot_bip32_derivations[key] = [], origin
    else:
        scope.bip32_derivations[key] = origin


def psbt_of(wallet, random, purposes, coin=0, change_key=None):
    """Spend 1 coin for each purpose: 0.25 go to a stranger, 1000 satoshis are the fee, the rest is change."""
    paths = [f"m/{purpose}'/{coin}'/0'/0/{random.randrange(5)}" for purpose in purposes]
    previous = [Transaction(vin=[TransactionInput(random.randbytes(32), 0)], vout=[
        TransactionOutput(10**8, SCRIPTS[purpose](wallet.public_key(path)))] * random.randint(1, 3))
        for purpose, path in zip(purposes, paths)]
    change = f"m/{purposes[0]}'/{coin}'/0'/1/0"
    psbt = PSBT(Transaction(
        random.randint(1, 2),
        [TransactionInput(each.txid(), len(each.vout) - 1, sequence=number(random, 31) + 1) for each in previous],
        [TransactionOutput(25 * 10**6, script.Script(b"\0\x14" + random.randbytes(20))),
         TransactionOutput(len(paths) * 10**8 - 25_001_000,
                           SCRIPTS[purposes[0]](change_key or wallet.public_key(change)))], number(random, 32)))
    claim(psbt.outputs[1], wallet, change, change_key)
    for scope, path, each in zip(psbt.inputs, paths, previous):
        claim(scope, wallet, path)
        scope.non_witness_utxo, scope.witness_utxo = each, None if path.startswith("m/44") else each.vout[0]
    return psbt


def holds(psbt, final, index):
    """Whether an input's signature is valid."""
    scope = psbt.inputs[index]
    if scope.is_taproot:
        signature = final.vin[index].witness.items[0]
        key = ec.PublicKey.from_xonly(scope.script_pubkey.data[2:])
        assert signature[64:] == (b"\1" if scope.sighash_type else b"")
        return key.schnorr_verify(ec.SchnorrSig(signature[:64]), psbt.sighash(index, sighash=scope.sighash_type or 0))
    (key, signature), = scope.partial_sigs.items()
    assert key in scope.bip32_derivations and signature[-1] == 1
    return key.verify(ec.Signature.parse(signature[:-1]), psbt.sighash(index))


def bitcoin(wallet, random):
    coin, purposes = random.randrange(2), random.choices(list(SCRIPTS), k=random.randint(1, 3))
    psbt, chain = psbt_of(wallet, random, purposes, coin), ("bitcoin", "bitcoin_testnet")[coin]
    for scope in psbt.inputs:
        scope.sighash_type = random.choice([None, 1])
        if set(purposes) == {86} or purposes in ([49], [84]):
            scope.non_witness_utxo = random.choice([None, scope.non_witness_utxo])
    answer = wallet.call("/sign", chain=chain, transaction=psbt.to_string())
    signed, final = PSBT.from_string(answer["psbt"]), Transaction.from_string(answer["signed_transaction"])
    assert signed.tx.serialize() == psbt.tx.serialize() and final.txid().hex() == answer["transaction_id"]
    assert all(holds(signed, final, index) for index in range(len(purposes))), answer
    for scope, done in zip(signed.inputs, final.vin):
        if scope.is_taproot:  # embit does not know this entry of BIP371
            assert done.witness.items == [scope.unknown[b"\x13"]]
            scope.final_scriptwitness = done.witness
    assert finalize_psbt(signed).serialize() == final.serialize(), answer
    changed = PSBT.from_string(answer["psbt"])
    random.choice(changed.outputs).value -= 1
    assert not any(holds(changed, final, index) for index in range(len(purposes)))
    reason, spoiled = spoiled_psbt(wallet, random, coin) if random.random() < 0.9 else ("already_signed", changed)
    wallet.refuses(reason, "/sign", chain=chain, transaction=spoiled.to_string())


def spoiled_psbt(wallet, random, coin):
    """The reason for which a PSBT must be refused, and that PSBT."""
    psbt = psbt_of(wallet, random, [random.choice(list(SCRIPTS)), 84], coin)
    last = psbt.inputs[1]
    less = TransactionOutput(10**8 - 1, last.script_pubkey)
    match random.randrange(10):
        case 0:
            return "wrong_coin_type", psbt_of(wallet, random, [84], 1 - coin)
        case 1:  # the "change" is a stranger's
            return "foreign_key", psbt_of(wallet, random, [84], coin, change_key=wallet.public_key("m/0"))
        case 2:  # a lie about the other input's amount
            reason, last.non_witness_utxo, last.witness_utxo = "missing_utxo", None, less
        case 3:
            reason, last.witness_utxo = "wrong_utxo", less
        case 4:
            reason, last.non_witness_utxo.locktime = "wrong_utxo", 1
        case 5:
            reason, last.non_witness_utxo, last.witness_utxo = "missing_utxo", None, None
        case 6:
            reason, last.sighash_type = "bad_sighash", random.choice([2, 3, 0x81, 0x83])
        case 7:
            reason, next(iter(last.bip32_derivations.values())).derivation[4] = "foreign_key", 99
        case 8:
            reason, psbt.outputs[0].value = "bad_transaction", 10**9
        case _:  # a signature for P2PKH covers no amount
            reason, psbt = "missing_utxo", psbt_of(wallet, random, [44], coin)
            psbt.inputs[0].witness_utxo, psbt.inputs[0].non_witness_utxo = psbt.inputs[0].utxo, None
    return reason, psbt


def solana(wallet, random):
    path = f"m/44'/501'/{random.randrange(20)}'/0'"
    payer = Keypair.from_seed_and_derivation_path(wallet.seed, path).pubkey()
    others = [Pubkey(random.randbytes(32)) for _ in range(3)]
    instructions = random.choices([
        transfer({"from_pubkey": payer, "to_pubkey": others[0], "lamports": number(random, 64)}),
        set_compute_unit_price(number(random, 64)),
        Instruction(others[1], random.randbytes(number(random, 8)), [AccountMeta(others[2], False, True)])], k=3)
    is_legacy = random.random() < 0.5
    message, changed = (Message.new_with_blockhash(instructions, payer, blockhash) if is_legacy
                        else MessageV0.try_compile(payer, instructions, [], blockhash)
                        for blockhash in (Hash(random.randbytes(32)), Hash.default()))
    raw = to_bytes_versioned(message)
    answer = wallet.call("/sign", chain="solana", path=path, transaction=base64.b64encode(raw).decode())
    signed = VersionedTransaction.from_bytes(base64.b64decode(answer["signed_transaction"]))
    assert signed.message == message and signed.verify_with_results() == [True]
    assert (answer["address"], answer["transaction_id"]) == (str(payer), str(signed.signatures[0]))
    assert VersionedTransaction.populate(changed, signed.signatures).verify_with_results() == [False]
    reason, spoiled = random.choice([
        ("message_is_transaction", {"message": {"hex": raw.hex()}}), ("not_supported", {"digest": "00" * 32}),
        *((reason, {"transaction": base64.b64encode(data).decode()}) for reason, data in (
            ("trailing_bytes", raw + b"\0"), ("bad_transaction", raw[:-1]), ("already_signed", bytes(signed)),
            ("foreign_key", raw.replace(bytes(payer), random.randbytes(32)))))])
    wallet.refuses(reason, "/sign", chain="solana", path=path, **spoiled)
