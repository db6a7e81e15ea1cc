# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Steps of a team that pays, and backs up its members' folders."""

import json
import shutil

from base_chain import NORTHWIND
from imported_keys import ETHEREUM, SECRET
from invited_team import words_option

DATA = ".local/share/renclave"


def join_caller(team, member, name="payouts"):
    invitation = team.invitation("payouts") | {"name": name}
    return json.loads(team.run("payouts", "join", "treasury", "--invitation", "-", "--json", "--words",
                               team.quorum_words(member), given=json.dumps(invitation)))["words"]


def agree(team, proposer, approver, *edit):
    team.run(proposer, "rules", *edit, "--approve")
    [proposal] = [each for each in team.call(approver, "/proposals")[1]["proposals"] if each["state"] == "waiting"]
    team.run(approver, "inbox", "approve", proposal["proposal"], "--yes")


def back_up(team, name, copy):
    shutil.copytree(team.people[name].home / DATA, copy)
    team.run(name, "check-backup", copy)
    return copy


def start_paying(team, *options):
    """Alice proposes rules for the imported wallet, Bob approves them, and Carol doesn't see them."""
    caller = join_caller(team, "alice")
    team.run("payouts", "wallet", "import", "hot.wallet", "--key-file", "-", "--chain", "ethereum", given=SECRET.hex())
    team.run("alice", "rules", "new", "--chain", "base", "--token", "USDC", "--daily", 20000, "--wallet", "hot",
             "--to", f"Northwind={NORTHWIND}", *words_option(caller, ETHEREUM.address), *(options or ["--no-ceiling"]))
    agree(team, "alice", "bob", "propose")
    return team
