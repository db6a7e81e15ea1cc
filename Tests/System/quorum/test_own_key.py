# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the tool tells a member about the key from renclave join."""

import json
import shutil

from people import Person


def test_join_without_a_terminal_creates_a_key_only_if_told_about_its_passphrase(homes):
    dave, join = Person("dave", homes), ("join", "other", "--name", "dave")
    (dave.home / "dave.pub").unlink()
    assert "--no-passphrase" in dave.run(None, *join, code=2).stderr
    assert not [*dave.home.rglob("other/*")]
    assert "If you lose either" in dave.run(None, *join, "--no-passphrase").stderr


def test_join_does_not_pretend_to_give_an_existing_key_a_passphrase(homes):
    dave = Person("dave", homes)
    file = dave.home / "passphrase"
    file.write_text("seven quiet herons cross the river\n")
    file.chmod(0o600)
    join = "join", "treasury", "--name", "dave", "--passphrase-file", file
    assert "renclave key passphrase" in dave.run(None, *join, code=1).stderr
    dave.run(None, "key", "passphrase", dave.key, "--new-passphrase-file", file)
    assert "This is your key" in dave.run(None, *join).stderr


def test_key_show_finds_the_key_without_opening_the_secret(homes):
    dave = Person("dave", homes)
    dave.key.unlink()
    shown = json.loads(dave.run(None, "key", "show", "--json").stdout)
    assert shown["public_key"] == (dave.home / "dave.pub").read_text().strip()


def test_key_show_does_not_guess_among_several_keys_or_none(homes):
    dave = Person("dave", homes)
    other = shutil.copy(homes / "bob/bob.pub", dave.key.parent)
    assert f"{other} {dave.key.with_suffix('.pub')}" in dave.run(None, "key", "show", code=2).stderr
    shutil.rmtree(dave.key.parent)
    assert "no key created by renclave join" in dave.run(None, "key", "show", code=2).stderr
