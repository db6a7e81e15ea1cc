# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Files with the headings and cell formats of other programs' exports, and a bookkeeper who pays them."""

import calendar
import csv
import io
import json
import re

from evm import DOLLAR
from payer import NAMES, RULES


def table(rows, **dialect):
    text = io.StringIO()
    csv.writer(text, **{"lineterminator": "\n"} | dialect).writerows(rows)
    return text.getvalue()


def export(records):
    return table([list(records[0]), *(record.values() for record in records)])


def salary_slip(month, number, name, wallet, gross, designation="Engineer", absent=0):
    """A row of Frappe HR's Salary Register, with a custom field for the wallet. The tax is a fifth."""
    employee, days = f"HR-EMP-{number:05}", calendar.monthrange(2025, month)[1]
    return {"Salary Slip ID": f"Sal Slip/{employee}/{month:05}", "Employee": employee, "Employee Name": name,
            "Date of Joining": f"2024-0{number}-01", "Branch": "Remote", "Department": "Operations - EX",
            "Designation": designation, "Company": "Example Ltd", "Start Date": f"2025-{month:02}-01",
            "End Date": f"2025-{month:02}-{days}", "Leave Without Pay": 0.0, "Absent Days": float(absent),
            "Payment Days": float(days - absent), "Basic": float(gross), "Gross Pay": float(gross),
            "Income Tax": gross / 5, "Total Deduction": gross / 5, "Net Pay": gross - gross / 5, "Currency": "USD",
            "Wallet Address": wallet}


def bill(month, number, contact, total, description, status="Awaiting Payment", paid=0):
    """A row of Xero's export of bills, without most of its empty columns."""
    return {"ContactName": contact, "EmailAddress": f"{contact.lower()}@example.com", "POAddressLine1": "",
            "POCity": "Nelson", "POPostalCode": "7010", "POCountry": "NZ", "InvoiceNumber": number, "Reference": "",
            "InvoiceDate": f"7/{month:02}/2025", "DueDate": f"28/{month:02}/2025", "PlannedDate": "",
            "Total": f"{total:.4f}", "TaxTotal": "0.0000", "InvoiceAmountPaid": f"{paid:.4f}",
            "InvoiceAmountDue": f"{total - paid:.4f}", "Description": description, "Quantity": "1.0000",
            "UnitAmount": f"{total:.4f}", "LineAmount": f"{total:.4f}", "AccountCode": "429", "TaxType": "No GST",
            "TaxAmount": "0.0000", "Currency": "USD", "Type": "Bill", "Sent": "", "Status": status}


def withdrawal(month, number, member, address, amount, state="accepted"):
    """A row of Peatio's table `withdraws`, as a database client exports it. The exchange keeps the fee."""
    created = f"2025-{month:02}-03 09:{number % 60:02}:07.123"
    completed = f"2025-{month:02}-04 16:30:00.456" if state == "succeed" else ""
    return {"id": number, "member_id": member, "currency_id": "usdc", "amount": f"{amount:.16f}", "fee": f"{1:.16f}",
            "txid": f"0x{number:064x}" if completed else "", "aasm_state": state, "sum": f"{amount + 1:.16f}",
            "type": "Withdraws::Coin", "tid": f"TID{number * 7919:010X}", "rid": address, "note": "",
            "created_at": created, "updated_at": completed or created, "completed_at": completed}


def offered_options(refusal):
    """What a person pastes from a refusal's hint."""
    found = re.search(r"(?m)^ *hint: .*use: (--.*)$", refusal)
    assert found, refusal
    return found[1]


class Bookkeeper:
    """Pays exports in USDC, always with the same options. Dora approves more than 1000."""

    def __init__(self, payer):
        self.payer, self.options, office = payer, "", payer.office
        rules, names = json.loads(json.dumps([RULES, NAMES]).replace('USD"', 'USDC"'))
        office.members.load(office.instance, *rules, approvers=[office.dora.entry], **names)
        payer.start().mint()

    def send(self, content, options="", code=0):
        trial = self.payer.office.trial
        (trial.home / "export.csv").write_bytes(content if isinstance(content, bytes) else content.encode())
        command = f"renclave send --file export.csv {self.options} {options} --yes --signer {self.payer.signer.url}"
        with self.payer.mining():
            ran = trial.run("", command, code)
        return ran.stderr + ran.stdout

    def pays(self, content, owed, options=""):
        """`owed` has the dollars for each address. Nothing else is signed."""
        before, signed = {address: self.payer.dollars(address) for address in owed}, len(self.payer.gateway.signed)
        self.send(content, options)
        assert {address: (self.payer.dollars(address) - before[address]) / DOLLAR for address in owed} == owed
        assert len({each.nonce for each in self.payer.gateway.signed[signed:]}) == len(owed)

    def is_stopped(self, content, *words, options=""):
        """Nothing is signed, and one line of the refusal has all these words."""
        signed = len(self.payer.gateway.signed)
        said = self.send(content, options, 1)
        assert len(self.payer.gateway.signed) == signed
        assert any(all(word in line for word in words) for line in said.splitlines()), said
        return said

    def keeps_offered_options(self, content):
        self.options = offered_options(self.is_stopped(content, "hint: "))
