# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A proposal is short by default, and hides no permission (docs/guides/everyday-rules.md)."""

import json
import re

import pytest
from proposals import FIRST, NORTHWIND, USDC, Board

JARGON = re.compile(r"\b(version|grant|the run)\b", re.IGNORECASE)


@pytest.fixture
def board(company):
    return Board(company)


def add_limit(person, caller, chain):
    person.run(None, "rules", "add", "limit", "--caller", caller, "--chain", chain, "--token", "USDC", "--daily", 50,
               "--anyone")


def test_first_rules_with_three_limits_are_a_sentence_each_and_whole_on_request(board):
    alice, bob, _ = board.company.people
    alice.run(None, "rules", "new", "--chain", "base", "--token", "USDC", "--daily", 100, "--no-ceiling",
              "--to", f"First={FIRST}")
    add_limit(alice, "agent", "base")
    add_limit(alice, "payouts", "arbitrum")
    proposal = board.propose(alice, "--approve")
    brief, whole = (bob.run(board.gateway, "inbox", "show", proposal, *flag).stdout for flag in ([], ["--whole"]))
    assert len(brief.splitlines()) < 50 and len(whole.splitlines()) > 100
    sentences = re.findall(r"in short +(.*)", whole)
    names = re.findall(r"^(?:Caller|Asset|Address|Budget) +(.*)", whole, re.MULTILINE)
    for words in *sentences, *names, FIRST, USDC, "sign ANY transaction", "Valid until", "at most 0.002 ETH":
        assert words in brief
    assert "version 3 of the rules" in whole and "SHA-256" in whole and "SHA-256" not in brief
    shown = bob.run(board.gateway, "inbox").stdout + board.approve(bob, proposal)
    assert "The limits are active until" in shown and not JARGON.search(shown)


def test_a_new_rule_is_its_sentence_and_each_condition_that_the_sentence_leaves_out(board):
    alice, bob, _ = board.open().company.people
    alice.run(board.gateway, "rules", "get", "--force")
    file, many = alice.home / "rules.json", [f"0x{digit * 40}" for digit in "2345"]
    rules = json.loads(file.read_text())
    common = {"callers": ["payouts"], "seed_types": ["cold"], "chain": "ethereum", "chain_ids": [1], "max_fee": "5"}
    rules["rules"] += [common | {"name": "many", "to": many, "max_value": "7", "also": ["blobs"]},
                       common | {"name": "call", "contract": NORTHWIND, "method": "poke(uint256 count)",
                                 "arguments": {"count": {"max": "9"}}, "max_value": "0"}]
    file.write_text(json.dumps(rules))
    shown = board.approve(bob, board.propose(alice))
    for words in *many, 'every wallet of type "cold"', "also: blobs", "fee: at most", "poke(uint256", "argument: count":
        assert words in shown
    assert "+ callers:" not in shown and "+ approvals:" not in shown
