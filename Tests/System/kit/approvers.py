# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""People who approve without the tool or a browser, and an office in which they work.

They follow docs/internals/formats.md and WebAuthn, with the library `cryptography`.
"""

import base64
import hashlib
import json

from calls import LARGE, information, payment
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from instances import ask, wait_until
from member_keys import point, signature
from members import Members

ORIGIN = "https://console.example"
PRESENT, VERIFIED = 1, 4


def base64url(content):
    return base64.urlsafe_b64encode(content).decode().rstrip("=")


class KeyHolder:
    """An approver with a key like a member's, and no share."""

    def __init__(self, name):
        self.name, self.key = name, ec.generate_private_key(ec.SECP256R1())
        encryption = ec.generate_private_key(ec.SECP256R1())
        self.entry = {"name": name, "public_key": (point(encryption) + point(self.key)).hex()}

    def sign(self, message):
        return {"name": self.name, "signature": signature(self.key, message).hex()}


class PasskeyHolder:
    """An approver with a passkey. The arguments of `sign` make what a browser would not."""

    def __init__(self, name, origin=ORIGIN, **entry):
        self.name, self.origin, self.key = name, origin, ec.generate_private_key(ec.SECP256R1())
        passkey = {"origin": origin, "id": base64url(name.encode()), "public_key": point(self.key).hex()}
        self.entry = {"name": name, "passkey": passkey} | entry

    def sign(self, message, flags=PRESENT | VERIFIED, site=None, **client):
        site = site or self.origin.split("//")[1].split(":")[0]
        data = hashlib.sha256(site.encode()).digest() + bytes([flags]) + bytes(4)
        client = json.dumps({"type": "webauthn.get", "challenge": base64url(hashlib.sha256(message).digest()),
                             "origin": self.origin, "crossOrigin": False} | client).encode()
        signed = self.key.sign(data + hashlib.sha256(client).digest(), ec.ECDSA(hashes.SHA256()))
        return {"name": self.name, "signature": signed.hex(), "authenticator_data": data.hex(),
                "client_data": client.hex()}


def approval_of(text):
    return b"renclave/approval/v1\0" + text.encode()


class Inbox:
    """The inbox, as one gateway shows it."""

    def __init__(self, instance, **headers):
        self.instance, self.headers = instance, headers

    def call(self, path, body=None):
        status, _, answer = ask(self.instance.port, "GET" if body is None else "POST", path,
                                None if body is None else json.dumps(body), self.headers)
        return status, json.loads(answer)

    def all(self):
        return {entry["request"]: entry for entry in self.call("/inbox")[1]["requests"]}

    def __getitem__(self, request):
        return self.all()[request]

    def text(self, request):
        return json.loads(self[request]["text"])

    def try_to_approve(self, request, person, text=None, **flaws):
        signed = person.sign(approval_of(text or self[request]["text"]), **flaws)
        return self.call("/inbox/approve", {"request": request} | signed)

    def approve(self, request, *people):
        for person in people:
            status, entry = self.try_to_approve(request, person)
            assert status == 200, entry
        return entry

    def reject(self, request, person, reason):
        message = b"renclave/rejection/v1\0" + self[request]["text"].encode() + b"\0" + reason.encode()
        return self.call("/inbox/reject", {"request": request, "reason": reason} | person.sign(message))


class Office:
    """A company's instance with a caller and approvers. Subclasses bring the rules of their own tests.

    Dora and Erik approve with keys, Fay and Gus with passkeys. A large payment needs two of them or Alice.
    """

    RULE = LARGE | {"approvers": ["alice", "dora", "erik", "fay", "gus"], "passkeys": 1}

    def __init__(self, members, instance):
        self.members, self.instance, self.trial = members, instance, members.company
        self.dora, self.erik = KeyHolder("dora"), KeyHolder("erik")
        self.fay, self.gus = PasskeyHolder("fay"), PasskeyHolder("gus")
        self.people = [self.dora, self.erik, self.fay, self.gus]
        self.inbox, self.wallet, self.count = Inbox(instance), members.caller(instance), 0

    def load(self, *rules, people=None, **names):
        people = self.people if people is None else people
        entries = [each.entry for each in people]
        return self.members.load(self.instance, *rules or [self.RULE], approvers=entries, **names)

    def load_budget(self, limit, later=(RULE,)):
        """Payments within a daily budget need no approvals. Only the tool delivers its grant."""
        payouts = {name: value for name, value in LARGE.items() if name != "approvals"}
        self.members.load_with_grant(
            self.instance, payouts | {"name": "payouts", "budgets": ["daily"]}, *later,
            approvers=[each.entry for each in self.people],
            assets=[{"symbol": "ETH", "chain": "ethereum", "chain_id": 1}],
            budgets=[{"name": "daily", "limit": limit, "window": "24h"}])

    def payment(self, flexible=False, **fields):
        """A request that no earlier one equals."""
        self.count += 1
        terms = {"flexible": {"id": f"invoice-{self.count}", "max_fee": "0.02 ETH"}} if flexible else {}
        return payment(10**18 + self.count, **fields) | terms

    def ask(self, request, wallet=None):
        """The id under which it waits."""
        return (wallet or self.wallet).refuses("approval_required", "/sign", **request)["request"]


def start_two(trial, stack):
    """An office at the instance that was unlocked, and a second instance."""
    holder, other = (trial.new_instance(name, AUDIT_FILE=str(trial.folder / f"{name}.jsonl"))
                     for name in ("one", "two"))
    # The holder reaches no one else, so it cannot catch up by itself.
    holder.settings["PEERS"] = other.settings["PEERS"] = holder.url
    trial.unlock(stack.enter_context(holder.running()))
    office = Office(Members(trial, holder), holder)
    office.load()
    other.settings["EXPECTED_QUORUM_KEY"] = office.members.quorum_key
    stack.enter_context(other.running())
    wait_until("it has the rules", lambda: information(other).get("rules", {}).get("version"))
    return office, other
