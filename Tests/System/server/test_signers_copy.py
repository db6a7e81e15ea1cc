# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The server's disk is lost, and no one has backed up its log. The members' folders and the signer's machine remain."""

import json
import math
import shutil
import subprocess
import time

from backed_up import DATA, start_paying
from base_chain import NORTHWIND, base_node, dollars_of
from instances import MEMBER_ENVIRONMENT, find_executables, wait_until
from invited_team import Team

SURVIVORS = "alice", "bob"
COPIES = ".local/state/renclave/signer/audit-*"


def pay(team, name, dollars, *options, **variables):
    team.run("payouts", "send", dollars, "USDC", "--to", "Northwind", "--id", name, "--yes", *options, **variables)


def pay_through_a_signer(team, node, name, dollars):
    """It has no option and no variable for its copy. Return the copy's folder, once that has the payment."""
    def ask(url):
        return " ".join(team.run("alice", "doctor", code=None, RENCLAVE_SIGNER=url).split())

    home = team.people["payouts"].home
    with subprocess.Popen([find_executables() / "renclave", "signer", "hot", "--node", node.url, "--listen",
                           "127.0.0.1:0"], cwd=home, env=MEMBER_ENVIRONMENT | {"HOME": home}, text=True,
                          stdout=subprocess.PIPE) as signer:
        try:
            url = signer.stdout.readline().strip()
            pay(team, name, dollars, RENCLAVE_SIGNER=url)
            wait_until("the copy has begun", lambda: any(home.glob(COPIES)), 0.1)
            copy, = home.glob(COPIES)
            wait_until("the copy has the payment and the rules", lambda: any(copy.glob("records/*.rules")) and any(
                f'"payment_id":"{name}"' in file.read_text() for file in copy.glob("*.jsonl")), 0.1)
            wait_until("a member's doctor learns of it", lambda: "reports a copy of the log up to" in ask(url), 0.1)
        finally:
            signer.terminate()
    assert "cannot be reached" in ask(url)
    return copy


def move_to(team, lost, name):
    shutil.rmtree(team.people[name].home)
    shutil.copytree(lost.people[name].home / DATA, team.people[name].home / DATA)
    team.run(name, "profile", "remove", "treasury")
    team.people[name].take(team.invitation(name), "treasury", "--quorum", team.file(name))


def test_the_signers_copy_restores_the_budgets_and_the_books_after_the_servers_disk_is_lost(team, stack, monkeypatch):
    node = stack.enter_context(base_node(monkeypatch))
    node.kept_states, own = math.inf, ("--wallet", "hot", "--node", node.url)
    start_paying(team)
    since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    team.run("payouts", "payments", "confirm", *own, "--yes")
    pay(team, "earlier", 100, *own)
    copy = pay_through_a_signer(team, node, "later", 20)
    assert "has the audit log from" in " ".join(team.run("payouts", "doctor", code=None).split())
    team.instance.kill("enclave", "gateway")
    for file in team.folder.glob("audit.jsonl*"):
        file.unlink()
    team.run("alice", "audit", "verify", copy)

    new = Team(team.folder / "new", stack)
    for name in SURVIVORS:
        move_to(new, team, name)
    new.approve(new.propose("alice", "machines", "--remove", "vault", "--add", new.instance.machine_file), "bob")
    for name in SURVIVORS:
        shown = new.run(name, "unlock", "--restore-rules", "--machines-gone", "--spent", copy, "--spent-from-copies")
    assert "Version 1 of the rules is active" in shown and "CUT" in shown
    assert "19,880 USDC left" in new.run("alice", "status", code=None)

    move_to(new, team, "payouts")
    shutil.copy(new.file("alice"), new.file("payouts"))
    recovered = new.run("payouts", "payments", "recover", *own, "--archive", copy, "--json", code=1)
    assert json.loads(recovered.splitlines()[0])["signatures"] == 2
    new.run("payouts", "payments", "confirm", *own, "--yes")
    pay(new, "later", 20, *own)
    assert dollars_of(node, NORTHWIND) == 120
    with node.lock:
        node.pass_blocks(100)
    new.run("alice", "audit", "reconcile", "--node", f"base={node.url}", "--since", since, "--archive", copy)
