# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""When the members remove a caller, its token stops working."""

import hashlib
import json
import shutil

from backed_up import agree, start_paying
from instances import ask, wait_until
from servers import ServerInstance


def refusal(instance, token):
    """The reason why this token can't list the audit logs; None if it can."""
    return json.loads(ask(instance.port, "GET", "/audit/files", None, {"Authorization": f"Bearer {token}"})[2]).get(
        "reason")


def give_token(team, name, token):
    with team.tokens.open("a") as file:
        file.write(f"{name} seed {hashlib.sha256(token.encode()).hexdigest()}\n")
    wait_until("the gateway accepts the token", lambda: refusal(team.instance, token) is None)


def test_the_token_of_a_removed_caller_reads_nothing_after_a_restart_at_a_locked_peer_or_without_the_log(team, stack):
    team.tokens.with_name(f"{team.tokens.name}.state").mkdir()
    team.instance.restart("gateway")
    start_paying(team)
    give_token(team, "stray", "stray")
    shown = team.run("root", "status", code=None)
    assert 'The token "stray"' in shown and 'The token "payouts"' not in shown
    team.run("alice", "rules", "add", "caller", "refunds")
    team.run("alice", "rules", "remove", "caller", "payouts", "--with-rules")
    assert refusal(team.instance, "payouts") is None
    agree(team, "alice", "bob", "propose")
    wait_until("the token ends", lambda: refusal(team.instance, "payouts") == "bad_token")

    give_token(team, "payouts", "renewed")
    team.instance.restart("gateway")
    assert [refusal(team.instance, token) for token in ("payouts", "renewed")] == ["bad_token", None]

    (team.folder / "peer.token").write_text("root")
    copied = shutil.copy(team.tokens, team.folder / "copied-tokens")
    spare = stack.enter_context(ServerInstance("spare", team.folder, team.instance.program.parent, {
        "API_TOKENS_FILE": str(copied), "AUDIT_FILE": str(team.folder / "spare.jsonl"),
        "PEERS": team.instance.url, "PEER_TOKEN_FILE": str(team.folder / "peer.token")}).running())
    wait_until("the peer refuses it too", lambda: refusal(spare, "payouts") == "bad_token")
    assert refusal(spare, "stray") is None

    bare = stack.enter_context(ServerInstance("bare", team.folder, team.instance.program.parent, {
        "API_TOKENS_FILE": str(team.tokens), "AUDIT_FILE": str(team.folder / "bare.jsonl")}).running())
    assert [refusal(bare, token) for token in ("payouts", "renewed", "stray")] == ["bad_token", None, None]
