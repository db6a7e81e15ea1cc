# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A member's key on a hardware token: how it gets there, and what a member reads when the token fails."""

import json
import re
import shutil

import pytest
from instances import ENVIRONMENT, ROOT, find_executables
from terminal import run_at_terminal
from token_holder import MODULE, PIN, TokenHolder, build_faulty_module

EXISTING = "--signing-id", "02", "--encryption-id", "03"
SAMPLE = ROOT / "Tests/Vectors/files/14/token"


@pytest.fixture
def bob(folder):
    return TokenHolder("bob", folder)


@pytest.fixture(scope="module")
def faulty_module(tmp_path_factory):
    return build_faulty_module(tmp_path_factory.mktemp("module"))


def use(person):
    """What a command says when it cannot read the key."""
    return person.run(None, "recover", ROOT / "Tests/Vectors/files/2/treasury.quorum", "--type", "hot", "--data", 1,
                      "--key", person.key, code=1).stderr


def test_new_keys_cannot_leave_the_token_and_are_created_once(bob):
    first = json.loads(bob.join("--json").stdout)
    assert json.loads(bob.join("--json").stdout) == first
    listed = bob.on_token("--list-objects", "--type", "privkey")
    assert listed.count("Private Key Object") == listed.count("always sensitive, never extractable, local") == 2
    assert PIN not in bob.key.read_text()


def test_the_pin_is_typed_once_and_not_shown(bob):
    environment = ENVIRONMENT | {"HOME": str(bob.home), "SOFTHSM2_CONF": bob.environment["SOFTHSM2_CONF"]}
    command = [find_executables() / "renclave", "join", "treasury", "--name", "bob", "--pkcs11", MODULE]
    code, shown = run_at_terminal(command, environment, bob.home, [("(not shown): ", PIN)])
    assert code == 0 and PIN not in shown and shown.count("PIN for the token") == 1


def test_keys_that_are_there_are_used_and_stay(bob):
    bob.create("02", "--always-auth")
    bob.create("03")
    before = sorted(bob.on_token("--list-objects").splitlines())
    bob.join(*EXISTING)
    assert "already joined with one of the keys" in bob.join("--renew", *EXISTING, code=1).stderr
    assert sorted(bob.on_token("--list-objects").splitlines()) == before


def test_unfit_keys_are_refused(bob):
    bob.create("02")
    bob.create("04", "--extractable")
    bob.create("05", kind="EC:secp384r1")
    for other, words in ("03", "no public key with the ID 03"), ("04", "can be copied"), ("05", "P-256"):
        assert words in bob.join("--signing-id", "02", "--encryption-id", other, code=1).stderr
    assert not bob.key.exists()


@pytest.mark.parametrize(("fault", "words", "logins"), [
    ("wrong PIN", "Incorrect PIN for the token", "u"),
    ("second login", "Incorrect PIN for the token", "uuuc"),
    ("locked", "is locked", ""),
    ("locked at login", "is locked", "u"),
    ("pulled out", "was unplugged", "uuuc"),
    ("bad signature", "doesn't match your public key", "uuuc")])
def test_a_fault_is_named_and_no_login_follows(bob, faulty_module, fault, words, logins):
    bob.create("02", "--always-auth")
    bob.create("03")
    record = bob.home / "logins"
    record.touch()
    bob.environment |= {"FAULT": fault, "LOGINS": str(record)}
    if fault == "wrong PIN":
        bob.pin.write_text("rose-000000")
    said = bob.join(*EXISTING, module=faulty_module, code=1).stderr
    assert re.search(words, said) and "rose" not in said and PIN not in said
    assert record.read_text() == logins and not bob.key.exists()


def test_a_missing_token_or_pin_is_named(bob):
    bob.join()
    del bob.environment["RENCLAVE_PIN_FILE"]
    assert "RENCLAVE_PIN_FILE" in use(bob)
    assert "not in the file" in bob.run(None, "key", "passphrase", bob.key, "--remove", code=1).stderr
    shutil.rmtree(next(bob.tokens.iterdir()))
    assert re.search('The token "bob" .* was not found', use(bob))
    assert "didn't find a hardware token" in bob.join("--renew", code=1).stderr


def test_a_file_alone_does_not_choose_the_module(bob):
    bob.join()
    other = bob.home / "other.so"
    (bob.home / "sent.secret").write_text(json.dumps(json.loads(bob.key.read_text()) | {"module": str(other)}))
    bob.key = bob.home / "sent.secret"
    assert "which you haven't chosen" in use(bob)
    bob.environment["RENCLAVE_PKCS11_MODULES"] = f"{MODULE}:{other}"
    assert "cannot be loaded" in use(bob)


def test_a_key_serves_one_quorum(bob):
    bob.create("02")
    bob.create("03")
    bob.join(*EXISTING)
    refused = bob.run(None, "join", "other", "--name", "bob", "--pkcs11", MODULE, *EXISTING, code=1)
    assert "empty slots" in refused.stderr


def test_one_of_several_tokens_must_be_chosen(bob):
    bob.plug_in("spare")
    assert "Several tokens" in bob.join(code=1).stderr
    assert "No token has" in bob.join("--pkcs11-token", "other", code=1).stderr
    assert '"spare"' in bob.join("--pkcs11-token", "spare").stdout


def test_bad_options_are_refused(bob):
    assert "cannot be loaded" in bob.join(module=bob.home / "missing.so", code=1).stderr
    assert "absolute path" in bob.join(module="libsofthsm2.so", code=2).stderr
    assert "no passphrase" in bob.join("--passphrase-file", bob.pin, code=2).stderr
    assert "together" in bob.join("--signing-id", "02", code=2).stderr
    assert "different" in bob.join("--signing-id", "02", "--encryption-id", "02", code=2).stderr


def test_a_file_of_version_14_opens_without_its_token(bob):
    shown = bob.run(None, "key", "show", SAMPLE / "bob.secret", "--json").stdout
    assert json.loads(shown)["public_key"] == (SAMPLE / "bob.pub").read_text().strip()
    for change, words in ({"renclave_token_key": 2}, "newer version"), ({"module": "a.so"}, "absolute path"):
        (bob.home / "changed").write_text(json.dumps(json.loads((SAMPLE / "bob.secret").read_text()) | change))
        assert words in bob.run(None, "key", "show", "changed", code=1).stderr
