# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Stellar's transactions, against stellar-sdk."""

import base64
import random
import warnings

import pytest
import stellar_sdk as sdk
from chain_trial import (
    UNREAD,
    action,
    compare,
    compare_random,
    if_known,
    memo,
    number,
    refuses,
    refuses_every_part,
    replaced,
    to_base64,
    words,
)
from signer_process import run_example
from stellar_account import ISSUER, XLM, StellarAccount, units
from stellar_sdk import scval, xdr

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")  # old operations are still valid
STELLAR, TESTNET = StellarAccount(), StellarAccount("stellar_testnet")
FRIEND, USDC = STELLAR.stranger(random.Random(0)), sdk.Asset("USDC", ISSUER)
POOL = sdk.LiquidityPoolAsset(XLM, USDC)
BALANCE, CONTRACT = "00000000" + "ab" * 32, sdk.StrKey.encode_contract(b"\5" * 32)


def token(account, rng):
    return sdk.Asset("".join(rng.choices("ABCxyz019", k=rng.randint(1, 12))), account.stranger(rng))


def some_asset(account, rng):
    return XLM if rng.random() < 0.4 else token(account, rng)


def receiver(account, rng):
    return sdk.MuxedAccount(account.stranger(rng), rng.choice([None, None, number(rng, 64) - 1]))


def read_operation(account, rng):
    amount, source = units(number(rng)), rng.choice([None] * 8 + [account.address, account.stranger(rng)])
    match rng.randrange(7):
        case 0:
            return sdk.CreateAccount(account.stranger(rng), amount, source)
        case 1:
            return sdk.ChangeTrust(token(account, rng), rng.choice([None, "0", amount]), source)
        case 2 | 3:
            return rng.choice([sdk.PathPaymentStrictReceive, sdk.PathPaymentStrictSend])(
                receiver(account, rng), some_asset(account, rng), amount, some_asset(account, rng), units(number(rng)),
                [some_asset(account, rng) for _ in range(rng.randrange(6))], source)
    return sdk.Payment(receiver(account, rng), some_asset(account, rng), amount, source)


def other_operations():
    """Every other type, and every form of those that have several."""
    when, revoke, key = sdk.ClaimPredicate, sdk.RevokeSponsorship, sdk.SignerKey
    predicate = when.predicate_and(when.predicate_not(when.predicate_before_relative_time(60)), when.predicate_or(
        when.predicate_before_absolute_time(1_800_000_000), when.predicate_unconditional()))
    keys = [key.ed25519_public_key(FRIEND), key.sha256_hash(bytes(32)), key.pre_auth_tx(bytes(32)),
            key.ed25519_signed_payload(sdk.SignedPayloadSigner(FRIEND, b"12345"))]
    return [
        *(sdk.SetOptions(signer=sdk.Signer(each, 1)) for each in keys), sdk.SetOptions(master_weight=0),
        *(sdk.SetOptions(**{f"{level}_threshold": 2}) for level in ("low", "med", "high")), sdk.AccountMerge(FRIEND),
        sdk.AccountMerge(sdk.MuxedAccount(FRIEND, 7)), sdk.SetOptions(FRIEND, 1, 2, home_domain="example.org"),
        sdk.ManageSellOffer(XLM, USDC, "5", "0.25", 7), sdk.ManageBuyOffer(USDC, XLM, "5", "4"),
        sdk.CreatePassiveSellOffer(XLM, USDC, "5", "0.25"), sdk.ChangeTrust(POOL), sdk.Inflation(),
        sdk.AllowTrust(FRIEND, "USD", True), sdk.AllowTrust(FRIEND, "LONGNAME", False), sdk.BumpSequence(9),
        sdk.ManageData("name", "value"), sdk.ManageData("gone", None), sdk.ClaimClaimableBalance(BALANCE),
        sdk.CreateClaimableBalance(USDC, "5", [sdk.Claimant(FRIEND, predicate), sdk.Claimant(ISSUER)]),
        sdk.BeginSponsoringFutureReserves(FRIEND), sdk.EndSponsoringFutureReserves(),
        revoke.revoke_account_sponsorship(FRIEND), revoke.revoke_trustline_sponsorship(FRIEND, USDC),
        revoke.revoke_trustline_sponsorship(FRIEND, sdk.LiquidityPoolId(POOL.liquidity_pool_id)),
        revoke.revoke_offer_sponsorship(FRIEND, 7), revoke.revoke_data_sponsorship(FRIEND, "name"),
        revoke.revoke_claimable_balance_sponsorship(BALANCE), revoke.revoke_signer_sponsorship(FRIEND, keys[3]),
        revoke.revoke_liquidity_pool_sponsorship(POOL.liquidity_pool_id), sdk.Clawback(USDC, FRIEND, "5"),
        sdk.ClawbackClaimableBalance(BALANCE), sdk.SetTrustLineFlags(FRIEND, USDC, sdk.TrustLineFlags(1)),
        sdk.LiquidityPoolDeposit(POOL.liquidity_pool_id, "5", "6", "0.5", "2"),
        sdk.LiquidityPoolWithdraw(POOL.liquidity_pool_id, "5", "1", "1")]


with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
    OTHERS = other_operations()
SOROBAN = [
    lambda builder: builder.append_payment_to_contract_op(CONTRACT, USDC, "3"),
    lambda builder: builder.append_invoke_contract_function_op(CONTRACT, "swap", [
        scval.to_vec([scval.to_int128(-5), scval.to_string("text")]), scval.to_address(FRIEND), scval.to_void()]),
    lambda builder: builder.append_upload_contract_wasm_op(b"\0asm\1"),
    lambda builder: builder.append_create_stellar_asset_contract_from_asset_op(USDC),
    lambda builder: builder.append_extend_footprint_ttl_op(1000),
    lambda builder: builder.append_restore_asset_balance_entry_op(CONTRACT, USDC)]


def finished(account, rng, operations):
    builder = account.builder(number(rng, 62), fee=number(rng, 25))
    for operation in operations:
        builder.append_operation(operation)
    builder.add_memo(rng.choice([sdk.NoneMemo(), sdk.TextMemo(words(rng, 28)), sdk.IdMemo(number(rng, 64) - 1),
                                 rng.choice([sdk.HashMemo, sdk.ReturnHashMemo])(rng.randbytes(32))]))
    if rng.random() < 0.2:
        builder.set_ledger_bounds(1, number(rng, 32)).set_min_sequence_number(1).set_min_sequence_age(60)
        builder.add_extra_signer(account.stranger(rng))
    envelope = builder.build()
    if rng.random() < 0.2:
        envelope.transaction.preconditions = None
    return envelope.to_xdr()


def payments(account, rng):
    return finished(account, rng, [read_operation(account, rng) for _ in range(rng.choice([1, 1, 2, 3]))])


def mixed(account, rng):
    return finished(account, rng, [*rng.sample(OTHERS, rng.randint(1, 3)), read_operation(account, rng)])


def soroban(account, rng):
    return rng.choice(SOROBAN)(account.builder(number(rng, 62))).build().to_xdr()


def fee_bump(account, rng):
    payer = sdk.Keypair.from_raw_ed25519_seed(rng.randbytes(32))
    inner = account.builder(source=payer.public_key).append_payment_op(FRIEND, XLM, "5").build()
    inner.sign(payer)
    return sdk.TransactionBuilder.build_fee_bump_transaction(account.address, 100 + number(rng, 30), inner,
                                                             account.network).to_xdr()


def transfer(word, to, amount, asset):
    return action(word, to.universal_account_id if isinstance(to, sdk.MuxedAccount) else to,
                  sdk.Operation.to_xdr_amount(amount), "coin" if asset.is_native() else f"{asset.code}:{asset.issuer}")


def action_of(operation, owner):
    if operation.source and operation.source.account_id != owner:
        return UNREAD
    match operation:
        case sdk.Payment():
            return transfer("pay", operation.destination, operation.amount, operation.asset)
        case sdk.CreateAccount():
            return transfer("pay", operation.destination, operation.starting_balance, XLM)
        case sdk.PathPaymentStrictReceive():
            return transfer("pay", operation.destination, operation.send_max, operation.send_asset)
        case sdk.PathPaymentStrictSend():
            return transfer("pay", operation.destination, operation.send_amount, operation.send_asset)
        case sdk.ChangeTrust(asset=sdk.Asset()):
            return transfer("trust", if_known(operation.asset.issuer), operation.limit, operation.asset)
        case sdk.InvokeHostFunction(auth=[_]):
            return transfer("pay", CONTRACT, "3", USDC)
        case sdk.AccountMerge():
            return action("delegate", if_known(operation.destination.universal_account_id))
        case sdk.SetOptions() if operation.signer:
            return action("delegate", if_known(operation.signer.signer_key.encoded_signer_key))
        case sdk.SetOptions() if {operation.master_weight, operation.low_threshold, operation.med_threshold,
                                  operation.high_threshold} != {None}:
            return action("delegate")
    return UNREAD


def memos_of(note):
    match note:
        case sdk.TextMemo():
            return [memo(note.memo_text)]
        case sdk.IdMemo():
            return [memo(str(note.memo_id))]
        case sdk.HashMemo() | sdk.ReturnHashMemo():
            return [memo(bytes(32).hex())]
    return []


def decode(account, transaction):
    parts = account.envelope(transaction).transaction
    if isinstance(parts, sdk.FeeBumpTransaction):
        return {"from": parts.fee_source.account_id, "fee": parts.fee, "actions": [UNREAD]}
    actions = [action_of(operation, parts.source.account_id) for operation in parts.operations]
    if parts.preconditions and parts.preconditions.min_sequence_number not in (None, parts.sequence - 1):
        actions.insert(0, UNREAD)
    return {"from": parts.source.account_id, "fee": parts.fee, "actions": actions + memos_of(parts.memo)}


@pytest.mark.random
def test_random_transactions_are_read_as_stellar_sdk_reads_them_and_it_accepts_their_signatures(wallet):
    kinds = {payments: 14, mixed: 4, soroban: 1, fee_bump: 1}
    assert compare_random(wallet, [STELLAR, TESTNET], kinds, decode) == {"pay", "trust", "delegate", "unread", "memo"}


def test_a_payment_after_any_other_operation_is_found(wallet):
    rng = random.Random(0)
    transaction = finished(STELLAR, rng, [*OTHERS, *(read_operation(STELLAR, rng) for _ in range(100 - len(OTHERS)))])
    transactions = [transaction, *(add(STELLAR.builder()).build().to_xdr() for add in SOROBAN)]
    for transaction in transactions:
        compare(wallet, STELLAR, transaction, decode(STELLAR, transaction))
    assert {operation.body.type for transaction in transactions for operation in xdr.TransactionEnvelope.from_xdr(
        transaction).v1.tx.operations} == set(xdr.OperationType)


def bad_transactions():
    good, bad = STELLAR.payment(FRIEND, 5, f"USD:{ISSUER}", "hello"), "bad_transaction"
    content, text = base64.b64decode(good), b"\0\0\0\1\0\0\0\5hello\0\0\0"
    operation = b"o\0\0\0\0\0\0\1\0\0\0\0\0\0\0\1"
    foreign = STELLAR.builder(source=FRIEND).append_payment_op(STELLAR.address, XLM, "5").build()
    foreign_bump = sdk.TransactionBuilder.build_fee_bump_transaction(FRIEND, 200, STELLAR.envelope(good), "")

    def changed(old, new):
        return to_base64(replaced(content, old, new))

    return {
        "an unknown type of envelope": (to_base64(b"\0\0\0\x09" + content[4:]), bad, "unknown"),
        "an unknown type of memo": (changed(text, b"\0\0\0\5"), bad, "memo", "unknown"),
        "an unknown operation": (changed(operation, operation[:-1] + b"\x63"), bad, "operations[0]", "unknown"),
        "an unknown type of asset": (changed(b"\1USD\0", b"\4USD\0"), bad, "unknown"),
        "an unknown extension": (to_base64(content[:-5] + b"\2" + bytes(4)), bad, "unknown"),
        "a boolean of 2": (changed(operation, operation[:-5] + b"\2\0\0\0\1"), bad, "operations[0]"),
        "padding that is not zero": (changed(b"hello\0\0\0", b"hello\0\0\1"), bad, "memo"),
        "a memo of 29 bytes": (changed(text, b"\0\0\0\1\0\0\0\x1d" + b"x" * 29 + bytes(3)), bad, "memo"),
        "a zero inside an asset's code": (changed(b"USD\0", b"U\0D\0"), bad, "operations[0]"),
        "a short code in the long form": (changed(b"\1USD\0", b"\2USD" + bytes(9)), bad, "operations[0]"),
        "a negative amount": (to_base64(content[:-16] + b"\xff" * 8 + bytes(8)), bad, "operations[0]"),
        "four billion operations": (changed(operation, operation[:4] + b"\xff" * 4 + operation[8:]), bad),
        "bytes after the end": (to_base64(content + bytes(4)), "trailing_bytes"),
        "a missing byte": (to_base64(content[:-1]), bad, "is truncated"),
        "no base64": ("?!", "bad_encoding"),
        "another owner": (foreign.to_xdr(), "foreign_key"),
        "another payer of a fee bump": (foreign_bump.to_xdr(), "foreign_key"),
        "a signed transaction": (STELLAR.answer(good)["signed_transaction"], "already_signed")}


BAD = bad_transactions()


@pytest.mark.parametrize("name", BAD)
def test_bad_input_is_refused_by_name(wallet, name):
    refuses(wallet, STELLAR, *BAD[name])


def test_an_envelope_of_version_0_is_refused_with_a_hint_that_gives_the_same_transaction(wallet):
    envelope = STELLAR.envelope(STELLAR.payment(FRIEND, 5))
    envelope.transaction.v1 = False
    old = envelope.to_xdr()
    refusal = wallet.refuses("bad_transaction", "/sign", chain="stellar", transaction=old)
    assert "version 0" in refusal["error"] and "00 00 00 02" in refusal["hint"]
    signed = wallet.call("/sign", chain="stellar", transaction=to_base64(b"\0\0\0\2" + base64.b64decode(old)))
    assert signed["transaction_id"] == envelope.hash_hex()


def test_a_transaction_that_is_cut_anywhere_is_refused(wallet):
    refuses_every_part(wallet, STELLAR, base64.b64decode(STELLAR.payment(FRIEND, 5, memo="hello")), to_base64)


def test_the_example_works(free):
    assert "pays" in run_example(free, free.instance.url, "send_stellar.py")
