# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Invitations and profiles: how the tool finds its gateway, certificate, token and quorum file without variables."""

import json
import shutil

import pytest
from instances import ROOT, Instance, find_executables
from invited import Invited, invitation, protect
from json_servers import JSONServer
from people import FILE

SAMPLES = ROOT / "Tests/Vectors/files/10"
SAMPLE = (SAMPLES / "alice.invitation").read_text()


class Listener(JSONServer):
    """Notes the tokens that reach it."""

    def __init__(self):
        super().__init__()
        self.tokens = []

    def answer(self, _method, _path, headers, _body):
        self.tokens.append(headers.get("Authorization", "").removeprefix("Bearer "))
        return 404, b"{}"


@pytest.fixture
def user(folder):
    return Invited(folder / "user")


@pytest.fixture
def listeners(stack):
    return [stack.enter_context(Listener().running()) for _ in range(2)]


def start(name, folder, stack):
    """Return the invitation to a new gateway with TLS and tokens."""
    instance = Instance(name, folder, find_executables())
    invited = protect(instance, folder)
    stack.enter_context(instance.running())
    return invited


def test_members_need_no_variable_from_the_invitation_to_a_verified_address(folder, stack):
    invited = start("one", folder, stack)
    alice, bob = Invited(folder / "alice"), Invited(folder / "bob")
    for person in alice, bob:
        person.run("join", "treasury", "--no-passphrase", "--invitation", "-",
                   given=json.dumps(invited | {"name": person.home.name}))
    started = alice.run("ceremony", "start", "treasury", "--need", 2, "--trial", "--json",
                        "alice.pub", "../bob/bob.pub")
    words, address = json.loads(started.stdout)["words"], ["wallet", "address", "--type", "a", "--data", "1",
                                                           "--chain", "ethereum"]
    alice.run("approve", FILE, "--words", words)
    shutil.copy(alice.home / FILE, bob.home)
    bob.run("approve", FILE, "--words", "abandon " * 7 + "zoo", code=None)
    assert "quorum file is required" in bob.run(*address, code=2).stderr
    bob.run("approve", FILE, "--words", words)
    for person in bob, alice:
        person.run("unlock", FILE)
    assert "0x" in bob.run(*address).stdout
    assert bob.profiles()[0]["quorum_file"] == str(bob.home / FILE)


def test_each_gateway_of_a_fleet_has_its_own_certificate_and_token(user, folder, stack):
    one, two = start("one", folder, stack), start("two", folder, stack)
    user.take(one)
    user.take(two)
    assert json.loads(user.run("status", "--json").stdout)["url"] == one["url"]
    user.run("status", one["url"], two["url"])
    user.run("profile", "remove", "treasury", "--url", one["url"])
    assert json.loads(user.run("status", "--json").stdout)["url"] == two["url"]
    assert "only gateway" in user.run("profile", "remove", "treasury", "--url", two["url"], code=2).stderr
    user.take(two | {"certificate": one["certificate"]})
    for url in one["url"], two["url"]:
        assert "encrypted connection failed" in user.run("status", url, code=1).stderr
    user.run("status", RENCLAVE_CA_FILE=folder / "two.crt")


def test_a_token_goes_only_to_the_address_of_its_invitation(user, listeners):
    own, other = listeners
    user.take(invitation(own.url, "secret"))
    user.run("status", own.url + "/", other.url, code=1)
    user.run("status", "--url", other.url, code=1, RENCLAVE_PROFILE="treasury")
    user.run("status", code=1, RENCLAVE_URL=other.url)
    for near in own.url + "/other", own.url.replace("127.0.0.1", "localhost"):
        user.run("status", "--url", near, code=1)
    assert (own.tokens, other.tokens) == (["secret", "", ""], ["", "", ""])


def test_variables_win_and_an_empty_name_uses_no_profile(user, listeners):
    own = listeners[0]
    user.take(invitation(own.url, "secret"))
    user.run("status", code=1, RENCLAVE_TOKEN="named")
    user.run("status", code=1, RENCLAVE_PROFILE="", RENCLAVE_URL=own.url)
    assert own.tokens == ["named", ""]


def test_with_several_profiles_nothing_is_sent_until_one_is_chosen(user, listeners):
    one, two = listeners
    user.take(invitation(one.url, "first"))
    assert "RENCLAVE_PROFILE=staging" in user.take(invitation(two.url, "second"), "staging").stderr
    assert '"staging", "treasury"' in user.run("freeze", code=2).stderr
    user.run("status", code=2)
    assert "don't have a profile named" in user.run("status", code=2, RENCLAVE_PROFILE="tresury").stderr
    user.run("status", code=1, RENCLAVE_PROFILE="staging")
    user.run("status", "--url", one.url, code=1)
    user.take(invitation(one.url, "third"), "staging")
    assert "More than one of your profiles" in user.run("status", "--url", one.url, code=1).stderr
    assert (one.tokens, two.tokens) == (["first"], ["second"])


def test_the_quorum_file_counts_only_for_its_gateways_and_with_its_key(user, listeners, homes, ceremony):
    shutil.copy(homes / "alice" / FILE, user.home)
    user.take(invitation(listeners[0].url), "treasury", "--quorum", FILE)
    for command in ["freeze"], ["wallet", "address", "--type", "a", "--data", "1", "--chain", "ethereum"]:
        assert "quorum file is required" in user.run(*command, "--url", listeners[1].url, code=2).stderr
    shutil.copy(ceremony.folder / "trial.quorum", user.home / FILE)
    assert "replaced with a file for a different quorum key" in user.run("freeze", code=1).stderr
    (user.home / FILE).unlink()
    assert "profile add treasury --quorum" in user.run("freeze", code=1).stderr
    assert listeners[0].tokens == listeners[1].tokens == []


def test_a_caller_who_proposes_rules_is_sent_to_a_member(user, listeners, ceremony):
    user.take(invitation(listeners[0].url, role="seed"), "treasury", "--quorum", ceremony.folder / "trial.quorum")
    assert "renclave caller create payouts" in user.run("rules", "new", code=1).stderr, "this is no gateway"
    user.run("caller", "create", "payouts")
    user.run("rules", "new")
    refusal = user.run("rules", "propose", code=2).stderr
    assert "a member's machine" in refusal and "--as" not in refusal


def test_joining_again_gives_the_same_key_with_or_without_the_invitation(user, listeners):
    (user.home / "alice.invitation").write_text(json.dumps(invitation(listeners[0].url)))
    invited = ["--invitation", "alice.invitation"]
    for quorum, first, second in ("early", invited, []), ("late", [], invited):
        keys = {user.run("join", quorum, "--no-passphrase", "--json", *more, USER="al").stdout
                for more in (first, second)}
        assert len(keys) == 1
    user.run("profile", "remove", "early")
    assert (user.profile.parent.parent / "early/alice.secret").exists()


def test_a_profile_is_private_and_a_damaged_one_names_the_way_out(user):
    shown = user.take(json.loads(SAMPLE))
    assert "rt1_" not in shown.stdout + shown.stderr + str(user.profiles())
    assert [path.stat().st_mode & 0o777 for path in (user.profile, user.profile.parent)] == [0o600, 0o700]
    user.profile.chmod(0o640)
    assert "chmod 600" in user.run("profile", "list", code=1).stderr
    user.profile.chmod(0o600)
    user.profile.write_text(user.profile.read_text()[:-9])
    assert "renclave profile remove treasury" in user.run("profile", "list", code=1).stderr
    user.run("profile", "remove", "treasury")
    assert user.profiles() == []


def test_the_sample_files_of_the_first_version_open(user):
    user.run("profile", "add", "treasury", SAMPLES / "alice.invitation")
    gateways = [{"url": "https://signer.example:3000", "name": "alice", "role": "member"}]
    assert user.profiles()[0]["gateways"] == gateways
    shutil.copyfile(SAMPLES / "profile.json", user.profile)
    stored = json.loads(user.profile.read_text())
    assert user.profiles() == [{"name": "treasury", "gateways": gateways, "quorum_file": stored["quorum_file"],
                                "quorum_key_fingerprint": stored["quorum_key"]}]


def test_an_invitation_is_read_as_an_editor_on_windows_saves_it(user):
    text = "\ufeff\r\n" + json.dumps(json.loads(SAMPLE), indent="\t", sort_keys=True).replace("\n", "\r\n")
    user.run("profile", "add", "treasury", "-", given=text)
    assert json.loads(user.profile.read_text())["gateways"] == [json.loads(SAMPLE)]


@pytest.mark.parametrize(("change", "cause"), [
    ({"renclave_invitation": 2}, "newer version"), ({"renclave_invitation": None}, "wrong kind of file"),
    ({"url": "http://signer.example"}, "must begin with https://"),
    ({"url": "https://a:rt1_@b"}, "no user name"),
    ({"token": "rt1_\r\nHost: a"}, "with no spaces"), ({"token": None}, '"token" is missing'),
    ({"certificate": ""}, "isn't in PEM format"), ({"name": "../alice"}, "letters, digits"),
    ({"quorum_file": "/theirs.quorum"}, "an unknown field"), (None, "truncated, modified or not valid JSON")])
def test_a_bad_invitation_names_its_flaw_and_leaves_nothing(user, change, cause):
    text = json.dumps(json.loads(SAMPLE) | change) if change else SAMPLE[:-9]
    said = user.run("join", "treasury", "--no-passphrase", "--invitation", "-", given=text, code=1).stderr
    assert cause in said
    assert "rt1_" not in said
    assert not any(user.home.iterdir())
