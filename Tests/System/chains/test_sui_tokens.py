# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Sui's tokens and address balances. pysui builds the programs that the TypeScript SDK makes of `tx.balance()`."""

import random

import pytest
from chain_office import ChainOffice
from chain_trial import COUNT, UNREAD, action, compare, number, refuses
from instances import ROOT
from pysui.sui.sui_bcs import bcs
from pysui.sui.sui_common.txn_transaction_builder import ProgrammableTransactionBuilder as Builder
from sui_account import GAS, SuiAccount, owned, pay, pure, shared

SUI = SuiAccount()
ANN, THIEF = (SUI.stranger(random.Random(seed)) for seed in range(2))
COIN, USDC = "0x2::sui::SUI", "0xdba34672e30cb065b1f93e3ab55318768fd6fef66c15942c9f7cb846e2f900e7::usdc::USDC"
FAKE = f"{THIEF}::sui::SUI"
ASSETS = [{"symbol": "USDC", "chain": "sui", "contract": USDC, "decimals": 6}]
DOLLARS = {"name": "dollars", "chain": "sui", "to": [ANN], "max_amount": "25 USDC", "max_fee": "0.01 SUI"}


def call(builder, name, kind, *arguments, package="0x2"):
    module, function = name.split("::")
    return builder.move_call(target=bcs.Address.from_str(package), module=module, function=function,
                             arguments=[*arguments], type_arguments=[bcs.TypeTag.type_tag_from(kind)])


def withdrawal(builder, kind, amount, source="SENDER"):
    return builder.input_obj_from_withdrawal(bcs.FundsWithdrawal(
        bcs.Reservation("Amount", amount), bcs.WithdrawalType("Balance", bcs.TypeTag.type_tag_from(kind)),
        bcs.WithdrawFrom(source)))


def redeem(builder, kind, amount, module="coin", source="SENDER"):
    return call(builder, f"{module}::redeem_funds", kind, withdrawal(builder, kind, amount, source))


def send(builder, kind, funds, to, module="coin"):
    call(builder, f"{module}::send_funds", kind, funds, pure(to))
    return builder


def gasless(to, amount, kind=USDC):
    builder = Builder()
    send(builder, kind, redeem(builder, kind, amount, "balance"), to, "balance")
    return SUI.transaction(builder, coins=0, price=0, budget=0)


def from_object(to, amount):
    builder = Builder()
    return SUI.transaction(pay(builder, to, amount, coin=owned(builder, 1)))


def random_source(builder, rng, kind, total):
    """A merged coin, and whether the bytes name its type."""
    base = rng.choice(["balance", "object", "gas" if kind == COIN else "object"])
    coin = GAS if base == "gas" else owned(builder, 1) if base == "object" else redeem(builder, kind, total)
    others = [owned(builder, 2 + place) for place in range(rng.randrange(3))]
    withdrawn = [redeem(builder, kind, total + 1) for _ in range(rng.randrange(2))]
    if others or withdrawn:
        builder.merge_coins(coin, others + withdrawn)
    return coin, base != "object" or bool(withdrawn)


def random_payments(rng):
    builder, kind = Builder(), rng.choice([COIN, USDC, FAKE])
    paid = [(SUI.stranger(rng), number(rng, 60)) for _ in range(rng.randint(1, 3))]
    coin, is_named = random_source(builder, rng, kind, sum(amount for _, amount in paid))
    parts = builder.split_coin(coin, [pure(amount) for _, amount in paid])
    ways = [rng.choice(["object", "object", "coin", "balance"]) for _ in paid]
    for part, (to, _), way in zip(parts if isinstance(parts, list) else [parts], paid, ways):
        if way == "object":
            builder.transfer_objects(pure(to), [part])
        else:
            send(builder, kind, call(builder, "coin::into_balance", kind, part) if way == "balance" else part, to, way)
    is_used_up = coin.enum_name == "Result" or coin.enum_name == "Input" and rng.random() < 0.3
    if is_used_up and rng.random() < 0.7:
        send(builder, kind, coin, SUI.address)
    elif is_used_up:
        call(builder, "coin::destroy_zero", kind, coin)
    asset = {COIN: "coin"}.get(kind, kind) if is_named or is_used_up or set(ways) != {"object"} else "token"
    sponsor = THIEF if coin.enum_name != "GasCoin" and rng.random() < 0.3 else None
    return SUI.transaction(builder, sponsor=sponsor), [action("pay", to, amount, asset) for to, amount in paid]


def reads(wallet, transaction, actions, fee=5_000_000):
    compare(wallet, SUI, transaction, {"from": SUI.address, "fee": fee, "actions": actions})


@pytest.mark.random
def test_random_payments_are_read_as_they_were_built_and_pysui_accepts_their_signatures(wallet):
    for seed in range(COUNT):
        reads(wallet, *random_payments(random.Random(seed)))


def test_a_gasless_transfer_has_no_fee(wallet):
    reads(wallet, gasless(ANN, 25), [action("pay", ANN, 25, USDC)], fee=0)


def test_a_rest_that_goes_to_another_is_a_payment_with_all_that_was_merged_into_it(wallet):
    builder = Builder()
    balance = redeem(builder, USDC, 100, "balance")
    send(builder, USDC, call(builder, "balance::split", USDC, balance, pure(25)), ANN, "balance")
    rest = call(builder, "coin::from_balance", USDC, balance)
    builder.merge_coins(rest, [redeem(builder, USDC, 7)])
    reads(wallet, SUI.transaction(send(builder, USDC, rest, THIEF)),
          [action("pay", ANN, 25, USDC), action("pay", THIEF, 82, USDC)])


def merged(builder, coin, other):
    builder.merge_coins(coin, [other])
    return coin


UNREADABLE = {
    "a whole object": lambda builder: owned(builder, 1),
    "a coin with an object in it": lambda builder: merged(builder, redeem(builder, COIN, 5), owned(builder, 1)),
    "the gas coin": lambda builder: merged(builder, GAS, redeem(builder, COIN, 5)),
    "a coin with the gas coin in it": lambda builder: merged(builder, redeem(builder, COIN, 5), GAS),
    "a sum above 64 bits": lambda builder: merged(builder, redeem(builder, COIN, 2**64 - 1), redeem(builder, COIN, 6)),
    "more than was withdrawn": lambda builder: builder.split_coin(redeem(builder, COIN, 5), [pure(6)]),
    "a rest that goes nowhere": lambda builder: builder.split_coin(redeem(builder, COIN, 6), [pure(5)]),
    "the sponsor's balance": lambda builder: redeem(builder, COIN, 5, source="SPONSOR"),
    "a shared coin": lambda builder: builder.split_coin(shared(builder, "0x5"), [pure(5)]),
    "another type": lambda builder: redeem(builder, USDC, 5),
    "a withdrawal of another type": lambda builder: call(builder, "coin::redeem_funds", COIN,
                                                         withdrawal(builder, USDC, 5)),
    "a namesake": lambda builder: call(builder, "coin::redeem_funds", COIN, withdrawal(builder, COIN, 5),
                                       package="0x3")}


@pytest.mark.parametrize("name", UNREADABLE)
def test_funds_that_cannot_be_followed_are_unread(wallet, name):
    builder = Builder()
    reads(wallet, SUI.transaction(send(builder, COIN, UNREADABLE[name](builder), ANN)), [UNREAD])


def test_a_type_with_type_arguments_is_unread(wallet):
    reads(wallet, gasless(ANN, 5, f"0x5::pool::Share<{USDC}>"), [UNREAD], fee=0)


def test_a_merge_into_the_gas_coin_is_unread_if_a_sponsor_keeps_it(wallet):
    builder = Builder()
    merged(builder, GAS, redeem(builder, COIN, 10**12))
    reads(wallet, SUI.transaction(builder), [])
    reads(wallet, SUI.transaction(builder, sponsor=THIEF), [UNREAD])


def test_a_part_of_a_sponsors_gas_coin_is_never_change(wallet):
    builder = Builder()
    merged(builder, owned(builder, 1), builder.split_coin(GAS, [pure(10**12)]))
    reads(wallet, SUI.transaction(builder, sponsor=THIEF), [UNREAD])
    builder = Builder()
    part = builder.split_coin(GAS, [pure(100)])
    send(builder, COIN, builder.split_coin(part, [pure(1)]), ANN)
    reads(wallet, SUI.transaction(send(builder, COIN, part, SUI.address), sponsor=THIEF),
          [action("pay", ANN, 1, "coin"), action("pay", SUI.address, 99, "coin")])


def test_the_wallet_is_never_the_sponsor_of_another_sender(wallet):
    refuses(wallet, SUI, SUI.transaction(pay(Builder(), ANN, 5), sender=THIEF, sponsor=SUI.address), "foreign_key")


def test_json_is_refused_with_the_call_that_gives_the_bytes(wallet):
    for transaction in {"version": 2}, '{"version": 2}':
        assert "tx.build" in wallet.ask("/sign", {"chain": "sui", "transaction": transaction})[1]["hint"]


@pytest.fixture(scope="module")
def office(share, development_ceremony):
    return ChainOffice(share(development_ceremony))


def test_a_rule_for_a_token_permits_only_that_token_to_its_receivers_within_its_limit(office):
    office.load_rules(DOLLARS, assets=ASSETS)
    office.sign("sui", gasless(ANN, 25 * 10**6))
    for other in (gasless(ANN, 25 * 10**6 + 1), gasless(THIEF, 1), gasless(ANN, 1, COIN), gasless(ANN, 1, FAKE),
                  from_object(ANN, 1)):
        office.refuses("sui", other)


def test_a_rule_that_names_no_token_permits_none(office):
    office.load_rules({"name": "coins", "chain": "sui", "max_value": "1 SUI", "max_fee": "0.01 SUI"},
                       {"name": "approved", "chain": "sui", "approvals": 2})
    office.sign("sui", gasless(ANN, 5, COIN))
    for other in gasless(ANN, 5), gasless(ANN, 5, FAKE), from_object(ANN, 5):
        office.refuses("sui", other)


def test_a_coin_object_without_a_type_needs_unread(office):
    office.load_rules(DOLLARS | {"max_amount": "25"})
    office.sign("sui", gasless(ANN, 5))
    assert "send_funds" in office.refuses("sui", from_object(ANN, 5))["error"]
    office.load_rules({"name": "all", "chain": "sui", "allows": ["unread"], "approvals": 2, "max_value": "1 SUI"})
    for transaction in from_object(ANN, 5), gasless(ANN, 5):
        office.sign_approved("sui", transaction)
    words = office.wallet.call("/sign", chain="sui", transaction=from_object(ANN, 5), dry_run=True)["words"]
    assert words[-2].endswith(f"{ANN}, from a coin object of ANY type, including SUI")


def test_a_budget_counts_a_token(office):
    members = office.members
    members.version += 1
    rule = office.subjects | DOLLARS | {"budgets": ["daily"]}
    members.company.write("rules.json", members.document(
        rule, assets=ASSETS, budgets=[{"name": "daily", "limit": "30 USDC", "window": "24h"}]))
    members.load_file(office.instance)
    office.sign("sui", gasless(ANN, 20 * 10**6))
    assert office.refuses("sui", gasless(ANN, 11 * 10**6), "over_budget")["left"] == "10 USDC"


def test_rules_of_version_16_still_open(office):
    old = ROOT / "Tests/Vectors/files/16/move"
    shown = office.trial.run("", f"cd '{old}'; renclave rules check rules.json request.json "
                                     "--quorum ../../6/trial.quorum").stdout
    assert "payouts: permitted" in shown and "25 USDC to" in shown
