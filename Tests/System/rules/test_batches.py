# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Many requests under one caller's signature: each is judged alone, and one signature covers their entries."""

import collections
import concurrent.futures
import json
import re
import socket
import subprocess

import pytest
from approvers import Office
from audit_chain import verified_entries
from calls import SMALL, Wallet, entries, payment
from eth_account import Account
from eth_account.messages import encode_defunct
from instances import ENVIRONMENT, PATIENCE, ask, find_executables, wait_until
from members import Members
from solders.pubkey import Pubkey
from solders.signature import Signature

BATCH = "/sign/batch"
PHRASE, FIRST = "abandon " * 11 + "about", "m/44'/60'/0'/0/0"
MESSAGES = [{"name": chain, "callers": ["payouts"], "seed_types": ["hot"], "chain": chain, "allows": ["message"]}
            for chain in ("ethereum", "solana")]


def results(wallet, /, *requests, **fields):
    return wallet.call(BATCH, requests=requests, **fields)["results"]


def outcomes(wallet, /, *requests, **fields):
    return [(result["status"], result.get("reason")) for result in results(wallet, *requests, **fields)]


def signers(wallet, /, *requests, **fields):
    return [Account.recover_transaction(each["signed_transaction"]) for each in results(wallet, *requests, **fields)]


def without(answer, *names):
    return {name: value for name, value in answer.items() if name not in names}


@pytest.fixture(scope="module")
def shop(share, ceremony):
    """Small payments are signed for derived wallets, and for PHRASE without a passphrase and with "one" or "two"."""
    shop = share(ceremony)
    shop.log = shop.folder / "first.jsonl"
    names = []
    for name in "one", "two", "none":
        shop.write(name, name)
        option = "" if name == "none" else f"--passphrase-file {name}"
        shop.run(shop.instance.url,
                       f"echo {PHRASE} | renclave wallet import {name}.wallet --phrase-file - {option}")
        file = json.loads((shop.folder / f"{name}.wallet").read_text())
        names.append(file["wallet_id"])
    shop.sealed = file["wallet"]
    shop.members.callers[1]["calls_per_minute"] = 3
    shop.members.load(shop.instance, SMALL | {"callers": ["payouts", "slow"]}, *MESSAGES,
                      without(SMALL, "seed_types") | {"name": "sealed", "wallets": names})
    shop.wallet, shop.sourceless = shop.members.caller(shop.instance), shop.members.caller(shop.instance)
    shop.sourceless.source = {}
    return shop


def address_of(passphrase=""):
    return Account.from_key(Wallet(None, PHRASE, passphrase=passphrase).key(FIRST).secret).address


def test_a_batch_gets_the_answers_of_single_calls_in_their_order(shop):
    requests = [payment(nonce=1), {"chain": "solana", "message": "a"}, payment(2, nonce=2) | {"path": "m/44'/60'/1'"},
                {"chain": "ethereum", "message": "b"}, payment(nonce=1)]
    first, solana, other, message, _ = batch = results(shop.wallet, *requests)
    assert batch == [without(shop.wallet.call("/sign", **each), "receipt") | {"status": 200} for each in requests]
    for each in first, other:
        assert Account.recover_transaction(each["signed_transaction"]) == each["address"]
    assert Account.recover_message(encode_defunct(b"b"), signature=message["signature"]) == first["address"]
    assert Signature(bytes.fromhex(solana["signature"])).verify(Pubkey.from_string(solana["address"]), b"a")


def test_the_source_beside_the_requests_is_for_those_that_name_none(shop):
    sources = [{"seed_type": "hot", "seed_data": data} for data in "12"]
    one, two = (shop.sourceless.call("/derive-address", chain="ethereum", **each)["address"] for each in sources)
    assert signers(shop.wallet, payment(), payment() | sources[1], payment() | {"wallet": shop.sealed}, payment()) == [
        one, two, address_of(), one]
    assert outcomes(shop.sourceless, payment() | sources[0], payment()) == [(200, None), (400, "missing_field")]


def test_a_request_with_a_field_of_a_source_takes_nothing_of_the_default(shop):
    own = payment() | {"wallet": shop.sealed}
    assert signers(shop.sourceless, payment(), own | {"passphrase": "two"}, own, wallet=shop.sealed,
                   passphrase="one") == [address_of("one"), address_of("two"), address_of()]
    partial = [payment() | {"seed_data": "2"}, payment() | {"passphrase": "one"}]
    assert [status for status, _ in outcomes(shop.wallet, *partial)] == [400, 400]


def test_a_bad_request_gets_the_refusal_of_a_single_call_and_the_others_are_signed(shop):
    bad = [payment(101), payment() | {"path": 1}, payment() | {"chain": "none"}, payment() | {"no_such_field": 1}, {},
           payment() | {"wallet": "rw1_AAAA"}, payment() | {"seed_phrase": PHRASE}]
    first, *refusals, last = results(shop.wallet, payment(nonce=1), *bad, payment(nonce=2))
    for request, refusal in zip(bad, refusals, strict=True):
        has_source = request.keys() & {"wallet", "seed_phrase"}
        status, alone = (shop.sourceless if has_source else shop.wallet).ask("/sign", request)
        assert status >= 400
        assert without(refusal, "request_id") == without(alone, "receipt", "request_id") | {"status": status}
    for each in first, last:
        assert Account.recover_transaction(each["signed_transaction"]) == each["address"]


def test_a_request_that_is_no_object_gets_its_own_refusal(shop):
    assert [status for status, _ in outcomes(shop.wallet, 1, None, [payment()], payment())] == [400, 400, 400, 200]


@pytest.mark.parametrize(("fields", "reason"), [
    ({"requests": []}, "out_of_range"), ({"requests": [payment()] * 257}, "out_of_range"), ({}, "missing_field"),
    ({"requests": payment()}, "wrong_type"), ({"requests": [payment()], "chain": "ethereum"}, "unknown_field")],
    ids=["empty", "257 requests", "no requests", "no list", "a field that is no source"])
def test_a_bad_batch_is_refused_whole(shop, fields, reason):
    before = len(entries(shop.instance))
    refusal = shop.wallet.refuses(reason, BATCH, **fields)
    assert refusal["code"] == 400 and "results" not in refusal
    assert "signature" not in [entry["kind"] for entry in entries(shop.instance)[before:]]


def test_a_batch_over_the_limit_of_a_body_is_refused_whole(shop):
    status, _, answer = ask(shop.instance.port, "POST", BATCH, headers={"Content-Length": str((1 << 20) + 1)})
    assert (status, json.loads(answer)["reason"]) == (413, "body_too_large")


def test_the_callers_signature_covers_the_path_and_every_request(shop):
    body = json.dumps(shop.wallet.source | {"requests": [payment(1), payment(2)]})
    for header, reason in ((None, "caller_required"), (shop.members.header("/sign", body), "bad_caller"),
                           (shop.members.header(BATCH, body.replace('"value": 2', '"value": 3')), "bad_caller")):
        status, _, answer = ask(shop.instance.port, "POST", BATCH, body, header and {"Authorization": header})
        assert (status, json.loads(answer)["reason"]) == (401, reason)


def test_256_requests_have_256_entries_and_one_signature_which_is_the_receipt(shop):
    answer = shop.wallet.call(BATCH, requests=[payment(1 + 100 * (nonce % 85 == 0), nonce=nonce)
                                               for nonce in range(256)])
    last = answer["receipt"]["number"]
    own = verified_entries(shop.log)[last - 255:last + 1]
    assert [(entry["kind"], entry.get("transaction_id")) for entry in own] == [
        ("refusal", None) if nonce % 85 == 0 else ("signature", result["transaction_id"])
        for nonce, result in enumerate(answer["results"])]
    assert ["signature" in entry for entry in own] == [False] * 255 + [True]
    assert answer["receipt"] == {name: own[-1][name] for name in ("run", "number", "hash", "signature")}
    assert not any("receipt" in result for result in answer["results"])
    shop.write("answer.json", answer)
    shop.run(shop.instance.url, "renclave audit verify first.jsonl --head --receipt answer.json")


def test_a_dry_run_in_a_batch_signs_and_records_nothing(shop):
    trials = [payment(value) | {"dry_run": True} for value in (1, 101)]
    before = len(entries(shop.instance))
    assert "receipt" not in shop.wallet.call(BATCH, requests=trials)
    answer = shop.wallet.call(BATCH, requests=[payment(), *trials])
    assert [(each["status"], each.get("decision"), "signature" in each) for each in answer["results"]] == [
        (200, None, True), (200, "sign", False), (200, "not_permitted", False)]
    entry, = (entry for entry in verified_entries(shop.log)[before:] if entry["kind"] != "count")
    assert entry["signature"] == answer["receipt"]["signature"]


def test_each_request_counts_against_the_callers_minute(shop):
    slow = shop.members.caller(shop.instance, "slow")
    slow.call("/sign", **payment())
    assert outcomes(slow, *[payment()] * 4) == [(200, None)] * 2 + [(429, "rate_limited")] * 2
    slow.refuses("rate_limited", "/sign", **payment())


def test_metrics_count_each_request_like_a_single_call(shop):
    def counted(call):
        def counters():
            text = ask(shop.instance.port, "GET", "/metrics")[2].decode()
            found = re.findall(r"^(renclave_\w*(?:signatures|refusals)_total\S*) (\S+)", text, re.MULTILINE)
            return collections.Counter({name: float(value) for name, value in found})

        before = counters()
        call()
        return counters() - before

    requests = [payment(), payment(101), {"chain": "solana", "message": "a"}, payment(2), payment() | {"path": 1},
                payment() | {"dry_run": True}]
    singles = counted(lambda: [shop.wallet.ask("/sign", each) for each in requests])
    assert singles['renclave_chain_signatures_total{chain="ethereum"}'] == 2
    assert counted(lambda: results(shop.wallet, *requests)) == singles


def test_requests_of_a_batch_wait_in_the_inbox_each_for_its_own_approvals(instance, members):
    office = Office(members, instance)
    office.load(SMALL, office.RULE | {"approvers": [*office.RULE["approvers"], "bob"]})
    requests = [office.payment(), payment(), office.payment(), office.payment()]
    first, small, second, third = results(office.wallet, *requests)
    waiting = [each["request"] for each in (first, second, third)]
    assert {each["reason"] for each in (first, second, third)} == {"approval_required"} and small["status"] == 200
    assert sorted(office.inbox.all()) == sorted(waiting) and office.ask(requests[0]) == waiting[0]
    office.inbox.approve(waiting[1], office.dora, office.erik)
    office.inbox.reject(waiting[2], office.dora, "no")
    again = results(office.wallet, *requests)
    assert [each.get("reason") for each in again] == ["approval_required", None, None, "rejected"]
    assert Account.recover_transaction(again[2]["signed_transaction"]) == small["address"]
    assert [office.inbox[each]["state"] for each in waiting] == ["waiting", "signed", "rejected"]
    assert office.inbox[waiting[1]]["transaction_id"] == again[2]["transaction_id"]
    assert outcomes(office.wallet, requests[0] | members.approvals(first)) == [(200, None)]
    verified_entries(instance.settings["AUDIT_FILE"])


def test_two_approved_requests_for_one_payment_pay_once(instance, members):
    office = Office(members, instance)
    office.load()
    first = office.payment(True, nonce=1)
    second = first | {"transaction": first["transaction"] | {"nonce": 2}, "note": "again"}
    for request in [office.ask(first), office.ask(second)]:
        office.inbox.approve(request, office.dora, office.erik)
    signed, refused, repeated = results(office.wallet, first, second, first)
    assert (signed["status"], refused["reason"], repeated) == (200, "approval_required", signed)
    assert outcomes(office.wallet, second) == [(403, "approval_required")]


def test_a_silent_peer_is_not_asked_for_each_request_that_waits(instance, members):
    office = Office(members, instance)
    office.load(SMALL, office.RULE)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        instance.restart("gateway", PEERS=f"http://127.0.0.1:{silent.getsockname()[1]}",
                         EXPECTED_QUORUM_KEY=members.quorum_key)
        assert outcomes(office.wallet, payment(), *(office.payment() for _ in range(16))) == [
            (200, None), *[(403, "approval_required")] * 16]


def test_batches_with_many_passphrases_are_signed_or_refused_whole(shop):
    def send(_):
        request = payment() | {"seed_type": "hot", "seed_data": "1", "passphrase": "p" * 100}
        answer = shop.wallet.ask(BATCH, {"requests": [request] * 256})[1]
        return answer.get("reason") or {result["status"] for result in answer["results"]}

    with concurrent.futures.ThreadPoolExecutor(3) as clients:
        assert all(outcome in ({200}, "busy") for outcome in clients.map(send, range(3)))
    wait_until("room for a batch", lambda: send(0) == {200})


@pytest.mark.parametrize(("count", "reason"), [(256, "body_too_large"), (257, "out_of_range")])
def test_a_long_batch_with_passphrases_never_reaches_the_enclave(shop, count, reason):
    request = payment() | {"seed_type": "hot", "seed_data": "1", "passphrase": "p" * 600}
    assert "receipt" not in shop.wallet.refuses(reason, BATCH, requests=[request] * count)


def test_a_cache_of_one_wallet_signs_for_many_in_one_batch(shop, trial):
    requests = [payment(nonce=nonce) | {"seed_type": "hot", "seed_data": str(nonce % 3)} for nonce in range(9)]
    with trial.unlocked("small", WALLET_CACHE="1", AUDIT_FILE=str(trial.folder / "log")) as small:
        members = Members(trial, small)
        members.load(small, SMALL)
        assert results(members.caller(small), *requests) == results(shop.wallet, *requests)


@pytest.mark.parametrize("value", ["0", "100001", "-1", "many"])
def test_an_enclave_does_not_start_with_a_bad_size_of_its_cache(folder, value):
    ran = subprocess.run([find_executables() / "renclave-enclave-dev"], capture_output=True, text=True, check=False,
                         env=ENVIRONMENT | {"ENCLAVE_SOCKET": str(folder / "s"), "WALLET_CACHE": value},
                         timeout=PATIENCE)
    assert ran.returncode == 2 and "WALLET_CACHE" in ran.stderr and "100000" in ran.stderr
