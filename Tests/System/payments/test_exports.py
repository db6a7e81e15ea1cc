# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Files from people's books and other programs' wallets: nothing in them is passed over in silence."""

import os
import re
import subprocess

from evm import DOLLAR
from payer import ANN, BEN


def send(payer, name, content, options="", code=0):
    payer.office.trial.write(name, content)
    with payer.mining():
        command = f"renclave send --file {name} {options} --yes --signer {payer.signer.url}"
        return payer.office.trial.run("", command, code).stderr


def test_a_bill_with_an_open_balance_pays_what_the_pasted_option_says(payer):
    payer.start().mint()
    bills = 'id,to,Amount,Open Balance,currency\nBILL-101,Ann,$60.00,$40.00,USD\n'
    said = send(payer, "bills.csv", bills, code=1)
    assert not payer.gateway.signed
    send(payer, "bills.csv", bills, re.search("--column '.*?'", said)[0])
    assert payer.dollars(ANN) == 40 * DOLLAR


def test_a_reference_that_was_paid_last_month_stops_the_list_and_a_repeat_does_not(payer):
    payer.start().mint()
    header = "Recipient,Amount,Currency,Reference,Description\n"
    january = header + "Ann,9,USD,Rent unit 4,January\nBen,7,USD,NW-100,Hosting\n"
    send(payer, "month.csv", january)
    again = send(payer, "month.csv", january)
    assert re.search(r"2 rows were paid earlier, on \d{4}-", again) and "Row " not in again
    february = header + "Ann,9,USD,Rent unit 4,February\nBen,6,USD,NW-117,Hosting\n"
    for content in february, january.replace("January", "February"):
        assert "--may-differ Description" in send(payer, "month.csv", content, "--column Reference=id", 1)
    assert payer.dollars(BEN) == 7 * DOLLAR
    said = send(payer, "month.csv", february, "--may-differ Description")
    assert re.search(r'Row 2: "Rent unit 4" was paid on .* in the list "month-.*, with the note "January"', said)
    assert (payer.dollars(ANN), payer.dollars(BEN)) == (9 * DOLLAR, 13 * DOLLAR)


def test_the_largest_files_are_read_or_refused_in_little_memory(office, subtests):
    size, wide = 16_000_000, "a," * 250
    lists = {"lines": ("", "1\n"), "line": ("", "e"),
             "rows": ("customer,name\n", "1,a\n"), "cells": (f"id,to,amount,{wide}\n", f"{wide}\n"),
             "breaks": ("id,to,amount\n", ('"' + "a\n" * 200 + '",') * 200 + "\n")}
    commands = {"id": "send --signer http://127.0.0.1:1 --file",
                "": "sweep USD --to hot --node base=http://127.0.0.1:1 --caller payouts.pem --file"}
    for name, (header, row) in lists.items():
        office.trial.write("large.csv", header + row * (size // len(row)))
        command = f"renclave {commands['id' if header.startswith('id') else '']} large.csv"
        with subtests.test(name), subprocess.Popen(command.split(), cwd=office.folder, stderr=subprocess.DEVNULL,
                                                   env=office.trial.environment("")) as process:
            _, status, usage = os.wait4(process.pid, 0)
            assert os.waitstatus_to_exitcode(status) == 1 and usage.ru_maxrss < 512 * 1024


def test_a_confirmation_names_a_delegation(payer):
    payer.start()
    assert "delegated" not in payer.tool("confirm --yes").stderr
    with payer.node.lock, payer.node.chain.edited() as state:
        state.set_code(bytes.fromhex(payer.address[2:]), bytes.fromhex("ef0100" + BEN[2:]))
    assert f"{payer.address} is delegated to {BEN}" in payer.tool("confirm --yes").stderr


def test_a_path_for_solana_is_refused_with_its_real_cause(payer):
    command = f"renclave send 1 USD --to Ann --id a --path m/44h/501h/0h {payer.own_options}"
    assert "only a wallet's first address pays" in payer.office.trial.run(payer.gateway.url, command, 1).stderr


def test_a_webhook_secret_that_libraries_cannot_read_stops_the_signer(office, payer):
    office.trial.write("url-safe", "whsec_" + "_" * 32)
    command = (f"renclave signer --type hot --data a --node {payer.node.url} --state none --listen 127.0.0.1:0 "
               "--webhook http://127.0.0.1:1 --webhook-secret-file url-safe")
    assert "URL-safe" in office.trial.run(payer.gateway.url, command, 2).stderr
