# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The provider of these tests enforces each plan as the real one does."""

import json

import pytest
from instances import ask
from provider import HELIUS, JAVA_TRON, QUICKNODE, SOLANA_DEVNET, TRONGRID, TRONGRID_WITHOUT_KEY, Plan, Provider
from solana_node import SolanaNode


def post(provider, method):
    return ask(provider.server_port, "POST", "/", json.dumps({"jsonrpc": "2.0", "id": 1, "method": method}))


@pytest.mark.parametrize(("plan", "status", "words", "seconds"), [
    (TRONGRID_WITHOUT_KEY, 429, b"allowed_rps(3)", 5), (TRONGRID, 403, b"suspended for 30 s", 30),
    (JAVA_TRON, 200, b'{"Error": "lack', 1), (HELIUS, 429, b"-32429", 1), (QUICKNODE, 200, b"15/second", 1),
    (SOLANA_DEVNET, 429, b"specific RPC call", 10), (Plan(15), 429, b"", 1)])
def test_one_call_too_many_is_refused_until_the_window_or_the_suspension_ends(plan, status, words, seconds):
    times = [0]
    with SolanaNode() as node, Provider(node, plan._replace(latency=0), lambda: times[-1]).running() as provider:
        *_, (last_status, headers, body) = (post(provider, "getBlock") for _ in range(plan.calls + 1))
        assert last_status == status and words in body
        assert headers.get("Retry-After") == ("10" if plan is SOLANA_DEVNET else None)
        post(provider, "getEpochInfo")
        assert provider.served["getEpochInfo"] == (plan is SOLANA_DEVNET)
        for moment in seconds - 0.1, seconds:
            times.append(moment)
            post(provider, "getBlock")
        assert node.count("getBlock") == provider.served["getBlock"] == plan.calls + 1
        assert provider.refused["getBlock"] == 2
