# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`renclave token list` shows who has a token, and no secret."""

import json

import pytest
from people import Person


@pytest.fixture
def operator(folder):
    return Person("olga", folder)


def create(operator, name, role):
    return operator.run(None, "token", "create", name, "--role", role, "--file", "tokens").stdout.strip()


def listed(operator, *options, file="tokens", code=0):
    return operator.run(None, "token", "list", "--file", file, *options, code=code)


def test_it_shows_names_and_roles(operator):
    create(operator, "prometheus", "monitor")
    create(operator, "bob", "member")
    assert listed(operator).stdout == "NAME        ROLE\nprometheus  monitor\nbob         member\n"
    assert json.loads(listed(operator, "--json").stdout) == {
        "tokens": [{"name": "prometheus", "role": "monitor"}, {"name": "bob", "role": "member"}]}


def test_it_reads_the_file_as_the_gateway_does_and_repeats_no_misplaced_token(operator):
    token, file = create(operator, "bob", "member"), operator.home / "tokens"
    line = file.read_text().strip()
    file.write_text(f"\ufeff{line} # {token}\r\n\r\n{token}\ncarol member {token}\n{line.replace('bob', 'twin')}\n")
    ran = listed(operator, code=1)
    assert ran.stdout == "NAME  ROLE\nbob   member\n"
    assert "Line 3 of the token file is invalid and grants no access. Invalid lines: 3." in ran.stderr
    assert token not in ran.stderr + listed(operator, file=token, code=1).stderr
    again = operator.run(None, "token", "create", "bob", "--role", "member", "--file", "tokens", code=1)
    assert "already has a token" in again.stderr


def test_a_file_without_tokens_is_no_error(operator):
    (operator.home / "tokens").write_text("# none yet\n")
    assert "doesn't contain any tokens" in listed(operator).stderr
    assert listed(operator, "--json").stdout == '{"tokens":[]}\n'
