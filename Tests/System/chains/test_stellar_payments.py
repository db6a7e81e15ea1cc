# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Stellar's payments to contracts, and those with channel accounts, sponsors and co-signers."""

import random

import pytest
import stellar_sdk as sdk
from chain_office import ChainOffice
from chain_trial import COUNT, UNREAD, action, compare, number, refuses
from stellar_account import ISSUER, XLM, StellarAccount, asset, units
from stellar_sdk import scval

STELLAR, TESTNET = StellarAccount(), StellarAccount("stellar_testnet")
OWN, FRIEND, USDC = STELLAR.address, STELLAR.stranger(random.Random(0)), f"USDC:{ISSUER}"
CONTRACT = sdk.StrKey.encode_contract(b"\5" * 32)
CHANNEL, SPONSOR, PARTNER = (sdk.Keypair.from_raw_ed25519_seed(bytes([seed]) * 32) for seed in range(3))


@pytest.fixture(scope="module")
def office(share, development_ceremony):
    return ChainOffice(share(development_ceremony))


def is_read_as(wallet, envelope, *actions, account=STELLAR):
    return compare(wallet, account, envelope.to_xdr(),
                   {"from": OWN, "fee": envelope.transaction.fee, "actions": list(actions)})


def to_contract(amount=5, contract=CONTRACT):
    return STELLAR.builder().append_payment_to_contract_op(contract, asset(USDC), units(amount)).build()


def by_channel(amount=5, channel=CHANNEL, to=FRIEND, **options):
    builder = STELLAR.builder(source=channel.public_key, **options)
    return builder.append_payment_op(to, asset(USDC), units(amount), OWN).build()


@pytest.mark.random
def test_random_payments_are_read_and_stellar_sdk_accepts_their_signatures(wallet):
    for seed in range(max(COUNT // 4, 10)):
        rng = random.Random(seed)
        account, amount = rng.choice([STELLAR, TESTNET]), number(rng)
        token = rng.choice([None, USDC, f"LONGNAME:{account.stranger(rng)}"])
        builder = account.builder(source=rng.choice([OWN, CHANNEL.public_key]))
        if seed % 2:
            to = sdk.StrKey.encode_contract(rng.randbytes(32))
            builder.append_payment_to_contract_op(to, asset(token), units(amount), source=OWN)
        else:
            to = account.stranger(rng)
            builder.append_payment_op(to, asset(token), units(amount), OWN)
        envelope = builder.build()
        for signer in rng.sample([CHANNEL, SPONSOR, PARTNER], rng.randrange(4)):
            envelope.sign(signer)
        is_read_as(wallet, envelope, action("pay", to, amount, token or "coin"), account=account)


def other_calls():
    def changed(change):
        envelope = STELLAR.envelope(to_contract().to_xdr())
        operation, = envelope.transaction.operations
        change(envelope.transaction, operation, operation.auth[0].root_invocation)
        return envelope

    def both(change):
        return changed(lambda _, operation, root: [change(operation.host_function.invoke_contract),
                                                   change(root.function.contract_fn)])

    def argument(place, value):
        return lambda call: call.args.__setitem__(place, value)

    stranger = sdk.Address(CONTRACT).to_xdr_sc_address()
    further = to_contract(6).transaction.operations[0].auth[0]
    return {
        "another contract": both(lambda call: setattr(call, "contract_address", stranger)),
        "another function": both(lambda call: setattr(call.function_name, "sc_symbol", b"approve")),
        "another sender": both(argument(0, scval.to_address(FRIEND))),
        "a negative amount": both(argument(2, scval.to_int128(-5))),
        "an amount above 64 bits": both(argument(2, scval.to_int128(2**64 + 5))),
        "another authorized amount": changed(
            lambda _, __, root: argument(2, scval.to_int128(6))(root.function.contract_fn)),
        "a second authorization": changed(lambda _, operation, __: operation.auth.append(further)),
        "an inner authorization": changed(lambda _, __, root: root.sub_invocations.append(further.root_invocation)),
        "no footprint": changed(lambda transaction, *_: setattr(transaction, "soroban_data", None)),
        "the contract of another network": STELLAR.envelope(
            TESTNET.builder().append_payment_to_contract_op(CONTRACT, XLM, "1").build().to_xdr())}


OTHER_CALLS = other_calls()


@pytest.mark.parametrize("name", OTHER_CALLS)
def test_any_other_call_is_unread(wallet, name):
    is_read_as(wallet, OTHER_CALLS[name], UNREAD)


def test_a_sponsor_of_the_key_is_read_and_sponsoring_another_is_not(wallet):
    for source in OWN, SPONSOR.public_key:
        builder = STELLAR.builder(source=source).append_begin_sponsoring_future_reserves_op(OWN, SPONSOR.public_key)
        builder.append_change_trust_op(asset(USDC), "1", OWN).append_end_sponsoring_future_reserves_op(OWN)
        is_read_as(wallet, builder.build(), action("trust", None, 10**7, USDC))
    builder = STELLAR.builder().append_begin_sponsoring_future_reserves_op(FRIEND)
    builder.append_change_trust_op(asset(USDC), "1", FRIEND).append_end_sponsoring_future_reserves_op(FRIEND)
    is_read_as(wallet, builder.build(), UNREAD, UNREAD, UNREAD)


def created(account, sponsor, balance="0"):
    builder = STELLAR.builder(source=sponsor).append_begin_sponsoring_future_reserves_op(account)
    builder.append_create_account_op(account, balance).append_change_trust_op(asset(USDC), "1", account)
    return builder.append_end_sponsoring_future_reserves_op(account).build()


def test_a_sponsored_new_account_signs_its_trust_line_and_a_starting_balance_is_unread(wallet):
    trust = action("trust", None, 10**7, USDC)
    envelope = created(OWN, SPONSOR.public_key)
    is_read_as(wallet, envelope, trust)
    envelope.sign(SPONSOR)
    is_read_as(wallet, envelope, trust)
    is_read_as(wallet, created(OWN, SPONSOR.public_key, "1"), UNREAD, trust)
    is_read_as(wallet, created(FRIEND, OWN, "1"), UNREAD, action("pay", FRIEND, 10**7, "coin"), UNREAD, UNREAD)
    refuses(wallet, STELLAR, created(FRIEND, SPONSOR.public_key).to_xdr(), "foreign_key")


def test_for_the_key_of_the_channel_the_operations_are_unread(wallet):
    envelope = STELLAR.builder().append_payment_op(FRIEND, XLM, "5", PARTNER.public_key).build()
    is_read_as(wallet, envelope, UNREAD)
    envelope.sign(PARTNER)
    is_read_as(wallet, envelope, UNREAD)


def test_a_channel_cannot_bring_another_account_or_a_second_signature_of_the_key(wallet):
    for sources in [FRIEND], [OWN, FRIEND], [OWN, None]:
        builder = STELLAR.builder(source=CHANNEL.public_key)
        for source in sources:
            builder.append_payment_op(FRIEND, XLM, "5", source)
        refuses(wallet, STELLAR, builder.build().to_xdr(), "foreign_key")
    envelope = by_channel()
    for signer in STELLAR.key, CHANNEL:
        envelope.sign(signer)
        refuses(wallet, STELLAR, envelope.to_xdr(), "already_signed")


def test_receivers_and_limits_hold(office):
    office.load_rules(
        {"name": "pay", "chain": "stellar", "to": [FRIEND, CONTRACT], "max_amount": "1 USDC", "max_fee": "1 XLM"},
        assets=[{"symbol": "USDC", "chain": "stellar", "contract": USDC}])
    for build in to_contract, by_channel:
        office.sign("stellar", build(10**7).to_xdr())
        assert '"max_amount" field' in office.refuses("stellar", build(10**7 + 1).to_xdr())["error"]
    assert '"max_fee" field' in office.refuses("stellar", by_channel(fee=10**7 + 1).to_xdr())["error"]
    for same_bytes in (to_contract(contract=sdk.StrKey.encode_contract(sdk.StrKey.decode_ed25519_public_key(FRIEND))),
                       by_channel(to=sdk.StrKey.encode_ed25519_public_key(b"\5" * 32))):
        assert '"to" field' in office.refuses("stellar", same_bytes.to_xdr())["error"]
