# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An approval outlives the nonce, and never pays twice."""

import base64
import concurrent.futures
import importlib
import random

import pytest
from approvers import Inbox, Office
from calls import SMALL, Wallet, information, payment
from chain_trial import PHRASE
from instances import wait_until
from members import Members
from solders import compute_budget, system_program
from solders.litesvm import LiteSVM
from solders.message import Message
from solders.pubkey import Pubkey
from solders.transaction import VersionedTransaction
from solders.transaction_metadata import TransactionMetadata
from stellar_sdk import Asset
from wallet_chains import psbt_of

FAMILIES = {"tron": "TronAccount", "xrp": "XRPAccount", "stellar": "StellarAccount", "cosmos": "CosmosAccount",
            "aptos": "AptosAccount", "sui": "SuiAccount"}
TERMS = {"callers": ["payouts"], "seed_types": ["hot"], "approvals": 1, "approvers": ["dora"]}


def with_fields(request, **fields):
    return request | {"transaction": request["transaction"] | fields}


@pytest.fixture(scope="module")
def chains(share, development_ceremony):
    """Dora approves anything, on all chains. `phrase` is the wallet whose keys the chains' libraries have."""
    shared = share(development_ceremony)
    office = Office(shared.members, shared.instance)
    office.phrase = shared.members.caller(shared.instance, seed_phrase=PHRASE)
    terms = TERMS | {"wallets": [office.phrase.call("/wallets")["wallet_id"]]}
    members = {name: value for name, value in terms.items() if name != "approvers"}
    office.load(SMALL, terms | {"name": "solana", "chain": "solana"},
                *(terms | {"name": chain, "chain": chain, "allows": ["unread"]} for chain in [*FAMILIES, "ethereum"]),
                members | {"name": "keys", "chain": "xrp", "allows": ["delegate"]})
    return office


def test_a_payment_is_mined_after_another_took_its_nonce(chains):
    from evm import Chain, Treasury  # importing the compiler and the machine takes seconds

    wallet = chains.wallet
    chain = Chain(wallet.call("/derive-address", chain="ethereum")["address"])

    def large(**fields):
        return {"chain": "ethereum", "transaction": chain.transaction(Treasury.ANN, value=5 * 10**18, **fields),
                "flexible": {"id": "invoice-4711", "max_fee": "0.02 ETH"}}

    waiting = chains.ask(large())
    assert not [line for line in chains.inbox.text(waiting)["details"] if line["label"] in ("Nonce", "Gas")]
    chain.send(wallet.call("/sign", chain="ethereum", transaction=chain.transaction(Treasury.THIEF, value=1)))
    assert chains.ask(large(maxFeePerGas=3 * 10**9)) == waiting
    chains.inbox.approve(waiting, chains.dora)
    assert "max_fee" in wallet.refuses("out_of_range", "/sign", **large(maxFeePerGas=10**11))["field"]
    first = wallet.call("/sign", **large(gas=30_000))
    replacement = wallet.call("/sign", **large(maxFeePerGas=4 * 10**9))
    chain.send(replacement)
    with pytest.raises(Exception, match="nonce"):
        chain.send(first)
    again = wallet.refuses("approval_required", "/sign", **large())
    assert again["request"] != waiting and first["transaction_id"] in again["error"]
    assert "was already signed" in chains.inbox[again["request"]]["warning"]
    assert "was already signed" in chains.inbox[chains.ask(large() | {"note": "once more"})]["warning"]
    assert chain.eth.get_balance(Treasury.ANN) == 5 * 10**18


@pytest.mark.parametrize("change", [
    {"to": "0x" + "22" * 20}, {"value": 7 * 10**18}, {"data": "0x01"}, {"chainId": 10},
    {"type": 1, "accessList": [{"address": "0x" + "22" * 20, "storageKeys": []}]}])
def test_all_else_stays_fixed(chains, change):
    request = chains.payment(flexible=True)
    waiting = chains.ask(request)
    chains.inbox.approve(waiting, chains.dora)
    assert chains.ask(with_fields(request, **change)) != waiting
    for terms in {"id": "another"}, {"max_fee": "0.03 ETH"}:
        assert chains.ask(request | {"flexible": request["flexible"] | terms}) != waiting


def test_of_many_nonces_at_once_only_one_is_signed(chains):
    request = chains.payment(flexible=True)
    chains.inbox.approve(chains.ask(request), chains.dora)
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        answers = pool.map(lambda nonce: chains.wallet.ask("/sign", with_fields(request, nonce=nonce)), range(32))
    assert sorted(status for status, _ in answers) == [200] + [403] * 31


def test_a_payment_on_solana_needs_no_durable_nonce(chains):
    svm, receiver = LiteSVM(), Pubkey(b"\5" * 32)
    payer = Pubkey.from_string(chains.wallet.call("/derive-address", chain="solana")["address"])
    svm.airdrop(payer, 10**11)

    def request(price):
        svm.expire_blockhash()
        message = Message.new_with_blockhash([
            compute_budget.set_compute_unit_limit(1000 + price), compute_budget.set_compute_unit_price(price),
            system_program.transfer({"from_pubkey": payer, "to_pubkey": receiver, "lamports": 10**9})],
            payer, svm.latest_blockhash())
        return {"chain": "solana", "transaction": base64.b64encode(bytes(message)).decode(),
                "flexible": {"id": "rent", "max_fee": "0.001 SOL"}}

    assert "flexible" in chains.wallet.refuses("not_permitted", "/sign", **request(1) | {"flexible": None})["error"]
    waiting = chains.ask(request(1))
    chains.inbox.approve(waiting, chains.dora)
    signed = chains.wallet.call("/sign", **(fresh := request(500)))
    assert chains.wallet.call("/sign", **fresh)["signed_transaction"] == signed["signed_transaction"]
    outcome = svm.send_transaction(VersionedTransaction.from_bytes(base64.b64decode(signed["signed_transaction"])))
    assert isinstance(outcome, TransactionMetadata) and svm.get_balance(receiver) == 10**9
    assert chains.ask(request(500)) != waiting


def account_on(chain):
    return getattr(importlib.import_module(f"{chain}_account"), FAMILIES[chain])()


@pytest.mark.parametrize("chain", FAMILIES)
def test_each_other_chain_signs_one_later_order(chains, chain):
    account = account_on(chain)
    receiver = account.stranger(random.Random(0))

    def request(sequence, amount=5):
        return {"chain": chain, "transaction": account.payment(receiver, amount, sequence=sequence),
                "flexible": {"id": "rent", "max_fee": f"20 {account.coin[0]}"}}

    waiting = chains.ask(request(0), chains.phrase)
    chains.inbox.approve(waiting, chains.dora)
    assert chains.ask(request(0, amount=6), chains.phrase) != waiting
    for _ in range(2):
        account.verify(request(1)["transaction"], chains.phrase.call("/sign", **request(1)))
    assert chains.ask(request(2), chains.phrase) != waiting


def test_the_fee_payer_on_aptos_stays_fixed(chains):
    aptos = account_on("aptos")

    def ask(end, sequence=0):
        transaction = aptos.payment(aptos.stranger(random.Random(0)), 9, sequence=sequence) + end
        return chains.ask({"chain": "aptos", "transaction": transaction,
                           "flexible": {"id": "sponsored", "max_fee": "1 APT"}}, chains.phrase)

    own, named, other = ask(""), ask("01" + "07" * 32), ask("01" + "08" * 32)
    assert len({own, named, other}) == 3 and (ask("00", 1), ask("01" + "07" * 32, 1)) == (own, named)


def test_a_channel_account_and_a_fee_in_a_token_are_not_left_open(chains):
    stellar, cosmos = account_on("stellar"), account_on("cosmos")

    def by_channel(sequence, seed):
        builder = stellar.builder(sequence, source=stellar.stranger(random.Random(seed)))
        return builder.append_payment_op(stellar.address, Asset.native(), "5", stellar.address).build().to_xdr()

    def with_fee(sequence, fee):
        return cosmos.transaction(cosmos.send(cosmos.address, 5), sequence=sequence, fee=f"{fee}uusdc")

    for account, build in (stellar, by_channel), (cosmos, with_fee):
        first, other, later, again = (
            {"chain": account.chain, "transaction": build(*terms), "flexible": {"id": "fixed", "max_fee": "100"}}
            for terms in [(0, 1), (0, 2), (1, 1), (2, 1)])
        waiting = chains.ask(first, chains.phrase)
        chains.inbox.approve(waiting, chains.dora)
        assert chains.ask(other, chains.phrase) != waiting
        account.verify(later["transaction"], chains.phrase.call("/sign", **later))
        assert chains.ask(again, chains.phrase) != waiting


def test_it_is_refused_where_the_order_matters(chains):
    sui = account_on("sui")
    xrp, stellar, terms = account_on("xrp"), account_on("stellar"), {"flexible": {"id": "1", "max_fee": "10000000000"}}
    far_ahead = stellar.builder().set_min_sequence_number(1).append_bump_sequence_op(5).build().to_xdr()
    psbt = psbt_of(Wallet(None, PHRASE), random.Random(0), [84])
    typed = {"types": {"Mail": [{"name": "text", "type": "string"}]}, "primaryType": "Mail",
             "domain": {"chainId": 1}, "message": {"text": "hello"}}
    for request in [
            payment(to=None, data="0x6000"), {"chain": "ethereum", "typed_data": typed},
            {"chain": "ethereum", "message": "hello"}, {"chain": "stellar", "transaction": far_ahead},
            {"chain": "xrp", "transaction": xrp.handover(xrp.stranger(random.Random(0)))},
            {"chain": "sui", "transaction": sui.unread()}, {"chain": "bitcoin", "transaction": psbt.to_string()}]:
        assert chains.phrase.refuses("not_supported", "/sign", **request | terms)["field"] == "flexible"
    for fee in "0.02 BTC", "0.5", "-1", "1e9":
        chains.phrase.refuses("out_of_range", "/sign", **payment(), flexible={"id": "1", "max_fee": fee})


def test_a_restarted_enclave_takes_no_approval_of_its_earlier_run(own_office):
    office = own_office
    rules = office.load()
    request = office.payment(flexible=True)
    waiting = office.ask(request)
    approvals = office.inbox.approve(waiting, office.dora, office.erik)["approvals"]
    office.wallet.call("/sign", **request)
    office.instance.restart("enclave")
    office.trial.unlock(office.instance)
    assert office.inbox.call("/rules", rules)[0] == 200
    later = with_fields(request, nonce=1)
    again = office.ask(later)
    assert again != waiting and "was already signed" in office.inbox[again]["warning"]
    # A hostile host shows the old approvals for the new run's text.
    assert office.inbox.call("/inbox/copies", {"requests": [office.inbox[again] | {"approvals": approvals}]})[0] == 200
    assert office.ask(later) == again


def test_a_fleet_has_one_inbox_and_its_clones_sign_once(trial, stack):
    fleet = [trial.new_instance(f"tee{number}", AUDIT_FILE=str(trial.folder / f"tee{number}.jsonl"))
             for number in (1, 2, 3)]
    for each in fleet:
        each.settings["PEERS"] = ",".join(peer.url for peer in fleet)
    trial.unlock(stack.enter_context(fleet[0].running()))
    office = Office(Members(trial, fleet[0]), fleet[0])
    office.load_budget("0.5 ETH")
    for each in fleet[1:]:
        each.settings["EXPECTED_QUORUM_KEY"] = office.members.quorum_key
        stack.enter_context(each.running())
    wait_until("all have the rules", lambda: all(information(each).get("rules", {}).get("version") for each in fleet))
    inboxes, wallets = [*map(Inbox, fleet)], [*map(office.members.caller, fleet)]
    request, orphan, exact = office.payment(flexible=True), office.payment(flexible=True), office.payment()
    waiting, = {office.ask(request, wallet) for wallet in reversed(wallets)}
    inboxes[1].approve(waiting, office.dora)
    inboxes[2].approve(waiting, office.fay)
    assert inboxes[0].all() == inboxes[1].all() == inboxes[2].all()
    assert [wallet.call("/sign", dry_run=True, **request)["decision"] for wallet in wallets] == ["sign"] * 3
    with concurrent.futures.ThreadPoolExecutor(9) as pool:
        answers = pool.map(lambda nonce: wallets[nonce % 3].ask("/sign", with_fields(request, nonce=nonce)), range(9))
    assert [status for status, _ in answers].count(200) == 1
    assert sum(entry["state"] == "waiting" for entry in inboxes[2].all().values()) == 1
    wallets[1].call("/sign", **payment(nonce=20))
    assert sum(day["signatures"] for day in inboxes[2].call("/activity")[1]["days"]) == 2
    assert [each.get("state") for each in inboxes[1].call("/overview")[1]["instances"]] == ["ApplicationReady"] * 3

    lost = office.ask(orphan)
    for each in lost, office.ask(exact):
        inboxes[0].approve(each, office.dora, office.erik)
    fleet[0].kill("gateway", "enclave")
    wallets[1].call("/sign", **exact)
    fleet[0].start()  # while it is silent, it may hold the grant, and no approver is called
    fleet[0].wait()
    again = office.ask(orphan, wallets[1])
    assert inboxes[2][lost]["state"] == "stale" and "may have signed" in inboxes[2][again]["warning"]
    inboxes[1].approve(again, office.dora, office.erik)
    wallets[2].call("/sign", **orphan)


def test_a_request_that_a_budget_has_paid_waits_no_longer_and_its_approvals_are_void(own_office):
    office = own_office
    office.load_budget("0.5 ETH")
    approved, request = office.payment(flexible=True), office.payment(flexible=True, nonce=1)
    waiting = office.ask(request)
    for each in office.ask(approved), waiting:
        office.inbox.approve(each, office.dora, office.erik)
    office.wallet.call("/sign", **approved)
    office.load_budget("1.5 ETH")
    signed = office.wallet.call("/sign", **request)
    assert office.inbox[waiting]["transaction_id"] == signed["transaction_id"]
    assert "was already signed" in office.inbox[office.ask(with_fields(request, nonce=2))]["warning"]
