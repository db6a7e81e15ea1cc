# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""However a file was saved, it gives the clean file's result, or a message that names the cause."""

import json
import unicodedata

from bookkeeping import PAYOUTS, Business
from exports import Bookkeeper, table
from ledgers import EVM
from payer import ANN, BEN
from spreadsheets import damaged_forms, harmless_forms


def payroll(day):
    return [["ID", "Name", "Wallet Address", "Amount (USDC)", "Date"],
            ["E-101", "Zoë Example", ANN, "300.5", day], ["E-102", "Kim Sample", BEN, "250", day]]


def test_a_paid_list_stays_paid_in_every_form_and_the_next_month_is_never_taken_for_it(payer, subtests):
    keeper, october = Bookkeeper(payer), payroll("2025-10-03")
    for cause, content in damaged_forms(october).items():
        with subtests.test(cause):
            keeper.is_stopped(content, cause)
    keeper.pays(table(october), {ANN: 300.5, BEN: 250})
    november = harmless_forms(payroll("2025-11-03"))
    for form, content in harmless_forms(october).items():
        with subtests.test(form):
            assert "2 rows were paid earlier" in keeper.send(content)
            keeper.is_stopped(november[form], '"E-101"', "another row")
    assert len(payer.gateway.signed) == 2


def test_a_table_of_recipients_adds_the_same_people_in_every_form(office, subtests):
    trial, file = office.trial, office.trial.home / "new.json"
    rows = [["Name", "Wallet Address", "Supplier Number", "Created"],
            ["Zoë Example", ANN, "70012", "2025-10-03"], ["Kim Sample", BEN, "70013", "2025-10-21"]]
    trial.run("", "renclave rules new new.json --chain base --token USDC --daily 100 --no-ceiling")
    before = file.read_bytes()

    def add(content, code=0):
        file.write_bytes(before)
        (trial.home / "table.csv").write_bytes(content)
        return trial.run("", "renclave rules add recipient --table table.csv --file new.json --only", code).stderr

    for form, content in harmless_forms(rows).items():
        with subtests.test(form):
            add(content)
            entries = json.loads(file.read_text())["addresses"]
            added = {unicodedata.normalize("NFC", each["name"]): each["address"] for each in entries}
            assert added == {"Zoë Example": ANN, "Kim Sample": BEN}
    for cause, content in damaged_forms(rows).items():
        with subtests.test(cause):
            assert cause in add(content, 1) and file.read_bytes() == before


def test_a_file_of_deposits_names_the_same_wallets_in_every_form(trial, instance, stack, subtests):
    business = Business(trial, instance, EVM(stack))
    rows = [["customer", "name", "created_at"], ["0042", "Zoë Example", "2025-10-03"], ["0043", "Kim", "2025-10-21"]]
    addresses = [business.deposit_address(row[0]) for row in rows[1:]]
    for address in addresses:
        business.ledger.deposit(address, dollars=5)

    def balances(content, code=0):
        (trial.home / "deposits.csv").write_bytes(content)
        return business.run(f"renclave balance --deposits deposits.csv {business.node} {PAYOUTS} --json", code)

    for form, content in harmless_forms(rows).items():
        with subtests.test(form):
            shown = balances(content).stdout
            assert all(address in shown for address in addresses)
    changed = {"was ever used": table(rows).replace("\n00", "\n"),
               "changed by a spreadsheet": table(rows).replace("0042", "42.0")}
    for cause, content in (damaged_forms(rows) | {cause: text.encode() for cause, text in changed.items()}).items():
        with subtests.test(cause):
            assert cause in balances(content, 1).stderr
