# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The simulation replays exactly only while the payment engine has no clock, randomness, thread or I/O of its own."""

import re

import pytest
from instances import ROOT

IMPURE = r"Moment\.now|\w*Clock|Task\.sleep|Mutex|Atomic|random|Database|Records|Logger|GatewayClient|Nodes?"


@pytest.mark.parametrize(("part", "forbidden"), [("Engine", f"{IMPURE}|async|await"), ("EVM", IMPURE),
                                                 ("Expiring", IMPURE)])
def test_the_engine_uses_nothing_impure(part, forbidden):
    files = list((ROOT / "Sources/Payments/PaymentEngine" / part).glob("*.swift"))
    code = {each.name: re.sub(r'//.*|".*"', "", each.read_text()) for each in files}
    assert code
    assert [(name, word) for name, text in code.items() for word in re.findall(rf"\b(?:{forbidden})\b", text)] == []
