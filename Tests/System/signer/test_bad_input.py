# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the signer does with bad requests, strangers, and a gateway that lies or is down."""

import json
import re
import socket
import subprocess
import threading

import pytest
from eth_account import Account
from eth_account.messages import encode_defunct
from instances import PATIENCE, ask, wait_until
from json_servers import Hangup
from needs import find_tool
from signer_process import running_signer

CALL = {"jsonrpc": "2.0", "id": 1, "method": "eth_accounts"}
STRANGER = Account.from_key(b"\2" * 32)


@pytest.mark.parametrize(("body", "code"), [
    ("", -32700), ("{", -32700), ('{"id":1,"id":2}', -32700), ("[" * 10**5, -32700), ("7", -32600), ("[]", -32600),
    ([CALL] * 257, -32600), (CALL | {"jsonrpc": "1.0"}, -32600), (CALL | {"method": 5}, -32600),
    (CALL | {"id": {}}, -32600), (CALL | {"params": "x"}, -32600), (CALL | {"method": "eth_blockNumber"}, -32601),
    (CALL | {"method": "eth_sendTransaction"}, -32601), (CALL | {"method": "eth_sign"}, -32602),
    (CALL | {"method": "eth_sign", "params": ["0x12", "0x"]}, -32602),
    (CALL | {"method": "eth_signTransaction", "params": [5]}, -32602),
    (CALL | {"method": "eth_sign", "params": [STRANGER.address, "0x"]}, -32000)], ids=lambda value: str(value)[-40:])
def test_a_bad_call_gets_the_code_of_json_rpc(signer, body, code):
    status, answer = signer.ask("", body)
    assert (status, answer["error"]["code"]) == (200, code) and answer["error"]["data"]["reason"]


def test_ids_come_back_as_they_are_and_notifications_get_no_answer(signer):
    silent = {"jsonrpc": "2.0", "method": "eth_accounts"}
    _, answers = signer.ask("", [CALL | {"id": 10**30}, silent, 7, CALL | {"id": None}, CALL | {"id": "é"}])
    assert [(each["id"], "result" in each) for each in answers] == [(10**30, 1), (None, 0), (None, 1), ("é", 1)]
    assert signer.ask("", [silent]) == (204, "") and len(signer.ask("", [CALL] * 256)[1]) == 256


def test_a_field_that_would_not_be_signed_is_named(signer):
    transaction = {"from": signer.address, "to": STRANGER.address, "chainId": 1, "nonce": 0, "gas": 21000,
                   "gasPrice": 1}
    for name, change in ("valu", {"valu": 1}), ("nonce", {"nonce": None}), ("chainId", {"chainId": None}):
        error = signer.rpc("eth_signTransaction", transaction | change)["error"]
        assert (error["code"], error["data"]["field"]) == (-32602, f"transaction.{name}")


def test_a_body_over_the_limit_is_refused(signer):
    status, answer = signer.ask("", " " * (8 * 2**20 + 1))
    assert (status, answer["error"]["data"]["reason"]) == (413, "body_too_large")


def test_only_the_token_opens_it_and_no_web_page(signer):
    for path in "/", "/sign", "/metrics", signer.path[:-2] + "/", signer.path[:-1] + "0/", "/" + "0" * 32:
        assert ask(signer.port, "POST", path, json.dumps(CALL))[0] == 401
    assert ask(signer.port, "POST", signer.path[:-1], json.dumps(CALL))[0] == 200
    assert ask(signer.port, "GET", "/upcheck")[0] == ask(signer.port, "GET", "/healthcheck")[0] == 200
    assert signer.ask("", CALL, Origin="http://localhost")[0] == 403


def test_without_a_token_it_answers_only_on_loopback(bench):
    with bench.signer("--no-token") as signer:
        assert signer.path == "/" and signer.ask("metrics", Host="rebound.test")[0] == 403
    refused = bench.trial.run("", "renclave signer --type a --data b --no-token --listen 192.0.2.1:1", code=2)
    assert "loopback" in refused.stderr


def test_a_token_in_a_file_outlives_a_restart_and_is_not_printed(bench):
    tokens = []
    for _ in range(2):
        with running_signer(bench.trial, bench.instance.url, "--type", "hot", "--data", "1", "--caller", "payouts.pem",
                            "--token-file", "token") as signer:
            tokens.append((bench.trial.folder / "token").read_text().strip())
            signer.path = signer.path.replace("TOKEN", tokens[0])
            assert signer.result("eth_accounts") and tokens[0] not in signer.url
    assert tokens[0] == tokens[1] and (bench.trial.folder / "token").stat().st_mode & 0o777 == 0o600


def test_a_signature_of_another_key_or_message_is_refused(signer, gateway):
    earlier = signer.result("eth_sign", signer.address, "earlier")
    for signature in earlier[2:], STRANGER.sign_message(encode_defunct(text="now")).signature.hex(), "00", None:
        gateway.changes["/sign"] = lambda answer, signature=signature: answer | {"signature": signature}
        assert signer.reason("eth_sign", signer.address, "now") == (-32000, "forged_answer")
        assert signer.ask("sign", {"chain": "ethereum", "message": "now"})[1]["reason"] == "forged_answer"


@pytest.mark.parametrize(("route", "fields", "change"), [
    ("derive-address", {"chain": "ethereum"}, {"address": STRANGER.address}),
    ("derive-address", {"chain": "ethereum", "count": 2}, {"address": STRANGER.address}),
    ("derive-account", {"chain": "bitcoin"}, {"change_descriptor": "addr(bc1q)"}),
    ("wallets", {}, {"wallet": "rw1_other"})])
def test_an_answer_without_its_proof_is_refused(signer, gateway, route, fields, change):
    gateway.changes[f"/{route}"] = lambda answer: answer | change
    status, answer = signer.ask(route, fields)
    assert (status, answer["reason"]) == (502, "forged_answer")


def test_an_address_beside_a_new_wallet_is_not_passed_on(signer, gateway):
    gateway.changes["/wallets"] = lambda answer: answer | {"address": STRANGER.address, "chain": "ethereum"}
    status, answer = signer.ask("wallets", {})
    assert status == 200 and "address" not in answer


def test_a_field_that_the_gateway_adds_is_dropped(signer, gateway):
    gateway.changes["/derive-address"] = lambda answer: answer | {"Address": STRANGER.address}
    status, answer = signer.ask("derive-address", {"chain": "ethereum"})
    assert status == 200 and STRANGER.address not in answer.values()


def test_it_does_not_start_with_an_address_of_the_gateway(bench, gateway):
    gateway.changes["/derive-address"] = lambda answer: answer | {"addresses": [STRANGER.address]}
    ran = bench.trial.run(gateway.url, "renclave signer --type hot --data 1 --caller payouts.pem", code=1)
    assert "Can't verify that the response came from the enclave" in ran.stderr and not ran.stdout


def test_a_gateway_that_fails_is_asked_once(signer, gateway):
    def hang_up(_):
        raise Hangup

    gateway.changes |= {"/sign": hang_up, "/enclave/info": hang_up}
    assert signer.reason("eth_sign", signer.address, "0x") == (-32000, "gateway_unavailable")
    assert len(gateway.bodies) == 1 and signer.ask("healthcheck")[0] == 503


def test_it_goes_on_after_a_restart_of_the_enclave_over_tls_with_tokens(trial):
    token = trial.run("", "renclave token create all --role operator --file tokens").stdout.strip()
    instance = trial.new_instance("secure", API_TOKENS_FILE=str(trial.folder / "tokens"))
    instance.use_tls()
    plain = trial.environment
    trial.environment = lambda url: plain(url) | {"RENCLAVE_TOKEN": token,
                                                  "RENCLAVE_CA_FILE": instance.settings["TLS_CERT_FILE"]}
    with instance.running():
        trial.unlock(instance)
        trial.run(instance.url, """renclave rules new rules.json --caller app
            for name in alice bob; do renclave rules approve rules.json --as $name --yes; done
            renclave rules load rules.json""")
        with running_signer(trial, instance.url, "--type", "hot", "--data", "1", "--caller", "app.pem") as signer:
            instance.restart("enclave")
            assert signer.ask("derive-address", {"chain": "ethereum"})[1]["reason"] == "wrong_state"
            assert signer.ask("healthcheck")[0] == 503
            trial.unlock(instance)
            assert signer.ask("healthcheck")[0] == 200
            assert [signer.ask("derive-address", {"chain": "ethereum"})[1]["address"]] == signer.result("eth_accounts")


def test_it_answers_the_call_in_hand_before_it_stops_and_logs_no_secret(bench, gateway):
    asked, stopped = threading.Event(), threading.Event()
    with bench.signer(gateway=gateway.url, LOG_LEVEL="trace", LOG_FORMAT="json") as signer:
        signer.rpc("eth_sign", STRANGER.address, "0x")
        metrics = signer.ask("metrics")[1]
        assert 'renclave_signer_calls_total{call="eth_sign",outcome="unknown_account"} 1' in metrics
        if promtool := find_tool("promtool"):
            subprocess.run([promtool, "check", "metrics"], input=metrics, text=True, check=True)
        gateway.changes["/sign"] = lambda answer: (asked.set(), stopped.wait(PATIENCE), answer)[-1]

        def is_closed():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", signer.port)) != 0

        def stop():
            asked.wait(PATIENCE)
            signer.process.terminate()
            # Without a pause, so that connections arrive while the port closes.
            any(is_closed() for _ in range(400))
            wait_until("the port is closed", is_closed)
            stopped.set()

        threading.Thread(target=stop).start()
        assert signer.result("eth_sign", signer.address, "0x") and signer.process.wait(PATIENCE) == 0
    log = (bench.trial.folder / "signer.log").read_text()
    secrets = re.findall(r"^[\w+/=]+$", (bench.trial.folder / "payouts.pem").read_text(), re.MULTILINE)
    assert '"signed"' in log and not [each for each in [*secrets, signer.path.strip("/"), "signature="] if each in log]


def test_json_rpc_at_the_gateway_itself_gets_a_hint(bench):
    status, _, answer = ask(bench.instance.port, "POST", "/", json.dumps(CALL))
    assert status == 404 and "renclave signer" in json.loads(answer)["hint"]
