# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The commands of docs/start/genesis.md, as printed except for the ports."""

import shutil

import pytest
from instances import ENVIRONMENT, ROOT, find_executables, free_port
from page_reader import PageReader

ALREADY_BUILT = 'make() { command make --assume-old=dev-build "$@"; }\n'


@pytest.mark.parametrize("quorum", ["2-of-3", "3-of-5", "7-of-7"])
def test_three_instances_derive_the_phrase_of_one_genesis(folder, quorum):
    shutil.copy(ROOT / "Makefile", folder)
    (folder / ".build").mkdir()
    (folder / ".build/debug").symlink_to(find_executables())
    changes = {port: str(free_port()) for port in ("9000", "9001", "9002")} | {"quorum=2-of-3": f"quorum={quorum}"}
    reader = PageReader(folder, ENVIRONMENT | {"HOME": str(folder), "TMPDIR": str(folder)})
    printed = reader.follow("start/genesis", setup=ALREADY_BUILT, afterward="wait\n", changes=changes)
    assert f'{{"shares_received":{quorum[0]},"state":"ApplicationReady"}}' in printed
    first, compared = (words for line in printed.splitlines() if len(words := line.split()) in (24, 25))
    assert compared == ["3", *first]
