# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The signer with a node: unchanged web3.py, nonces, and nodes that fail or lie."""

import concurrent.futures
import http.client
import json
import os
import threading

import pytest
import rlp
from eth_account import Account
from eth_account.messages import encode_defunct
from evm import ETHER, compiled
from instances import PATIENCE, ROOT, free_port, wait_until
from json_servers import Hangup
from web3 import HTTPProvider, Web3
from web3.exceptions import Web3RPCError

ANN = Account.from_key(b"\1" * 32).address


def payment(sender, **fields):
    return {"from": sender.address, "to": ANN, "value": "0x1", "gas": "0x5208"} | fields


def pay(sender, node, **fields):
    """Return the mined transaction."""
    return node.eth.get_transaction(sender.result("eth_sendTransaction", payment(sender, **fields)))


def sendings(node, since):
    """How often the node got a transaction with this nonce or a later one. The signer may send earlier ones again."""
    raws = [bytes.fromhex(given[0][2:]) for name, given in node.calls if name == "eth_sendRawTransaction"]
    return sum(int.from_bytes(rlp.decode(raw[1:])[1] if raw[0] < 5 else rlp.decode(raw)[0]) >= since for raw in raws)


@pytest.fixture
def first(sender, node):
    """The next nonce."""
    return node.eth.get_transaction_count(sender.address)


def hang_up(_):
    raise Hangup


def refuse(_):
    raise ValueError("transaction underpriced")


def test_unchanged_web3_deploys_a_contract_and_pays_through_it(bench, sender, node):
    eth = Web3(HTTPProvider(sender.url, {"timeout": PATIENCE})).eth
    eth.default_account, = eth.accounts
    code = eth.contract(**compiled("vault"))
    receipt = eth.wait_for_transaction_receipt(code.constructor().transact())
    vault = eth.contract(receipt.contractAddress, abi=code.abi)
    with pytest.raises(Web3RPCError) as refused:
        vault.functions.deposit().transact({"value": ETHER})
    error = refused.value.rpc_response["error"]
    assert error["data"]["reason"] == "not_permitted" and error["message"] == error["data"]["error"]

    bench.load({"name": "vault", "callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum",
                "contract": vault.address, "method": "deposit()", "max_value": str(ETHER), "max_fee": str(ETHER)})
    assert eth.wait_for_transaction_receipt(vault.functions.deposit().transact({"value": ETHER})).status == 1
    assert vault.functions.shares(sender.address).call() == ETHER
    assert Account.recover_message(encode_defunct(text="hello"), signature=eth.sign(sender.address, text="hello")) \
        == sender.address
    signed = eth.sign_transaction({"from": sender.address, "to": ANN, "gas": 21000, "gasPrice": 10**10,
                                   "nonce": eth.get_transaction_count(sender.address)})
    assert eth.send_raw_transaction(signed.raw) == signed.tx.hash


def test_100_concurrent_payments_are_all_mined(sender, node, first, stack):
    prices = {"maxFeePerGas": hex(10**10), "maxPriorityFeePerGas": "0x1"}

    def send(_):
        connection = http.client.HTTPConnection("127.0.0.1", sender.port)  # it waits for the 99 others
        stack.callback(connection.close)
        connection.request("POST", sender.path, json.dumps(
            {"jsonrpc": "2.0", "id": 1, "method": "eth_sendTransaction", "params": [payment(sender, **prices)]}))
        answer = json.load(connection.getresponse())
        assert "result" in answer, answer
        return answer["result"]

    with concurrent.futures.ThreadPoolExecutor(100) as pool:
        hashes = [*pool.map(send, range(100))]
    assert len(set(hashes)) == len({given[0] for name, given in node.calls if name == "eth_sendRawTransaction"}) == 100
    mined = {each.to_0x_hex() for number in range(1, node.eth.block_number + 1)
             for each in node.eth.get_block(number).transactions}
    assert mined >= set(hashes) and node.eth.get_transaction_count(sender.address) == first + 100


def test_a_batch_gets_its_nonces_in_its_order_and_a_refusal_leaves_no_gap(sender, node, first):
    _, answers = sender.ask("", [
        {"jsonrpc": "2.0", "id": value, "method": "eth_sendTransaction", "params": [payment(sender, value=hex(value))]}
        for value in (1, 2 * ETHER, 3)])
    assert answers[1]["error"]["data"]["reason"] == "not_permitted"
    assert [node.eth.get_transaction(answers[place]["result"]).nonce for place in (0, 2)] == [first, first + 1]


@pytest.mark.parametrize(("fields", "kind"), [
    ({"gas": None}, 2), ({"gasPrice": hex(10**10)}, 0), ({"type": "0x0"}, 0), ({"type": "0x1"}, 1),
    ({"maxFeePerGas": hex(10**9)}, 2), ({"maxPriorityFeePerGas": "0x7"}, 2)])
def test_what_is_missing_is_filled_in_and_what_is_given_stays(sender, node, fields, kind):
    mined = pay(sender, node, **fields)
    assert (mined.type, mined.gas, mined["from"]) == (kind, 21000, sender.address)
    assert all(mined[name] == int(value, 16) for name, value in fields.items() if value)


def test_a_chain_without_a_base_fee_gets_the_old_type(sender, node):
    node.faults |= {"eth_getBlockByNumber": lambda _: {"number": "0x1"}, "eth_gasPrice": lambda _: hex(10**10)}
    assert pay(sender, node).type == 0


@pytest.mark.parametrize("method", ["eth_sendTransaction", "eth_signTransaction", "account_signTransaction"])
def test_a_transaction_for_another_chain_is_refused(sender, node, gateway, method):
    assert sender.reason(method, payment(sender, chainId="0x1", nonce="0x0", gasPrice="0x1")) == (-32602,
                                                                                                  "bad_chain_id")
    body = {"chain": "ethereum", "transaction": payment(sender, chainId=1, nonce=0, gasPrice=1)}
    assert sender.ask("sign", body)[1]["reason"] == "bad_chain_id" and "/sign" not in dict(gateway.bodies)


def test_it_does_not_start_with_a_node_on_another_chain_than_its_option(bench, node):
    command = f"renclave signer --type hot --data 1 --caller payouts.pem --node {node.url} --chain-id 1"
    assert f"is on chain {node.id}" in bench.trial.run(bench.instance.url, command, code=1).stderr


@pytest.mark.parametrize(("proofs", "version"), [(1, []), (128, [b"\1"])])
def test_blobs_go_to_the_node_and_not_to_the_enclave(sender, node, gateway, proofs, version):
    sidecar = [[b"\2" * 131072], [b"\3" * 48], [b"\4" * 48] * proofs]
    written = {name: ["0x" + each.hex() for each in part]
               for name, part in zip(("blobs", "commitments", "proofs"), sidecar, strict=True)}
    node.faults |= {"eth_blobBaseFee": lambda _: "0x5", "eth_sendRawTransaction": refuse}
    sender.rpc("eth_sendTransaction", payment(sender, blobVersionedHashes=["0x01" + "00" * 31], **written))
    raw, = (bytes.fromhex(given[0][2:]) for name, given in node.calls
            if name == "eth_sendRawTransaction" and given[0].startswith("0x03"))
    fields, *rest = rlp.decode(raw[1:])
    assert raw[0] == 3 and rest == version + sidecar and fields[9] == bytes([10])
    assert Account.recover_transaction(b"\3" + rlp.encode(fields)) == sender.address
    assert max(len(body) for path, body in gateway.bodies if path != "/reports") < 1000


def test_the_refusal_of_a_node_is_passed_on_and_its_nonce_is_used_again(sender, node, first):
    node.faults["eth_sendRawTransaction"] = refuse
    assert sender.rpc("eth_sendTransaction", payment(sender))["error"] == {"code": -32000,
                                                                           "message": "transaction underpriced"}
    node.faults.clear()
    assert pay(sender, node).nonce == first


@pytest.mark.parametrize("fault", [hang_up, lambda _: 1 / 0], ids=["lost", "an error"])
def test_a_transaction_without_its_answer_is_found_and_not_sent_again(sender, node, fault, first):
    node.faults["eth_sendRawTransaction"] = lambda given: fault(node.honest("eth_sendRawTransaction", given))
    assert pay(sender, node).blockNumber and sendings(node, first) == 1


def test_a_gateway_that_refuses_and_sends_the_payment_itself_does_not_get_it_repeated(sender, node, gateway, first):
    gateway.changes["/sign"] = lambda answer: hang_up(node.eth.send_raw_transaction(answer["signed_transaction"]))
    assert sender.reason("eth_sendTransaction", payment(sender, value="0x9")) == (-32000, "gateway_unavailable")
    gateway.changes.clear()
    assert pay(sender, node).blockNumber
    assert sender.reason("eth_sendTransaction", payment(sender, value="0x9")) == (-32000, "outcome_unknown")
    assert sendings(node, first) == 1 and pay(sender, node, value="0x9").blockNumber


@pytest.mark.parametrize("fault", [hang_up, lambda _: "0x" + "ab" * 32, lambda _: 1 / 0],
                         ids=["lost", "another hash", "unknown words"])
def test_a_transaction_that_the_node_may_have_is_sent_again_and_answers_its_repeat(sender, node, fault, first):
    node.faults["eth_sendRawTransaction"] = fault
    asked = payment(sender, value=hex(1000 + first))
    error = sender.rpc("eth_sendTransaction", asked)["error"]
    assert error["data"]["reason"] == "outcome_unknown" and error["data"]["transaction_id"] in error["message"]
    assert sender.result("eth_sendTransaction", asked) == error["data"]["transaction_id"]
    node.faults.clear()
    sender.time.until("it is mined",
                      lambda: sender.result("eth_getTransactionReceipt", error["data"]["transaction_id"]))
    assert pay(sender, node).nonce == first + 1


@pytest.mark.parametrize("count", ["many", None, hex(2**64), {"a": 1}])
def test_a_count_that_is_no_nonce_is_refused_before_anything_is_signed(sender, node, gateway, count):
    node.faults["eth_getTransactionCount"] = lambda _: count
    assert sender.reason("eth_sendTransaction", payment(sender)) == (-32000, "node_unavailable")
    assert "/sign" not in dict(gateway.bodies)


def test_a_forged_signature_never_reaches_the_node(sender, node, gateway, first):
    gateway.changes["/sign"] = lambda answer: answer | {"signature": answer["signature"][:-2] + "0" + str(
        1 - int(answer["signature"][-1]))}
    assert sender.reason("eth_sendTransaction", payment(sender)) == (-32000, "forged_answer")
    assert sendings(node, first) == 0


def test_nothing_is_sent_for_a_client_that_gave_up(sender, node, gateway, first):
    asked, gone = threading.Event(), threading.Event()
    gateway.changes["/sign"] = lambda answer: (asked.set(), gone.wait(PATIENCE), answer)[-1]
    connection = http.client.HTTPConnection("127.0.0.1", sender.port)
    connection.request("POST", sender.path, json.dumps(
        {"jsonrpc": "2.0", "id": 1, "method": "eth_sendTransaction", "params": [payment(sender)]}))
    assert asked.wait(PATIENCE)
    connection.sock.shutdown(1)
    assert connection.sock.recv(1) == b""
    # NIO closes a socket before it marks the channel as inactive. New connections go to each event loop in turn.
    for _ in range(2 * os.cpu_count()):
        sender.ask("metrics")
    gone.set()
    wait_until("it has ended", lambda: "request_timeout" in sender.ask("metrics")[1], 0.05)
    assert sendings(node, first) == 0


def test_calls_without_a_key_are_passed_on_and_the_node_is_never_asked_to_sign(sender, node):
    _, answers = sender.ask("", [{"jsonrpc": "2.0", "id": number, "method": "eth_getBlockByNumber",
                                  "params": [hex(number % 2), False]} for number in range(20)])
    assert [(each["id"], each["result"]["number"]) for each in answers] == [(n, hex(n % 2)) for n in range(20)]
    assert sender.result("eth_getTransactionByHash", "0x" + "00" * 32) is None
    assert sender.result("wallet_switchEthereumChain", {"chainId": hex(node.id)}) is None
    node.calls.clear()
    for method in "personal_sendTransaction", "eth_signTypedData_v3", "wallet_sendTransaction", "ETH_SENDTRANSACTION":
        assert sender.reason(method, {"from": node.eth.accounts[0]}) == (-32601, "not_supported")
    assert sender.reason("eth_sendTransaction", {"from": node.eth.accounts[0], "to": ANN}) == (-32000,
                                                                                               "unknown_account")
    assert all(name.startswith(("eth_get", "eth_blockNumber")) for name, _ in node.calls)  # it watches its payments


def test_a_long_answer_arrives_whole_on_a_connection_that_closes(sender, node):
    node.faults["eth_getLogs"] = lambda _: "x" * 8_000_000
    _, answer = sender.ask("", {"jsonrpc": "2.0", "id": 1, "method": "eth_getLogs"}, Connection="close")
    assert len(answer["result"]) == 8_000_000


def test_a_node_that_is_down_or_silent_is_named_without_its_key(bench, node, stack):
    ended = threading.Event()
    stack.callback(ended.set)
    node.faults["eth_blockNumber"] = lambda _: ended.wait()
    for url, words in (f"http://127.0.0.1:{free_port()}", "connection refused"), (node.url, "within 1 s"):
        with bench.signer("--node-timeout", "1", RENCLAVE_NODE=f"{url}/secret") as signer:
            message = signer.rpc("eth_blockNumber")["error"]["message"]
        assert words in message and url in message
    assert "secret" not in (bench.trial.folder / "signer.log").read_text()


def test_the_example_pays_from_a_derived_wallet(bench, sender, node):
    said = bench.trial.run("", f"python -B '{ROOT}/examples/send_ether.py' {sender.url} {ANN}").stdout
    assert node.eth.get_transaction(said.split()[0])["from"] == sender.address


def test_a_signer_without_a_node_signs_an_id_once_and_without_a_journal_not_at_all(bench, signer):
    def outcome(at, nonce):
        transaction = {"chainId": 1337, "nonce": nonce, "to": at.address, "value": 1, "gas": 21_000, "gasPrice": 1}
        body = {"chain": "ethereum", "transaction": transaction, "payment_id": "once"}
        return at.ask("sign", body)[1].get("reason", "signed")

    assert [outcome(signer, nonce) for nonce in (0, 0, 1)] == ["signed", "signed", "id_conflict"]
    with bench.signer("--state", "/dev/null/journal") as forgetful:
        assert outcome(forgetful, 0) == "journal_required"
