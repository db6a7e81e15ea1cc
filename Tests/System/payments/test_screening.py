# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A signer with --screening-url pays only what the company's own program allows."""

import base64
import hmac
import json
import shutil

import pytest
from http_double import JSONServer
from instances import ROOT
from payer import ANN, LARGE

ALLOW, DENY = (200, {"decision": "allow"}), (200, {"decision": "deny", "reason": "listed\x1b[2J\0"})


class Program(JSONServer):
    """It allows each ID that isn't in `responses`, and fails unless the request is signed."""

    def __init__(self, secret):
        super().__init__()
        self.secret, self.responses, self.asked = secret, {}, []
        self.options = "--screening-url", self.url, "--webhook-secret-file", str(secret)

    def answer(self, _method, _path, headers, body):
        key = base64.b64decode(self.secret.read_text().removeprefix("whsec_"))
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
        assert headers["webhook-signature"] == f"v1,{base64.b64encode(hmac.digest(key, signed, 'sha256')).decode()}"
        self.asked.append(payment := json.loads(body))
        status, response = self.responses.get(payment["id"], ALLOW)
        return status, json.dumps(response).encode()


@pytest.fixture
def program(folder, stack):
    return stack.enter_context(Program(folder / "secret").running())


@pytest.mark.both_stores
def test_only_allowed_payments_are_paid_and_no_signer_without_the_program_continues_the_others(office, payer, program):
    program.responses = {"denied": DENY, "failing": (500, ALLOW[1])}
    payer.start(*program.options)
    rows = [payer.order(name, "2 ETH", list="March", note=payer.address) for name in ("approved", "listed since")]
    assert program.asked[0] == {"id": "approved", "chain": rows[0]["chain"], "from": payer.address, "to": ANN,
                                "amount": "2 ETH"}
    assert office.inbox.all()[rows[0]["request"]]["list"] == "March"
    assert payer.order("approved", "2 ETH", list="April")["list"] == "March"
    denial = payer.order("denied")
    assert denial["reason"] == "screening_denied" and "listed" in denial["error"] and denial["error"].isprintable()
    assert payer.order("failing")["reason"] == "screening_pending"

    payer.stop()
    for row in rows:
        office.approve(row["request"])
    payer.start()
    payer.until("it says why it waits", lambda: payer.payment("approved")["reason"] == "screening_required")
    assert payer.order("denied")["reason"] == payer.refusal("failing", 5 * 10**17)["reason"] == "screening_required"
    payer.stop()
    assert not payer.gateway.signed

    program.responses = {"listed since": DENY}
    payer.node.tip *= 2
    payer.start(*program.options)
    assert payer.reaches("listed since", "rejected")["reason"] == "screening_denied"
    payer.until("two are sent", lambda: len(payer.node.pooled()) == 2)
    assert sorted(payer.paid()) == [5 * 10**17, LARGE]
    assert payer.signer.ask("events")[1]["events"][0]["data"]["list"] == "March"


def test_every_other_way_to_a_signature_is_refused_except_a_bump_and_a_cancellation(payer, program):
    signer = payer.start(*program.options).signer
    key, = signer.ask("api/v1/eth1/publicKeys")[1]
    for path in "sign", "sign/batch", f"api/v1/eth1/sign/{key}":
        assert signer.ask(path, {})[1]["reason"] == "screening_required"
    methods = ("eth_signTransaction", "eth_sign", "personal_sign", "eth_signTypedData", "eth_signTypedData_v4",
               "account_signTransaction", "account_signData", "account_signTypedData", "eth_sendTransaction")
    answers = signer.ask("", [payer.call() | {"method": each} for each in methods])[1]
    assert [each["error"]["data"]["reason"] for each in answers] == ["screening_required"] * len(methods)

    assert payer.order("invoice")["state"] == "sent"
    for fields in {"name": "other"}, {"nonce": "0x0"}, {"to": payer.address, "value": 0, "data": "0x01"}:
        assert payer.refusal(**fields)["reason"] == "screening_required"
    payer.pay(value=5 * 10**17, nonce="0x0")
    assert payer.cancel("invoice")["cancelling"] and payer.paid() == [0] and len(program.asked) == 1


def test_a_journal_of_version_25_opens_whole(payer):
    shutil.copytree(ROOT / "Tests/Vectors/files/25/signer", payer.state)
    found = payer.start().signer.ask("payments")[1]["payments"]
    assert [(each["id"], each["state"], each.get("list"), each["reason"]) for each in found] == [
        ("denied", "rejected", None, "screening_denied"), ("row", "waiting", "March", "approval_required")]
