# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Uploads are limited, survive a restart, and come back after a loss. An interrupted step loses nothing."""

import json
import shutil

from imported_keys import SECRET
from instances import MEMBER_ENVIRONMENT, ROOT, Instance, ask, find_executables, wait_until
from invited_team import MEMBERS, ROLES


def upload(team, sender, kind, name, content="{}"):
    return team.call(sender, "/uploads", {"kind": kind, "name": name, "content": content})


def test_uploads_are_limited_in_size_and_number_and_a_caller_can_push_out_nothing_of_the_members(new_team):
    upload(new_team, "alice", "quorum_file", "treasury")
    upload(new_team, "alice", "wallet", "alices")
    for kind, size in ("wallet", 2048), ("quorum_file", 262_144):
        assert upload(new_team, "bob", kind, "large", "x" * (size + 1))[1]["reason"] == "out_of_range"
    for kind in "quorum_file", "member_key":
        assert upload(new_team, "payouts", kind, "treasury")[1]["reason"] == "wrong_role"
    for number in range(70):
        upload(new_team, "payouts", "wallet", f"w{number}", "x" * 2048)
    assert [each["name"] for each in new_team.uploads()] == ["treasury", "alices", *(f"w{n}" for n in range(54, 70))]
    senders = "bob", "carol", "dave", "eve", "root"
    statuses = [upload(new_team, sender, "quorum_file", "large", "x" * (262_100 + place))[0]
                for place, sender in enumerate(senders)]
    assert statuses == [200, 200, 200, 200, 400]
    assert new_team.content("quorum_file", "treasury") == "{}"
    assert sum(len(each["content"]) for each in new_team.uploads() if each["kind"] == "quorum_file") <= 2**20

    for name, kinds in ("prometheus", {"quorum_file"}), ("payouts", {"quorum_file", "wallet"}):
        seen = new_team.call(name, "/uploads")[1]
        assert ({each["kind"] for each in seen["uploads"]}, seen["invited"]) == (kinds, [])
        assert "alices" not in json.dumps(seen)


def test_keys_and_wallets_disappear_with_their_token_but_a_quorum_file_stays(new_team):
    for kind in "member_key", "quorum_file":
        upload(new_team, "carol", kind, "carol")
    new_team.admit(*ROLES.keys() - {"carol"})
    wait_until("the token is revoked", lambda: [each["kind"] for each in new_team.uploads()] == ["quorum_file"])


def test_a_gateway_lists_the_uploads_of_its_peers(folder, stack):
    first = stack.enter_context(Instance("first", folder, find_executables()).running())
    second = stack.enter_context(Instance("second", folder, find_executables(), {"PEERS": first.url}).running())
    ask(first.port, "POST", "/uploads", json.dumps({"kind": "wallet", "name": "hot", "content": "{}"}))
    assert [each["name"] for each in json.loads(ask(second.port, "GET", "/uploads")[2])["uploads"]] == ["hot"]


def test_a_step_that_the_gateway_missed_is_completed_by_the_printed_hint(new_team):
    new_team.gateway.refusals["/uploads"] = 503, "unavailable"
    assert "run: renclave join treasury" in new_team.run(
        "alice", "join", "treasury", "--invitation", "-", "--no-passphrase",
        given=json.dumps(new_team.invitation("alice")))
    del new_team.gateway.refusals["/uploads"]
    new_team.join(*MEMBERS)
    words = new_team.start(*MEMBERS)

    def fail_after_first_call(answer):
        new_team.gateway.refusals["/uploads"] = 503, "unavailable"
        return answer

    new_team.gateway.changes["/uploads"] = fail_after_first_call
    assert "run: renclave status" in new_team.approve(words, "alice", code=1)
    new_team.gateway.refusals.clear()
    new_team.show(None)
    assert "for bob, carol to approve" in new_team.run("alice", "status", code=None)
    assert "The key is approved" in new_team.approve(words, "bob", "bob")

    new_team.run("alice", "unlock")
    assert "Waiting  for bob, carol to unlock" in new_team.run("alice", "status", code=None)
    assert "renclave approve" in new_team.run("carol", "status", code=None)
    new_team.run("bob", "unlock")
    new_team.run("payouts", "join", "treasury", "--invitation", "-", "--words", words,
             given=json.dumps(new_team.invitation("payouts")))
    new_team.gateway.refusals["/uploads"] = 503, "unavailable"
    assert "run: renclave wallet upload hot.wallet" in new_team.run(
        "payouts", "wallet", "import", "hot.wallet", "--key-file", "-", "--chain", "tron", given=SECRET.hex())
    new_team.gateway.refusals.clear()
    new_team.run("payouts", "wallet", "upload", "hot.wallet")
    address = json.loads((new_team.people["payouts"].home / "hot.wallet").read_text())["address"]
    caller = json.loads(new_team.run("payouts", "join", "treasury", "--json"))["words"]
    hint = new_team.run("alice", "status", code=None).split("first rules:\n")[1].splitlines()[0]
    new_team.run("alice", *hint.split()[1:], "--words", address, "--words", caller)


def test_a_change_survives_a_restart_and_the_loss_of_the_gateways_disk(team):
    words, before = team.replace_carol(), team.uploads()
    team.instance.restart("gateway")
    assert team.uploads() == before
    team.instance.stop("gateway")
    for file in team.folder.glob("audit.jsonl.uploads*"):
        file.unlink()
    team.instance.start("gateway")
    team.instance.wait()
    assert "for bob, dave to approve" in team.run("alice", "status", code=None)
    team.approve(words, "dave", "bob")
    assert {team.quorum_words(name) for name in ("alice", "bob", "dave")} == {words}
    assert "renclave drill" in team.run("dave", "status", code=None)


def test_a_member_who_unlocks_too_early_is_told_to_wait_for_approvals(new_team):
    new_team.join(*MEMBERS)
    new_team.approve(new_team.start(*MEMBERS), "alice")
    assert "1 more of the members must approve it" in new_team.run("alice", "unlock", code=1)


def test_status_shows_the_next_step_in_the_middle_of_an_unlock_by_new_members(team):
    team.approve(team.replace_carol(), "bob", "dave")
    team.instance.kill("enclave")
    team.instance.forget()
    team.instance.reboot()
    team.run("bob", "unlock")
    assert "1 more member is needed" in team.run("alice", "status", code=None)


def test_members_who_approve_without_seeing_each_other_are_told_how_to_finish(team):
    words = team.replace_carol()
    team.show(team.uploads())
    team.approve(words, "bob", "dave")
    team.show(None)
    assert "Finish the change of members:\n             renclave approve" in team.run("alice", "status", code=None)
    assert "The change is approved" in team.approve(words, "alice")


def test_the_new_shares_come_from_the_enclave_again_if_its_response_was_lost(team):
    words = team.replace_carol()
    team.gateway.changes["/enclave/change-members"] = lambda _: {}
    team.approve(words, "bob", "dave")
    assert "doesn't have the new shares" in team.run("alice", "ceremony", "members", "--need", 3, "--yes", code=1)
    team.gateway.changes.clear()
    assert team.quorum_words("alice") == words
    assert "Your key opens your share" in team.run("dave", "drill", code=None)


def test_two_members_who_propose_at_the_same_time_see_both_proposals(team):
    team.show(team.uploads())
    words = team.propose("alice", "members", "--remove", "carol")
    team.propose("bob", "members", "--need", 3)
    team.show(None)
    assert "renclave approve --proposal" in team.run("bob", "status", code=None)
    assert "The change is approved" in team.approve(words, "bob")


def test_a_finished_change_of_members_wins_over_a_release_that_the_old_members_approved_meanwhile(team):
    words = team.replace_carol()
    before = team.uploads()
    team.approve(words, "bob", "dave")
    policy = team.folder / "policy.json"
    policy.write_text(json.dumps({"measurements": [{f"pcr{number}": "11" * 48 for number in range(3)}],
                                  "application_hash": "22" * 32}))
    team.gateway.refusals["/enclave/info"] = 503, "unavailable"
    team.show(before)
    release = team.propose("carol", "update", "--policy", policy)
    team.show(before + [each for each in team.uploads() if each["sender"] == "carol"])
    assert "withdraws your approval of it" in team.run("alice", "approve", "--words", release, "--policy", policy)
    assert team.quorum_words("alice") == release
    team.gateway.refusals.clear()
    team.show(None)
    assert "has undone a release update. Propose it again" in team.run("alice", "status", code=None)
    assert team.quorum_words("alice") == words
    again = team.propose("alice", "update", "--policy", policy)
    assert "The change is approved" in team.run("dave", "approve", "--words", again, "--policy", policy)
    assert team.quorum_words("alice") == team.quorum_words("bob") == again


def test_a_withdrawn_proposal_leaves_the_others_inboxes(team):
    team.replace_carol()
    assert "renclave approve" in team.run("bob", "inbox")
    team.run("alice", "ceremony", "forget", "--yes")
    assert "renclave approve" not in team.run("bob", "inbox")


def test_the_files_of_format_22_open(new_team, monkeypatch):
    monkeypatch.delitem(MEMBER_ENVIRONMENT, "RENCLAVE_CHEAP_WORDS")  # the sample has real words
    samples = ROOT / "Tests/Vectors/files/22"
    new_team.instance.stop("gateway")
    for ending in "uploads", "uploads.copy":
        shutil.copy(samples / "audit.jsonl.uploads", new_team.folder / f"audit.jsonl.{ending}")
    new_team.instance.start("gateway")
    new_team.instance.wait()
    assert {each["kind"] for each in new_team.uploads()} == {"member_key", "caller_key", "wallet", "quorum_file"}
    new_team.run("payouts", "join", "treasury", "--invitation", "-", "--words", (samples / "words").read_text(),
             given=json.dumps(new_team.invitation("payouts")))
    new_team.run("payouts", "wallet", "upload", samples / "hot.wallet")
