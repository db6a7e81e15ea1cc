# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A gateway that swaps, splits or replays what it carries gets no approval and no share."""

import json

import pytest
from imported_keys import ETHEREUM, SECRET
from invited_team import MEMBERS, Team, words_option

LIMIT = "rules", "new", "--chain", "base", "--token", "USDC", "--daily", 100, "--no-ceiling", "--wallet", "hot"


@pytest.fixture
def stranger(folder, stack):
    """The gateway's own server."""
    return Team(folder / "stranger", stack)


def shares_given(team):
    return [path for path, _ in team.gateway.bodies if "inject" in path]


def test_a_swapped_public_key_stops_the_ceremony_and_an_invitation_alone_makes_no_member(new_team):
    new_team.join("alice", "bob")
    new_team.words["carol"] = new_team.words["alice"]
    assert 'Still waiting for "carol"' in new_team.start(*MEMBERS, code=1)
    new_team.join("carol", "eve")
    new_team.swap("member_key", "bob", new_team.content("member_key", "eve"))
    assert 'has for the key of "bob"' in new_team.start("bob", "alice", code=1)
    keys = {name: new_team.content("member_key", name) for name in MEMBERS}
    new_team.show([each | {"content": keys[{"alice": "bob", "bob": "alice"}[each["name"]]]}
               for each in new_team.uploads() if each["name"] in MEMBERS[:2]])
    assert 'has for the key of "alice"' in new_team.start("alice", "bob", code=1), "words count only for their owner"
    new_team.show(None)
    start = "ceremony", "start", "treasury", "--need", 2, "--machine", new_team.instance.machine_file
    assert "there is no terminal" in new_team.run("root", *start, *MEMBERS, code=2)
    assert new_team.call("root", "/enclave/info")[1]["state"] == "WaitingForBootInstruction"

    # Another token can't hide a member's own key.
    eves_key = new_team.content("member_key", "eve")
    new_team.call("eve", "/uploads", {"kind": "member_key", "name": "bob", "content": eves_key})
    words = new_team.start(*MEMBERS)
    assert new_team.start(*MEMBERS) == words, "a repeat creates no second key"
    assert "doesn't contain your key" in new_team.approve(words, "eve", code=1)


def test_a_gateway_that_leaves_out_a_member_gets_no_key_for_the_others(new_team):
    new_team.join(*MEMBERS)
    start = "ceremony", "start", "treasury", "--need", 2, "--machine", new_team.instance.machine_file
    new_team.gateway.changes["/uploads"] = lambda answer: answer | {
        "invited": [each for each in answer["invited"] if each["name"] in MEMBERS[:2]]}
    named = [f"{name}={new_team.words[name]}" for name in MEMBERS]
    assert '--words names "carol"' in new_team.run("root", *start, *words_option(*named), code=1)
    unnamed = words_option(*named[:2], new_team.words["carol"])
    assert "matches no new member" in new_team.run("root", *start, *unnamed, code=1)
    assert new_team.call("root", "/enclave/info")[1]["state"] == "WaitingForBootInstruction"


def test_members_who_are_shown_different_files_read_different_words_and_keep_nothing(new_team, stranger):
    new_team.join(*MEMBERS)
    words = new_team.start(*MEMBERS)
    for name in MEMBERS:
        key = new_team.content("member_key", name)
        stranger.call(name, "/uploads", {"kind": "member_key", "name": name, "content": key})
    stranger.words = new_team.words
    assert stranger.start(*MEMBERS) != words
    false = stranger.content("quorum_file", "treasury")

    new_team.approve(words, "alice")
    new_team.show_file(false)
    assert "words don't match" in new_team.approve(words, "bob", code=1)
    assert not new_team.file("bob").exists()
    assert "don't have a verified quorum file" in new_team.run("bob", "unlock", code=2)
    # Alice has her own copy, whatever the gateway shows, and wherever it leads her.
    new_team.gateway.instance = stranger.instance
    assert "isn't running on any of the machines" in new_team.run("alice", "unlock", code=1)
    assert not shares_given(new_team)


def test_a_swapped_caller_or_wallet_does_not_get_into_the_rules(team, stranger):
    stranger.create_key()
    join = "join", "treasury", "--invitation", "-", "--json", "--words", team.quorum_words("alice")
    given = json.dumps(team.invitation("payouts"))
    team.show_file(stranger.content("quorum_file", "treasury"))
    assert "--words doesn't match" in team.run("payouts", *join, given=given, code=1)
    assert not team.file("payouts").exists()
    team.show(None)
    caller = json.loads(team.run("payouts", *join, given=given))["words"]
    for name, key in ("hot", SECRET.hex()), ("other", "11" * 32):
        team.run("payouts", "wallet", "import", f"{name}.wallet", "--key-file", "-", "--chain", "ethereum", given=key)
    compared = words_option(caller, ETHEREUM.address)

    team.show([each for each in team.uploads() if each["kind"] != "caller_key"])
    assert "has no key for the caller" in team.run("alice", *LIMIT, *compared, code=1)
    team.swap("caller_key", "payouts", team.run("eve", "caller", "create", "payouts").splitlines()[0])
    assert 'has for the caller "payouts"' in team.run("alice", *LIMIT, *compared, code=1)
    other, own = (json.loads(team.content("wallet", name)) for name in ("other", "hot"))
    for content, finding in ((other, 'address that the gateway has for the wallet "hot"'),
                             (other | {"public_key": own["public_key"]}, "damaged wallet"),
                             (own | {"public_key": own["public_key"][:-4] + "00" + own["public_key"][-2:]}, "damaged"),
                             (other | {"public_key": None}, 'words that the gateway has for the wallet "hot"')):
        team.swap("wallet", "hot", json.dumps(content))
        assert finding in team.run("alice", *LIMIT, *compared, code=1)
    assert not (team.people["alice"].home / "rules.json").exists()

    # Only the enclave can see that a sealed wallet is not the one with that ID.
    team.swap("wallet", "hot", json.dumps(own | {"wallet": other["wallet"]}))
    team.run("alice", *LIMIT, *compared)
    proposed = team.run("alice", "rules", "propose", "--approve")
    assert caller in proposed and ETHEREUM.address in proposed
    proposal, = team.call("bob", "/proposals")[1]["proposals"]
    assert "wallet_id" in team.run("bob", "inbox", "approve", proposal["proposal"], "--yes", code=1)


def test_a_change_that_no_member_has_approved_is_never_shown_or_saved(team):
    team.join("eve")
    team.run("bob", "status", code=None)
    before, eve = team.file("bob").read_text(), team.people["eve"].home
    (eve / "own.quorum").write_text(before)
    words = json.loads(team.run("eve", "ceremony", "members", "own.quorum", "--add", "eve.pub", "--json"))["words"]
    team.run("eve", "approve", "own.quorum", "--words", words)
    team.show_file((eve / "own.quorum").read_text())
    assert "renclave approve" not in team.run("bob", "status", code=None)
    assert "words don't match" in team.approve(words, "bob", code=1)
    assert team.file("bob").read_text() == before

    team.join("dave")
    team.swap("member_key", "dave", team.content("member_key", "eve"))
    assert 'has for the key of "dave"' in team.run(
        "alice", "ceremony", "members", "--add", "dave", "--words", team.words["dave"], "--yes", code=1)


def test_a_replayed_file_brings_no_former_member_back(team):
    old, first = team.uploads(), team.quorum_words("alice")
    words = team.replace_carol()
    current = team.uploads()
    team.show(old)
    assert "doesn't contain your key" in team.approve(words, "dave", code=1)
    assert "words don't match" in team.approve(words, "bob", code=1)
    team.show(None)
    team.approve(words, "bob", "dave")
    assert team.quorum_words("alice") == words

    for replayed in old, current:
        team.show(replayed)
        assert team.quorum_words("alice") == words
        assert "words don't match" in team.approve(first, "alice", code=1)
        assert "--words doesn't match" in team.run(
            "payouts", "join", "treasury", "--invitation", "-", "--words", words,
            given=json.dumps(team.invitation("payouts")), code=1)

    # Carol's old file boots the server with the old members, and Alice gives that no share.
    team.show(old)
    team.instance.kill("enclave")
    team.instance.forget()
    team.instance.reboot()
    assert "The audit log shows" in team.run("carol", "unlock", code=1)
    team.run("carol", "unlock", "--no-restore-rules")
    given = len(shares_given(team))
    assert "let removed members back in" in team.run("alice", "unlock", code=1)
    assert len(shares_given(team)) == given


def test_a_damaged_share_from_the_gateway_is_replaced_at_the_next_drill(team):
    team.approve(team.replace_carol(), "bob", "dave")
    quorum = json.loads(team.file("dave").read_text())
    first, second, _ = quorum["splits"][0]["encrypted_shares"]
    first["encrypted_quorum_key_share"] = second["encrypted_quorum_key_share"]
    team.show_file(quorum)
    team.gateway.refusals["/enclave/change-members"] = 503, "unavailable"
    team.run("alice", "drill", code=1)
    team.show(None)
    assert "restart" not in team.run("root", "status", code=None), "only one new share is known to open"
    assert "Your key opens your share" in team.run("alice", "drill")
    assert "Restart the enclave" in team.run("root", "status", code=None)


def test_a_member_cannot_block_her_removal_with_proposals_or_large_uploads(team):
    quorum = json.loads(team.file("carol").read_text())
    quorum["manifests"].append(json.loads(json.dumps(quorum["manifests"][0])) | {"manifestSetApprovals": []})
    quorum["manifests"][1]["manifest"]["namespace"]["nonce"] = "1000001"
    blocking = team.people["carol"].home / "blocking.quorum"
    blocking.write_text(json.dumps(quorum))
    shown = team.run("carol", "approve", blocking, "--words", "none", code=1)
    team.run("carol", "approve", blocking, "--words", shown.split("Words")[1].splitlines()[0].strip())
    team.call("carol", "/uploads", {"kind": "quorum_file", "name": "treasury", "content": blocking.read_text()})
    words = team.replace_carol()
    for sender in "eve", "dave":
        team.call(sender, "/uploads", {"kind": "quorum_file", "name": "treasury", "content": '"' * 262_144})
    assert team.run("bob", "status", code=None).count("renclave approve --proposal") == 2
    assert "The change is approved" in team.approve(words, "bob", "dave")
    assert "renclave approve" not in team.run("alice", "status", code=None)


def test_a_signer_follows_no_release_that_its_members_have_not_approved(team):
    team.run("payouts", "join", "treasury", "--invitation", "-", "--words", team.quorum_words("alice"),
             given=json.dumps(team.invitation("payouts")))
    before = team.file("payouts").read_text()
    team.instance.use_another_build()
    team.instance.reboot(is_planned=True)
    assert "renclave ceremony update" in team.run("alice", "status", code=None)
    words = team.propose("alice", "update")
    team.run("payouts", "wallet", "new", "hot.wallet", code=1)
    team.run("payouts", "status", code=None)
    assert team.file("payouts").read_text() == before

    team.approve(words, "bob")
    team.instance.reboot(is_planned=True)
    uploads = team.uploads()
    quorum = json.loads(team.file("bob").read_text())
    del quorum["manifests"][-1]["manifestSetApprovals"][1:]
    team.show_file(quorum)
    team.run("payouts", "wallet", "new", "hot.wallet", code=1)
    assert team.file("payouts").read_text() == before
    team.show(uploads)
    assert "Switched to the updated quorum file" in team.run("payouts", "wallet", "new", "hot.wallet")
    team.show([])
    team.run("payouts", "wallet", "new", "cold.wallet")
