# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The members of a company as authors and approvers of its rules, and the callers that those name."""

import hashlib
import json
import struct
import sys
import time

from calls import Wallet, information
from instances import ROOT
from member_keys import member_signature

sys.path.append(str(ROOT / "examples"))
from renclave import authorization


class Members:
    """The instance has the company's key. Rules are approved by Alice and Bob, in the company's home folder."""

    def __init__(self, company, instance):
        self.company, self.version = company, 0
        self.quorum_key = information(instance)["quorum_key_fingerprint"]
        self.callers = company.callers()

    def document(self, *rules, **names):
        return {"format": "renclave/rules/v1", "quorum_key": self.quorum_key, "namespace": self.company.name,
                "version": self.version, "valid_until": "2100-01-01T00:00:00Z", "callers": self.callers,
                "rules": rules} | names

    def write(self, *rules, **names):
        """Write the next version to rules.json."""
        self.version += 1
        self.company.write("rules.json", self.document(*rules, **names))

    def approve(self, *rules, **names):
        """Approve the next version with the tool, and return the body of POST /rules."""
        self.write(*rules, **names)
        self.company.run("", "for name in alice bob; do renclave rules approve rules.json --as $name --yes; done")
        lines = (self.company.home / "rules.json.approvals").read_text().splitlines()
        return {"document": json.dumps(self.document(*rules, **names)), "approvals": [*map(json.loads, lines)]}

    def approved(self, document, lifts_freeze=None):
        """As GET /rules has it, signed without the tool's checks; with `lifts_freeze`, of a proposal."""
        text, terms = json.dumps(document), {}
        digest = hashlib.sha256(text.encode()).digest()
        message = b"renclave/rules/v1\0" + digest
        if lifts_freeze is not None:
            message = b"renclave/rules-proposal/v1\0" + digest + struct.pack("<Q", lifts_freeze)
            terms = {"lifts_freeze": lifts_freeze}
        return {"document": text, "approvals": [
            {"member_alias": name, "signature": member_signature(self.company.secret_key(name), message).hex()} | terms
            for name in ("alice", "bob")]}

    def order_without_id(self, version):
        """Alice's freeze in the form that gateways and members may have stored."""
        text = json.dumps({"rules_version": version})
        message = b"renclave/freeze/v1\0" + bytes.fromhex(self.quorum_key) + text.encode()
        return {"text": text, "member_alias": "alice",
                "signature": member_signature(self.company.secret_key("alice"), message).hex()}

    def load(self, instance, *rules, **names):
        """Load the next version without starting the tool. This ends no freeze, and delivers no grant."""
        self.write(*rules, **names)
        body = self.approved(self.document(*rules, **names))
        Wallet(instance).call("/rules", **body)
        self._record(body)
        return body

    def _record(self, body):
        """Leave the files that `renclave rules approve` would, so that a later unlock restores these rules."""
        self.company.write("rules.json.approvals", "".join(f"{json.dumps(each)}\n" for each in body["approvals"]))
        record = self.company.home / f"state/renclave/rules-{self.quorum_key}"
        record.mkdir(0o700, parents=True, exist_ok=True)
        version = json.loads(body["document"])["version"]
        (record / f"{version}.json").write_text(json.dumps(body))
        (record / str(version)).write_text(hashlib.sha256(body["document"].encode()).hexdigest())

    def load_with_grant(self, instance, *rules, **names):
        """Load rules with the tool, which also approves and delivers the grant of their budgets."""
        self.write(*rules, **names)
        return self.load_file(instance)

    def load_file(self, instance, names="alice bob"):
        """These members approve rules.json with the tool, and load it."""
        return self.company.run(instance.url, f"for name in {names}; do renclave rules approve rules.json --as $name "
                                              "--yes; done; renclave rules load rules.json")

    def approvals(self, answer, options=""):
        """The fields that a request needs after this answer."""
        self.company.write("wanted.json", answer)
        command = f"renclave approve-operation wanted.json --yes {options}"
        return {"valid_until_ms": answer["valid_until_ms"], "approvals": [
            json.loads(self.company.run("", f"{command} --as {name}").stdout) for name in ("alice", "bob")]}

    def header(self, route, body, name="payouts", skew=0, quorum_key=None):
        return authorization(self.company.home / f"{name}.pem", quorum_key or self.quorum_key, route, body.encode(),
                             int((time.time() + skew) * 1000))

    def caller(self, instance, name="payouts", **source):
        wallet = Wallet(instance, **source or {"seed_type": "hot", "seed_data": "1"})
        wallet.headers = lambda route, body: {"Authorization": self.header(route, body, name)}
        return wallet
