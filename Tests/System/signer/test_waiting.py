# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Calls of the signer that people must approve."""

import concurrent.futures
import http.client
import itertools
import json

import pytest
import rlp
from approvers import Inbox, KeyHolder
from evm import ETHER
from instances import PATIENCE, wait_until

ANN, DORA, VALUES = "0x" + "11" * 20, KeyHolder("dora"), itertools.count(2 * ETHER)
RULE = {"name": "large", "callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum", "approvals": 1,
        "approvers": ["dora"]}


@pytest.fixture(scope="module", autouse=True)
def inbox(bench):
    bench.load(RULE, approvers=[DORA.entry])
    return Inbox(bench.instance)


@pytest.fixture(scope="module")
def patient(bench, chain, inbox):
    with bench.signer("--node", chain.url, "--wait", "600", "--max-fee", "0.05 ETH") as signer:
        chain.fund(signer.address)
        yield signer


@pytest.fixture
def begin(inbox):
    """begin(call, …) makes a call in a thread. It returns its future, and the id under which it waits."""
    def begin(*call):
        before, future = inbox.all().keys(), pool.submit(*call)
        wait_until("it is in the inbox", lambda: future.done() or inbox.all().keys() - before, 0.02)
        assert not future.done(), future.result()
        return future, (inbox.all().keys() - before).pop()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        yield begin


def large(signer, **fields):
    return {"from": signer.address, "to": ANN, "value": hex(next(VALUES))} | fields


def pay_a_little(signer, node):
    return node.eth.get_transaction(signer.result("eth_sendTransaction", large(signer, value="0x1")))


def test_a_payment_that_waits_is_mined_after_a_small_one_took_its_nonce(patient, node, inbox, begin):
    payment, first = large(patient), node.eth.get_transaction_count(patient.address)
    sent, request = begin(patient.result, "eth_sendTransaction", payment)
    assert pay_a_little(patient, node).nonce == first
    inbox.approve(request, DORA)
    mined = node.eth.get_transaction(sent.result(PATIENCE))
    assert (mined.nonce, hex(mined.value)) == (first + 1, payment["value"])

    second, again = begin(patient.rpc, "eth_sendTransaction", payment)
    assert sent.result() in inbox[again]["warning"]
    inbox.reject(again, DORA, "paid")
    assert second.result(PATIENCE)["error"]["message"] == '"dora" rejected this request: "paid".'
    assert node.eth.get_transaction_count(patient.address) == first + 2


def test_a_retry_finds_the_same_entry_and_its_approval_pays_once(bench, node, inbox, begin):
    with bench.signer("--node", node.url, "--wait", "600", "--max-fee", "0.05 ETH") as signer:
        node.fund(signer.address)
        payment = large(signer)
        first, request = begin(signer.rpc, "eth_sendTransaction", payment)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            retry = pool.submit(signer.rpc, "eth_sendTransaction", payment)
            log = bench.trial.folder / "signer.log"
            wait_until("both wait", lambda: log.read_text().count(request) == 2, 0.02)
            inbox.approve(request, DORA)
            answers = [first.result(PATIENCE), retry.result(PATIENCE)]
    error, = (answer["error"] for answer in answers if "error" in answer)
    assert "already signed" in error["message"] and node.eth.get_transaction_count(signer.address) == 1


def test_without_wait_the_error_names_the_id_and_a_later_call_is_paid(bench, node, inbox):
    with bench.signer("--node", node.url, "--max-fee", "0.05 ETH") as signer:
        node.fund(signer.address)
        payment = large(signer)
        error = signer.rpc("eth_sendTransaction", payment)["error"]
        assert error["data"]["request"] in error["message"]
        pay_a_little(signer, node)
        inbox.approve(error["data"]["request"], DORA)
        assert node.eth.get_transaction(signer.result("eth_sendTransaction", payment)).nonce == 1
        assert signer.result("eth_sendTransaction", {"from": signer.address, "data": "0x00"})  # has no "flexible"


def test_without_max_fee_a_payment_gives_way_and_says_so(bench, node, begin):
    with bench.signer("--node", node.url, "--wait", "600") as signer:
        node.fund(signer.address)
        sent, _ = begin(signer.rpc, "eth_sendTransaction", large(signer))
        assert pay_a_little(signer, node).nonce == 0
        assert "--max-fee" in sent.result(PATIENCE)["error"]["data"]["hint"]


def test_every_protocol_waits(patient, node, inbox, begin):
    def whole():
        return large(patient, nonce="0x0", gas="0x5208", gasPrice="0x1", chainId=hex(node.id))

    key, = patient.ask("api/v1/eth1/publicKeys")[1]
    unsigned = rlp.encode([0, 1, 21000, bytes.fromhex(ANN[2:]), next(VALUES), b"", node.id, 0, 0])
    calls = [begin(patient.ask, *call) for call in [
        ("", {"jsonrpc": "2.0", "id": 1, "method": "eth_signTransaction", "params": [whole()]}),
        ("sign", {"chain": "ethereum", "transaction": whole()}),
        (f"api/v1/eth1/sign/{key}", {"data": f"0x{unsigned.hex()}"})]]
    for _, request in calls:
        inbox.approve(request, DORA)
    for future, _ in calls:
        status, answer = future.result(PATIENCE)
        assert status == 200 and "error" not in answer
    flexible = {"chain": "ethereum", "transaction": whole(), "flexible": {"id": "own", "max_fee": "1 ETH"}}
    assert patient.ask("sign", flexible)[1]["reason"] == "approval_required"


def test_the_calls_of_a_batch_enter_the_inbox_together_and_each_gets_its_decision(patient, node, inbox, begin):
    order = {"nonce": "0x0", "gas": "0x5208", "gasPrice": "0x1", "chainId": hex(node.id)}
    calls = [{"jsonrpc": "2.0", "id": place, "method": "eth_signTransaction", "params": [each]} for place, each in
             enumerate([large(patient, **order), large(patient, **order, value="0x1"), large(patient, **order)])]
    before = inbox.all().keys()
    future, _ = begin(patient.ask, "", calls)
    wait_until("both are in the inbox", lambda: len(inbox.all().keys() - before) == 2, 0.02)
    approved, rejected = inbox.all().keys() - before
    inbox.approve(approved, DORA)
    inbox.reject(rejected, DORA, "no")
    first, small, last = (each.get("error", {}).get("data", {}).get("reason") for each in future.result(PATIENCE)[1])
    assert small is None and {first, last} == {None, "rejected"}


def test_the_wait_ends_when_the_client_leaves_or_the_signer_stops(bench, node, inbox, begin):
    with bench.signer("--node", node.url, "--wait", "600", "--max-fee", "0.05 ETH") as signer:
        node.fund(signer.address)
        before, connection = len(inbox.all()), http.client.HTTPConnection("127.0.0.1", signer.port)
        connection.request("POST", signer.path, json.dumps(
            {"jsonrpc": "2.0", "id": 1, "method": "eth_sendTransaction", "params": [large(signer)]}))
        wait_until("it is in the inbox", lambda: len(inbox.all()) > before, 0.02)
        connection.close()
        wait_until("the call has ended", lambda: 'call="eth_sendTransaction"' in signer.ask("metrics")[1], 0.02)

        sent, request = begin(signer.rpc, "eth_sendTransaction", large(signer))
        signer.process.terminate()
        assert sent.result(PATIENCE)["error"]["data"]["request"] == request and signer.process.wait(PATIENCE) == 0


def test_the_wait_has_a_limit(bench, node):
    with bench.signer("--wait", "1") as signer:
        transaction = large(signer, nonce="0x0", gas="0x5208", gasPrice="0x1", chainId=hex(node.id))
        assert signer.reason("eth_signTransaction", transaction) == (-32000, "approval_required")
