# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""People are told, in events that the library of Standard Webhooks verifies."""

import base64
import json
import re
import subprocess
import threading

import pytest
from approvers import Office
from calls import payment
from instances import ENVIRONMENT, PATIENCE, ask, wait_until
from json_servers import JSONServer
from members import Members
from standardwebhooks import Webhook

SECRET = "whsec_" + base64.b64encode(bytes(range(32))).decode()
NOTE = "<!channel> @everyone <https://evil.example|pay> [x](http://1.2.3.4) www.evil.example #ops *now*\n`Pay:` \u202e"


class Receiver(JSONServer):
    """It answers with the next of `statuses`, then with 200, and only while `is_open` is set."""

    def __init__(self):
        super().__init__()
        self.attempts, self.events, self.statuses, self.is_open = [], [], [], threading.Event()
        self.taken = set()
        self.is_open.set()

    def answer(self, _method, path, headers, body):
        assert path == "/hooks/secret-path?a=1"
        event = Webhook(SECRET).verify(body, dict(headers))
        if event["type"] == "members.needed":  # it comes if a test is slow to load its rules
            return 200, b""
        self.attempts.append((headers["webhook-id"], event["type"]))
        self.is_open.wait(PATIENCE)
        if self.statuses:
            return self.statuses.pop(), b""
        if headers["webhook-id"] not in self.taken:
            self.taken.add(headers["webhook-id"])
            self.events.append(event)
        return 200, b""

    def take(self, kind):
        """The next event, which must be of this type."""
        wait_until(kind, lambda: self.events)
        assert self.events[0]["type"] == kind, self.events
        return self.events.pop(0)


@pytest.fixture
def receiver():
    with Receiver().running() as receiver:
        yield receiver
        receiver.is_open.set()


@pytest.fixture
def office(trial, receiver):
    trial.write("webhook.secret", f"{SECRET}\n")
    with trial.unlocked("first", AUDIT_FILE=str(trial.folder / "first.jsonl"),
                        WEBHOOK_URL=f"{receiver.url}/hooks/secret-path?a=1",
                        WEBHOOK_SECRET_FILE=str(trial.folder / "webhook.secret")) as instance:
        yield Office(Members(trial, instance), instance)


def test_each_step_of_a_payment_is_told_once_and_no_note_links_or_mentions(office, receiver):
    office.load()
    request = office.payment(flexible=True) | {"note": NOTE, "payment_id": "@all"}
    waiting = office.ask(request)
    office.ask(request)
    event = receiver.take("approval.waiting")
    assert event["data"] == {"request": waiting, "caller": "payouts", "rule": "large", "flexible_id": "invoice-1",
                             "payment_id": "@all"}
    assert re.match(r"Payment: [\d.]+ ETH on Ethereum to 0x1{40} \(UNNAMED.*NEVER PAID", event["text"]), event
    assert 'payment ID (unverified): "·all"' in event["text"]
    assert f"renclave inbox approve {waiting}" in event["text"] and "to 0x" + "11" * 20 in event["text"]
    assert not re.search(r"[<>@#*`\[\]|/\u202e]|\.\w*[a-z]", event["text"]), event["text"]
    assert event["text"].splitlines()[-4].startswith("Caller's note (unverified):")
    office.inbox.approve(waiting, office.dora, office.fay, office.erik)
    assert "Approved by dora, fay." in receiver.take("approval.approved")["text"]
    signed = office.wallet.call("/sign", **request)
    office.wallet.call("/sign", **request)
    assert receiver.take("approval.signed")["data"]["transaction_id"] == signed["transaction_id"]
    office.inbox.reject(office.ask(office.payment()), office.dora, "ask @here")
    assert "NEVER PAID" not in receiver.take("approval.waiting")["text"]
    assert 'Rejected by dora: "ask ·here"' in receiver.take("approval.rejected")["text"]


def test_a_program_hears_of_each_row_of_a_list_and_once_of_its_total(office, receiver):
    office.load(assets=[{"symbol": "ETH", "chain": "ethereum", "chain_id": 1}])
    rows = [payment(10**18, nonce=each) | {"list": "March"} for each in range(3)]
    rows[1] |= {"payment_id": "INV-1", "note": "[Corrected: was 0.1 ETH] Rent"}
    office.wallet.call("/sign/batch", requests=rows)
    assert len({receiver.take("approval.waiting")["data"]["request"] for _ in range(3)}) == 3
    event = receiver.take("list.waiting")
    assert event["data"]["count"] == 3 and "Total: 3 ETH" in event["text"], event
    assert re.search(r'CORRECTED: Payment "INV-1", 1 ETH .* "was 0.1 ETH"', event["text"]), event["text"]
    assert "Never paid before: 0x1111" in event["text"]
    assert event["text"].endswith(f"renclave inbox approve {event['data']['list_id']}")


def test_budgets_a_freeze_and_a_lost_key_are_told(office, receiver):
    office.load_budget("10 ETH", later=[])
    office.wallet.call("/sign", **payment(str(9 * 10**18), gasPrice=0))
    assert receiver.take("budget.low")["data"] == {"budget": "daily", "left": "1 ETH"}
    for _ in range(2):
        office.wallet.refuses("over_budget", "/sign", **payment(str(2 * 10**18), nonce=1))
    receiver.take("budget.spent")
    office.trial.run(office.instance.url, "renclave freeze --as carol --yes")
    assert receiver.take("enclave.frozen")["data"]["rules_version"] == 1
    office.trial.run(office.instance.url, "for name in alice bob; do renclave unfreeze --as $name --yes; done")
    receiver.take("enclave.unfrozen")
    office.instance.kill("enclave")
    receiver.take("enclave.lost_key")
    # After a restart of the whole machine, only the audit log tells that there was a key.
    office.instance.stop()
    receiver.events.clear()
    office.instance.start()
    receiver.take("enclave.lost_key")


def test_the_event_of_a_wait_names_the_short_budget(office, receiver):
    office.load_budget("1 ETH")
    waiting = office.ask(payment(str(2 * 10**18), gasPrice=0))
    event = receiver.take("approval.waiting")
    assert event["data"]["because"] == office.inbox[waiting]["because"]
    assert 'Over the "daily" limit. Waiting for 2 approvals' in event["text"]


def test_an_event_is_repeated_with_its_id_and_the_log_does_not_have_the_url(office, receiver):
    office.load()
    receiver.statuses = [500]
    office.ask(office.payment())
    receiver.take("approval.waiting")
    assert len(receiver.attempts) >= 2 and len(set(receiver.attempts)) == 1
    log = (office.trial.folder / "first.log").read_text()
    assert "HTTP status 500" in log and "secret-path" not in log


def test_a_request_that_still_waits_is_told_again_after_a_restart_with_the_same_id(office, receiver):
    office.load()
    receiver.statuses = [500] * 1000
    office.inbox.reject(office.ask(office.payment()), office.dora, "no")
    waiting = office.ask(office.payment(flexible=True))

    def identifiers():
        return {identifier for identifier, kind in receiver.attempts if kind == "approval.waiting"}

    wait_until("both have been tried", lambda: len(identifiers()) == 2)
    office.instance.kill("gateway")
    with Receiver().running() as second:
        office.instance.settings["WEBHOOK_URL"] = f"{second.url}/hooks/secret-path?a=1"
        office.instance.start("gateway")
        assert second.take("approval.waiting")["data"]["request"] == waiting
        assert second.taken & identifiers()


def test_a_receiver_that_hangs_delays_no_signature_and_the_queue_is_bounded(office, receiver):
    office.load(Office.RULE | {"approvals": 1})
    receiver.is_open.clear()
    for _ in range(90):
        request = office.payment()
        office.inbox.approve(office.ask(request), office.dora)
        office.wallet.call("/sign", **request)
    metrics = ask(office.instance.port, "GET", "/metrics")[2].decode()
    waiting, lost = (float(re.search(rf"^renclave_webhook_{name} (\S+)", metrics, re.MULTILINE)[1])
                     for name in ("waiting", "lost"))
    assert waiting <= 256 and waiting + lost + len(receiver.events) >= 269


@pytest.mark.parametrize(("settings", "words"), [
    ({"WEBHOOK_URL": "https://me:secret-path@example.invalid/"}, "WEBHOOK_URL must be"),
    ({"WEBHOOK_URL": "ftp://127.0.0.1/secret-path"}, "WEBHOOK_URL must be"),
    ({"WEBHOOK_URL": "http://127.0.0.1:9/secret-path", "WEBHOOK_FORMAT": "irc"}, "WEBHOOK_FORMAT"),
    ({"WEBHOOK_URL": "http://127.0.0.1:9/secret-path/sendMessage", "WEBHOOK_FORMAT": "telegram"}, "chat_id=ID"),
    ({"WEBHOOK_URL": "http://127.0.0.1:9/?secret-path", "WEBHOOK_FORMAT": "ntfy"}, "the name of a topic"),
    ({"CONSOLE_URL": "http://localhost/#secret-path"}, "CONSOLE_URL must be"),
    ({"WEBHOOK_URL": "http://127.0.0.1:9", "WEBHOOK_SECRET_FILE": "/dev/null"}, "WEBHOOK_SECRET_FILE must contain")])
def test_a_bad_setting_stops_the_gateway_and_is_not_repeated(trial, settings, words):
    instance = trial.new_instance("first", **settings)
    ran = subprocess.run(instance.commands["gateway"], env=ENVIRONMENT | instance.settings, capture_output=True,
                         text=True, check=False, timeout=PATIENCE)
    assert ran.returncode == 2 and words in ran.stderr and "secret-path" not in ran.stderr, json.dumps(ran.stderr)
