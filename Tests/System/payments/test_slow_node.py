# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A list doesn't wait for the node after each row."""

import threading

from evm import ETHER
from evm_chain import decoded
from geth_node import SEND
from instances import PATIENCE

AMOUNTS = [number * ETHER // 1000 for number in range(1, 21)]


def test_send_signs_later_rows_while_a_broadcast_is_under_way_and_ends_after_it(payer):
    node, later_row, overlaps = payer.start().node, threading.Event(), []

    def send(parameters):
        nonce = decoded(parameters[0]).nonce
        if nonce == 14:
            later_row.set()
        if nonce == 12:
            overlaps.append(later_row.wait(PATIENCE / 2))
        return node.honest(SEND, parameters)

    node.faults[SEND] = send
    rows = "".join(f"row {number},Ann,{number / 1000} ETH\n" for number in range(1, 21))
    payer.office.trial.write("list.csv", f"id,to,amount\n{rows}")
    payer.office.trial.run("", f"renclave send --file list.csv --yes --timeout 0 --signer {payer.signer.url}", 1)
    assert overlaps == [True] and [each.value for each in node.pooled()] == AMOUNTS
    assert node.calls.count(SEND) == len(payer.gateway.signed) == 20
