# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Transactions of the Cosmos Hub and Osmosis, against cosmpy."""

import base64
import random

import pytest
from chain_trial import (
    UNREAD,
    action,
    compare,
    compare_random,
    if_known,
    memo,
    number,
    refuses,
    replaced,
    to_base64,
    words,
)
from cosmos_account import USDC, CosmosAccount, packed
from cosmpy.protos.cosmos.authz.v1beta1 import tx_pb2 as authz
from cosmpy.protos.cosmos.bank.v1beta1 import tx_pb2 as bank
from cosmpy.protos.cosmos.distribution.v1beta1 import tx_pb2 as distribution
from cosmpy.protos.cosmos.feegrant.v1beta1 import feegrant_pb2 as allowances
from cosmpy.protos.cosmos.feegrant.v1beta1 import tx_pb2 as feegrant
from cosmpy.protos.cosmos.gov.v1 import tx_pb2 as gov
from cosmpy.protos.cosmos.staking.v1beta1 import tx_pb2 as staking
from cosmpy.protos.cosmos.tx.v1beta1.tx_pb2 import AuthInfo, SignDoc, TxBody
from cosmpy.protos.cosmwasm.wasm.v1 import tx_pb2 as wasm
from cosmpy.protos.ibc.applications.transfer.v1 import tx_pb2 as ibc
from google.protobuf import descriptor_pool, message_factory
from google.protobuf.any_pb2 import Any
from google.protobuf.json_format import MessageToDict, MessageToJson
from signer_process import run_example

COSMOS, OSMOSIS = CosmosAccount(), CosmosAccount("osmosis")
NOBLE, CELESTIA = CosmosAccount(other=("noble", "noble-1")), CosmosAccount(other=("celestia", "celestia"))
FRIEND = COSMOS.stranger(random.Random(0))
AUTHENTICATOR = "/osmosis.smartaccount.v1beta1.MsgAddAuthenticator"  # cosmpy has no messages of Osmosis


def coins(account, rng):
    denoms = rng.sample(["uatom", "uosmo", USDC, f"factory/{account.stranger(rng)}/gold"], rng.choice([1, 1, 2, 3]))
    return [account.coins(number(rng, 120), denom) for denom in sorted(denoms)]


def send(account, rng):
    return bank.MsgSend(from_address=account.address, to_address=account.stranger(rng), amount=coins(account, rng))


def multi_send(account, rng):
    outputs, sums = [{"address": account.stranger(rng), "coins": coins(account, rng)} for _ in range(3)], {}
    for coin in (coin for output in outputs for coin in output["coins"]):
        sums[coin["denom"]] = sums.get(coin["denom"], 0) + int(coin["amount"])
    return bank.MsgMultiSend(outputs=outputs, inputs=[
        {"address": account.address, "coins": [account.coins(sums[denom], denom) for denom in sorted(sums)]}])


def stake(account, rng):
    own, validator = {"delegator_address": account.address}, account.validator(rng)
    amount = {"amount": account.coins(number(rng, 80))}
    return rng.choice([
        staking.MsgDelegate(validator_address=validator, **own, **amount),
        staking.MsgUndelegate(validator_address=validator, **own, **amount),
        staking.MsgBeginRedelegate(validator_src_address=account.validator(rng), validator_dst_address=validator,
                                   **own, **amount),
        distribution.MsgWithdrawDelegatorReward(validator_address=validator, **own)])


def grant(account, rng):
    sender = account.address.encode()
    return rng.choice([
        packed(account.grant(account.stranger(rng))),
        packed(feegrant.MsgGrantAllowance(granter=account.address, grantee=account.stranger(rng),
                                          allowance=packed(allowances.BasicAllowance()))),
        Any(type_url=AUTHENTICATOR, value=bytes([10, len(sender)]) + sender + b"\x12\x15SignatureVerification")])


def nested(account, rng):
    message = rng.choice([grant(account, rng), packed(send(account, rng))])
    for _ in range(rng.randint(1, 3)):
        message = packed(rng.choice([authz.MsgExec(grantee=account.address, msgs=[message]),
                                     gov.MsgSubmitProposal(proposer=account.address, messages=[message], title="x")]))
    return message


def other(account, rng):
    own, stranger = account.address, account.stranger(rng)
    return rng.choice([
        gov.MsgVote(proposal_id=number(rng), voter=own, option=1), authz.MsgRevoke(granter=own, grantee=stranger),
        distribution.MsgSetWithdrawAddress(delegator_address=own, withdraw_address=stranger),
        account.transfer(stranger, 5, memo='{"forward":{}}'),
        wasm.MsgExecuteContract(sender=own, contract=stranger, msg=b'{"swap":{}}', funds=coins(account, rng))])


def ibc_transfer(account, rng):
    return account.transfer(
        rng.choice([COSMOS, OSMOSIS, NOBLE]).stranger(rng), number(rng, 120), rng.choice([None, USDC]),
        source_channel=f"channel-{number(rng, 64) - 1}", memo=rng.choice(["", words(rng, 256)]),
        timeout_timestamp=number(rng) - 1,
        timeout_height=rng.choice([None, {}, {"revision_number": number(rng), "revision_height": number(rng)}]))


def with_first(build):
    def transaction(account, rng):
        more = [rng.choice([send, stake])(account, rng) for _ in range(rng.choice([0, 0, 1, 3]))]
        parts = account.parts(build(account, rng), *more, sequence=number(rng, 64) - 1,
                              memo=rng.choice(["", words(rng, 256)]), timeout_height=rng.choice([0, number(rng)]))
        parts.auth_info.ClearField("fee")
        parts.auth_info.fee.gas_limit = number(rng, 30)
        for coin in rng.choice([[], coins(account, rng), *[[account.coins(number(rng, 30))]] * 3]):
            parts.auth_info.fee.amount.add(**coin)
        return account.document(parts, account_number=number(rng, 64) - 1,
                                chain_id=rng.choice([account.chain_id, "provider", "osmo-test-5", "7"]))

    return transaction


def unpacked(message):
    descriptor = descriptor_pool.Default().FindMessageTypeByName(message.type_url[1:])
    return message_factory.GetMessageClass(descriptor).FromString(message.value)


def transfer(account, word, to, coin):
    return action(word, to, coin.amount, "coin" if coin.denom == account.denom else coin.denom)


def actions_of(account, message):
    if message.type_url == AUTHENTICATOR:
        return [action("delegate")]
    match fields := unpacked(message):
        case bank.MsgSend():
            return [transfer(account, "pay", fields.to_address, coin) for coin in fields.amount]
        case bank.MsgMultiSend():
            return [transfer(account, "pay", each.address, coin) for each in fields.outputs for coin in each.coins]
        case ibc.MsgTransfer() if "{" not in fields.memo:
            note = [memo(fields.memo.encode())] * bool(fields.memo)
            return [transfer(account, "pay", fields.receiver, fields.token), *note]
        case staking.MsgDelegate():
            return [transfer(account, "stake", fields.validator_address, fields.amount)]
        case staking.MsgBeginRedelegate():
            return [transfer(account, "stake", fields.validator_dst_address, fields.amount)]
        case staking.MsgUndelegate():
            return [transfer(account, "unstake", if_known(fields.validator_address), fields.amount)]
        case distribution.MsgWithdrawDelegatorReward():
            return [action("unstake", if_known(fields.validator_address))]
        case authz.MsgGrant() | feegrant.MsgGrantAllowance():
            return [action("delegate", if_known(fields.grantee))]
        case authz.MsgExec(msgs=[inner]) | gov.MsgSubmitProposal(messages=[inner]):
            return [each for each in actions_of(account, inner) if each["action"] == "delegate"] + [UNREAD]
    return [UNREAD]


def decode(account, transaction):
    document = SignDoc.FromString(base64.b64decode(transaction))
    body, fee = TxBody.FromString(document.body_bytes), AuthInfo.FromString(document.auth_info_bytes).fee
    actions = [each for message in body.messages for each in actions_of(account, message)]
    actions += [transfer(account, "pay", "the validators", coin) for coin in fee.amount if coin.denom != account.denom]
    return {"from": account.address, "chain_id": document.chain_id,
            "fee": sum(int(coin.amount) for coin in fee.amount if coin.denom == account.denom),
            "actions": actions + [memo(body.memo.encode())] * bool(body.memo)}


@pytest.mark.random
def test_random_transactions_are_read_as_cosmpy_reads_them_and_it_accepts_their_signatures(wallet):
    weights = {send: 6, ibc_transfer: 2, multi_send: 2, stake: 4, grant: 2, nested: 2, other: 2}
    kinds = {with_first(build): weight for build, weight in weights.items()}
    assert compare_random(wallet, [COSMOS, OSMOSIS], kinds, decode) == {
        "pay", "stake", "unstake", "delegate", "unread", "memo"}


@pytest.mark.random
def test_random_transactions_of_chains_with_other_prefixes_are_read_and_signed(wallet):
    kinds = {with_first(build): 1 for build in (send, ibc_transfer, multi_send, stake)}
    assert {"pay", "memo"} <= compare_random(wallet, [NOBLE, CELESTIA], kinds, decode)


@pytest.mark.parametrize("account_number", [0, 4711, 2**64 - 1])
def test_a_sign_doc_as_json_is_signed_as_its_bytes(wallet, account_number):
    transaction = COSMOS.document(COSMOS.parts(COSMOS.send(FRIEND, 5)), account_number=account_number)
    document = SignDoc.FromString(base64.b64decode(transaction))
    cosmjs = MessageToDict(document) | {"accountNumber": str(account_number)}  # SignDoc.toJSON also writes a 0
    for form in (MessageToDict(document), MessageToDict(document, preserving_proto_field_name=True),
                 MessageToJson(document), cosmjs):
        COSMOS.verify(transaction, wallet.call("/sign", chain="cosmos", transaction=form))


def test_other_json_is_refused_by_name_with_the_call_that_gives_the_right_one(wallet, subtests):
    parts = COSMOS.parts(COSMOS.send(FRIEND, 5))
    good = MessageToDict(SignDoc.FromString(base64.b64decode(COSMOS.document(parts))))
    for form, reason, field in [
            (good | {"memo": "hi"}, "unknown_field", "memo"), (MessageToDict(parts), "unknown_field", "body"),
            ({"chain_id": "cosmoshub-4", "msgs": []}, "unknown_field", "msgs"),
            (good | {"chain_id": "provider"}, "bad_transaction", "chain_id"),
            (good | {"bodyBytes": {"0": 10}}, "wrong_type", "bodyBytes"),
            (good | {"accountNumber": str(2**64)}, "out_of_range", "accountNumber"),
            ({"bodyBytes": good["bodyBytes"]}, "missing_field", "authInfoBytes")]:
        with subtests.test(field):
            refusal = wallet.refuses(reason, "/sign", chain="cosmos", transaction=form)
            assert refusal["field"] == f"transaction.{field}" and "SignDoc.toJSON" in refusal["hint"]


@pytest.mark.parametrize("fields", [
    {"memo": ' {"wasm":{}}'}, {"source_port": "wasm.cosmos1"}, {"source_channel": "08-wasm-1"},
    {"source_channel": "channel-01"}, {"receiver": "0x" + "11" * 20}, {"receiver": f"{FRIEND}|transfer/channel-2:x"},
    {"sender": OSMOSIS.address}], ids=str)
def test_an_ibc_transfer_that_may_do_more_is_unread(wallet, fields):
    compare(wallet, COSMOS, COSMOS.transaction(COSMOS.transfer(FRIEND, 5, **fields)),
            {"from": COSMOS.address, "chain_id": COSMOS.chain_id, "fee": 5000, "actions": [UNREAD]})


def test_the_screen_tells_which_ibc_transfer_has_a_memo(wallet):
    plain, marked = COSMOS.transfer(FRIEND, 5), COSMOS.transfer(FRIEND, 5, memo="7")
    screens = {tuple(wallet.call("/sign", chain="cosmos", transaction=transaction, dry_run=True)["words"])
               for transaction in (COSMOS.transaction(marked, plain), COSMOS.transaction(plain, marked),
                                   COSMOS.transaction(plain, plain, memo="7"))}
    assert len(screens) == 3


def test_a_sponsor_of_the_fee_signs_second(wallet):
    parts = COSMOS.parts(COSMOS.send(FRIEND, 5))
    parts.auth_info.signer_infos.add(sequence=3).mode_info.single.mode = 1
    parts.auth_info.fee.payer = FRIEND
    transaction = COSMOS.document(parts)
    answer = wallet.call("/sign", chain="cosmos", transaction=transaction)
    assert "transaction_id" not in answer
    assert answer["signed_transaction"] == COSMOS.answer(transaction)["signed_transaction"]
    parts.auth_info.fee.payer = COSMOS.address
    refuses(wallet, COSMOS, COSMOS.document(parts), "not_supported")
    parts.body.messages[0].CopyFrom(packed(bank.MsgSend(from_address=FRIEND, to_address=FRIEND,
                                                        amount=[COSMOS.coins(5)])))
    refuses(wallet, COSMOS, COSMOS.document(parts), "foreign_key")


def bad_encodings():
    parts, bad = COSMOS.parts(COSMOS.send(FRIEND, 5), memo="hi"), "bad_transaction"
    good, body, send = COSMOS.document(parts), parts.body.SerializeToString(), parts.body.messages[0]
    content, signers = base64.b64decode(good), parts.auth_info.SerializeToString()
    sender, last_field = send.value[:47], b"\x20\xe7\x24"

    def message(value):
        return COSMOS.transaction(Any(type_url=send.type_url, value=value))

    return {
        "an unknown field": (to_base64(content + b"\x28\1"), bad, "unknown"),
        "an unknown field of the body": (COSMOS.document(parts, body_bytes=body + b"\x48\1"), bad, "unknown"),
        "an unknown field of auth_info": (COSMOS.document(parts, auth_info_bytes=signers + b"\x48\1"), bad, "unknown"),
        "an unknown field of a message": (message(send.value + b"\x20\1"), bad, "unknown"),
        "a truth value of 2": (COSMOS.document(parts, body_bytes=body + b"\x20\2"), bad, "unordered", "non-canonical"),
        "two account numbers": (to_base64(content + last_field), bad, "account_number", "twice"),
        "two memos": (COSMOS.document(parts, body_bytes=body + body[-4:]), bad, "memo", "twice"),
        "two senders": (message(sender + send.value), bad, "from_address", "twice"),
        "the account number first": (to_base64(last_field + content[:-3]), bad, "order"),
        "the memo first": (COSMOS.document(parts, body_bytes=body[-4:] + body[:-4]), bad, "order"),
        "the sender last": (message(send.value[47:] + sender), bad, "from_address", "order"),
        "an overlong number": (to_base64(replaced(content, last_field, b"\x20\xe7\xa4\0")), bad, "account_number",
                               "non-canonical"),
        "an overlong length": (COSMOS.document(parts, body_bytes=body[:-3] + b"\x82\0hi"), bad, "memo",
                               "non-canonical"),
        "a byte after the end": (to_base64(content + b"\0"), "trailing_bytes"),
        "a missing byte": (to_base64(content[:-1]), bad, "is truncated"),
        "no base64": ("?!", "bad_encoding"),
        "a signed transaction": (COSMOS.answer(good)["signed_transaction"], "already_signed")}


def bad_contents():
    other_key, two_signers, amino = (COSMOS.parts(COSMOS.send(FRIEND, 5)) for _ in range(3))
    other_key.auth_info.signer_infos[0].public_key.value = b"\x0a\x21\2" + b"\x11" * 32
    two_signers.auth_info.signer_infos.append(other_key.auth_info.signer_infos[0])
    amino.auth_info.signer_infos[0].mode_info.single.mode = 127
    five, bad = [COSMOS.coins(5)], "bad_transaction"
    return {
        # The chain reads "010" as 8, and "0x10" as 16.
        **{f"the amount {text}": (COSMOS.payment(FRIEND, text), bad, "amount") for text in ("010", "0x10", "-5", "+5")},
        "a receiver with a wrong checksum": (COSMOS.payment(FRIEND[:-6] + "qqqqqq", 5), bad, "to_address"),
        "a receiver on another chain": (COSMOS.payment(OSMOSIS.address, 5), bad, "to_address"),
        "a sender on a chain with a name of its own": (OSMOSIS.payment(OSMOSIS.address, 5), bad, "from_address"),
        "another prefix on the Hub": (COSMOS.transaction(NOBLE.send(NOBLE.address, 5)), bad, "from_address"),
        "two prefixes": (NOBLE.payment(FRIEND, 5), bad, "to_address"),
        "another sender of an IBC transfer": (COSMOS.transaction(COSMOS.transfer(FRIEND, 5, sender=FRIEND)),
                                              "foreign_key"),
        "two signers": (COSMOS.document(two_signers), "not_supported"),
        "Amino's mode": (COSMOS.document(amino), "not_supported"),
        "another public key": (COSMOS.document(other_key), "foreign_key"),
        "another sender": (COSMOS.transaction(bank.MsgSend(from_address=FRIEND, to_address=FRIEND, amount=five)),
                           "foreign_key"),
        "another input": (COSMOS.transaction(bank.MsgMultiSend(
            inputs=[{"address": FRIEND, "coins": five}], outputs=[{"address": FRIEND, "coins": five}])), "foreign_key"),
        "another delegator": (COSMOS.transaction(staking.MsgDelegate(
            delegator_address=FRIEND, validator_address=COSMOS.validator(random.Random(0)), amount=five[0])),
            "foreign_key")}


BAD = bad_encodings() | bad_contents()


@pytest.mark.parametrize("name", BAD)
def test_bad_input_is_refused_by_name(wallet, name):
    refuses(wallet, COSMOS, *BAD[name])


def test_the_example_works(free):
    assert "pays" in run_example(free, free.instance.url, "send_cosmos.py")
