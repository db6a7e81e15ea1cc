# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The signing calls of a JSON-RPC batch are one call of the gateway, and the REST proxy takes batches."""

import json

import pytest
from eth_account import Account
from evm import ETHER
from json_servers import Hangup

ANN = "0x" + "11" * 20


def transaction(nonce=0, value=1, chain=1):
    return {"to": ANN, "value": hex(value), "nonce": hex(nonce), "gas": "0x5208", "gasPrice": hex(10**10),
            "chainId": hex(chain)}


def batch(signer, *calls):
    _, answers = signer.ask("", [{"jsonrpc": "2.0", "id": place, "method": method, "params": parameters}
                                 for place, (method, *parameters) in enumerate(calls)])
    assert [each["id"] for each in answers] == [*range(len(calls))]
    return [each["result"] if "result" in each else each["error"]["data"]["reason"] for each in answers]


def messages(signer, count=2):
    return [("eth_sign", signer.address, f"message {number}") for number in range(count)]


def paths(gateway):
    return [path for path, _ in gateway.bodies]


def test_each_call_gets_what_it_would_get_alone(signer, gateway):
    first, second = signer.result("eth_accounts")
    calls = [("eth_signTransaction", transaction() | {"from": second}), ("eth_accounts",), ("eth_sign", ANN, "0x00"),
             ("eth_signTransaction", transaction(1, 2 * ETHER) | {"from": first}), ("personal_sign", "0x01", first),
             ("account_signTransaction", transaction(2) | {"from": first}), ("eth_sign",)]
    together = batch(signer, *calls)
    (path, body), = gateway.bodies
    assert (path, len(json.loads(body)["requests"])) == ("/sign/batch", 4)
    assert [together[place] for place in (2, 3, 6)] == ["unknown_account", "not_permitted", "missing_field"]
    assert together == [batch(signer, call)[0] for call in calls] and paths(gateway)[1:] == ["/sign"] * 4
    assert Account.recover_transaction(together[0]) == second


def test_256_calls_are_one_batch(signer, gateway):
    assert len({*batch(signer, *messages(signer, 256))}) == 256 and paths(gateway) == ["/sign/batch"]


def test_a_wallet_with_a_passphrase_signs_a_batch(bench, gateway):
    bench.trial.write("passphrase", "open sesame")
    with bench.signer("--passphrase-file", "passphrase", gateway=gateway.url) as signer:
        gateway.bodies.clear()
        assert batch(signer, *messages(signer)) == [signer.result(*call) for call in messages(signer)]
    assert paths(gateway) == ["/sign/batch", "/sign", "/sign"]


def test_a_transaction_that_is_sent_keeps_its_place(sender, node, gateway):
    send = "eth_sendTransaction", {"from": sender.address, "to": ANN, "value": "0x1"}
    first = node.eth.get_transaction_count(sender.address)
    results = batch(sender, *messages(sender), send, send, *messages(sender))
    assert [path for path, _ in gateway.untimed()] == ["/sign/batch", "/sign", "/sign", "/sign/batch"]
    assert [node.eth.get_transaction(each).nonce for each in results[2:4]] == [first, first + 1]


@pytest.mark.parametrize("refusal", [(403, "not_balanced"), (413, "body_too_large")])
def test_calls_are_made_one_by_one_if_the_gateway_takes_no_such_batch(signer, gateway, refusal):
    together = batch(signer, *messages(signer))
    gateway.refusals["/sign/batch"] = refusal
    assert batch(signer, *messages(signer)) == together and paths(gateway)[1:] == ["/sign/batch", "/sign", "/sign"]


def test_a_batch_that_may_be_signed_is_not_repeated(signer, gateway):
    def hang_up(_):
        raise Hangup

    gateway.changes["/sign/batch"] = hang_up
    assert batch(signer, *messages(signer)) == ["gateway_unavailable"] * 2 and "/sign" not in paths(gateway)
    gateway.refusals["/sign/batch"] = 503, "audit_unavailable"
    assert batch(signer, *messages(signer)) == ["audit_unavailable"] * 2 and "/sign" not in paths(gateway)


def test_swapped_results_are_forged(signer, gateway):
    gateway.changes["/sign/batch"] = lambda answer: {"results": answer["results"][::-1]}
    assert batch(signer, *messages(signer)) == ["forged_answer"] * 2
    status, answer = signer.ask("sign/batch", {"requests": [
        {"chain": "ethereum", "message": text} for text in ("one", "two")]})
    assert (status, answer["reason"]) == (502, "forged_answer")


def test_the_proxy_signs_a_batch_with_its_wallet_and_on_its_chain(bench, sender, node, gateway):
    def payment(value=1, chain=node.id):
        return {"chain": "ethereum", "transaction": transaction(value=value, chain=chain)}

    other = {"seed_type": "hot", "seed_data": "another"}
    gateway.changes["/sign/batch"] = lambda answer: answer | {
        "results": [each | {"Address": ANN} for each in answer["results"]]}
    status, answer = sender.ask("sign/batch", {"requests": [
        payment(chain=5), payment(), {"chian": 1}, payment(2 * ETHER), payment() | other]})
    results = answer["results"]
    assert status == 200 and [(each["status"], each.get("reason")) for each in results] == [
        (400, "bad_chain_id"), (200, None), (400, "unknown_field"), (403, "not_permitted"), (200, None)]
    assert results[1]["address"] == sender.address != results[4]["address"] and "Address" not in json.dumps(answer)
    (_, body), = gateway.untimed()
    assert len(json.loads(body)["requests"]) == 3
    bench.trial.run("", f"renclave audit verify first.jsonl --receipt '{json.dumps(answer['receipt'])}'")
    _, answer = sender.ask("sign/batch", {"requests": [payment()]} | other)
    assert answer["results"][0]["address"] == results[4]["address"]


@pytest.mark.parametrize("body", [{}, {"requests": []}, {"requests": [{}] * 257}, {"requests": 1}, "["],
                         ids=lambda body: str(body)[:20])
def test_the_proxy_refuses_a_bad_batch_whole(signer, gateway, body):
    assert signer.ask("sign/batch", body)[0] == 400 and not gateway.bodies
