# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The files that a gateway keeps next to its audit log, and their copies at peers."""

import hashlib
import json
import shutil

from instances import ROOT, Instance, ask, find_executables, wait_until


def test_a_gateway_warns_of_each_file_that_it_cannot_open(folder):
    suffixes = ".inbox", ".proposals", ".uploads", ".rules"
    for suffix in suffixes:
        (folder / f"audit{suffix}").mkdir()
    with Instance("one", folder, find_executables(), {"AUDIT_FILE": str(folder / "audit")}).running():
        pass
    warnings = [line for line in (folder / "one.log").read_text().splitlines() if "warn" in line.lower()]
    assert [suffix for suffix in suffixes if not any(f"AUDIT_FILE{suffix} " in line for line in warnings)] == []


def token(name):
    return hashlib.sha256(name.encode()).hexdigest()


def test_a_peers_token_copies_rules_and_uploads_and_a_revoked_senders_key_disappears_at_the_peer(folder, stack):
    def admit(name, **roles):
        lines = (f"{holder} {role} {token(token(holder))}\n" for holder, role in roles.items())
        (folder / f"{name}.tokens").write_text("".join(lines))

    def start(name, **settings):
        settings |= {"AUDIT_FILE": str(folder / name), "API_TOKENS_FILE": str(folder / f"{name}.tokens")}
        return stack.enter_context(Instance(name, folder, find_executables(), settings).running())

    def call(instance, holder, path, body=None):
        headers = {"Authorization": f"Bearer {token(holder)}", "Content-Type": "application/json"}
        return json.loads(ask(instance.port, "POST" if body else "GET", path, body and json.dumps(body), headers)[2])

    admit("one", carol="member", two="peer")
    admit("two", bob="member")
    (folder / "peer.token").write_text(token("two"))
    shutil.copy(ROOT / "Tests/Vectors/files/21/audit.jsonl.rules", folder / "one.rules")
    one = start("one")
    call(one, "carol", "/uploads", {"kind": "member_key", "name": "carol", "content": "{}"})
    two = start("two", PEERS=one.url, PEER_TOKEN_FILE=str(folder / "peer.token"))
    wait_until("it has the rules", lambda: call(two, "bob", "/audit/rules")["count"] == 2)
    wait_until("it lists the key", lambda: call(two, "bob", "/uploads")["uploads"])
    admit("one", two="peer")
    wait_until("the key is gone", lambda: not call(two, "bob", "/uploads")["uploads"])
