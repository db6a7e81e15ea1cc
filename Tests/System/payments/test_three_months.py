# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""With the options that its first refusal offered, an export pays what is owed, or pays nothing and names the cell."""

import pytest
from eth_utils import to_checksum_address
from evm import DOLLAR
from exports import Bookkeeper, bill, export, salary_slip, withdrawal
from payer import ANN, BEN

CY = to_checksum_address("c3" * 20)


@pytest.fixture
def keeper(payer):
    return Bookkeeper(payer)


def test_a_payroll_pays_net_salaries_with_a_new_hire_and_a_corrected_slip(keeper):
    def slips(month, bens_gross=750):
        return [salary_slip(month, 1, "Ann", ANN, 1000), salary_slip(month, 2, "Ben", BEN, bens_gross, "Designer")]

    keeper.keeps_offered_options(export(slips(8)))
    keeper.pays(export(slips(8)), {ANN: 800, BEN: 600})

    september = export([*slips(9), salary_slip(9, 3, "Cy", CY, 500, absent=15)])
    keeper.pays(september, {ANN: 800, BEN: 600, CY: 400})
    keeper.pays(september, {})

    keeper.is_stopped(export(slips(10)).replace(BEN, CY), "Row 3", BEN, CY)
    mistyped, corrected = export(slips(10, 7500)), export(slips(10))
    keeper.send(mistyped, "--timeout 0", 1)
    keeper.payer.reaches("Sal Slip/HR-EMP-00001/00010", "sent", "mined")
    keeper.is_stopped(corrected, "Row 3", "--correct")
    keeper.send(corrected, "--correct --timeout 0", 1)
    office = keeper.payer.office
    request, = keeper.payer.until("the correction waits", lambda: [
        each for each in office.waiting() if "600 USDC" in str(office.inbox[each])])
    office.approve(request)
    keeper.send(corrected)
    assert [keeper.payer.dollars(each) for each in (ANN, BEN, CY)] == [2400 * DOLLAR, 1800 * DOLLAR, 400 * DOLLAR]


def test_a_payroll_whose_ids_are_staff_numbers_is_not_skipped_in_its_second_month(keeper):
    def payroll(day, prefix=""):
        return (f"ID,Name,Wallet Address,Amount,Currency,Date\n{prefix}E-101,Ann,{ANN},300,USDC,{day}\n"
                f"{prefix}E-102,Ben,{BEN},250,USDC,{day}\n")

    keeper.pays(payroll("2025-10-31"), {ANN: 300, BEN: 250})
    keeper.is_stopped(payroll("2025-11-30"), "Row 2", '"Date"', "2025-11-30")
    keeper.pays(payroll("2025-11-30", "2025-11/"), {ANN: 300, BEN: 250})


def test_a_supplier_run_stops_for_a_held_bill_and_a_reused_number_and_pays_only_what_is_still_due(keeper):
    august = [bill(8, "A-1041", "Ann", 120, "Hosting"), bill(8, "7731", "Ben", 80.5, "Cleaning")]
    keeper.keeps_offered_options(export(august))
    keeper.pays(export(august), {ANN: 120, BEN: 80.5})

    hosting = bill(9, "A-1077", "Ann", 120, "Hosting")
    held = bill(9, "7790", "Ben", 300, "Repairs", "Awaiting Approval")
    keeper.is_stopped(export([hosting, held]), '"Status"', '"Awaiting Approval" (row 3)')
    keeper.pays(export([hosting]), {ANN: 120})

    reduced = bill(9, "7790", "Ben", 300, "Repairs", paid=50)
    keeper.is_stopped(export([reduced, bill(10, "A-1077", "Ann", 120, "Hosting")]), "Row 3", '"InvoiceDate"')
    keeper.is_stopped(export([reduced, bill(10, "A-1100", "Ann", 9, "Domain", "Paid")]), '"Status"', '"Paid" (row 3)')
    keeper.pays(export([reduced, bill(10, "A-1102", "Ann", 120, "Hosting")]), {ANN: 120, BEN: 250})


def test_a_growing_table_of_withdrawals_pays_each_accepted_row_once_and_no_rejected_one(keeper):
    def done(*rows):
        return [withdrawal(*row, "succeed") for row in rows]

    first, second = (8, 1001, 17, ANN, 25), (8, 1002, 42, BEN, 140.25)
    august = export([withdrawal(*first), withdrawal(*second)])
    keeper.keeps_offered_options(august)
    keeper.pays(august, {ANN: 25, BEN: 140.25})

    third, fourth = (9, 1003, 58, CY, 60), (9, 1004, 17, ANN, 25)
    september = [*done(first, second), withdrawal(*third), withdrawal(*fourth)]
    rejected = withdrawal(9, 1005, 42, BEN, 900, "rejected")
    keeper.is_stopped(export([*september, rejected]), '"aasm_state"', '"rejected" (row 6)')
    keeper.pays(export(september), {CY: 60, ANN: 25})

    new = withdrawal(10, 1006, 42, BEN, 90)
    keeper.is_stopped(export([new, withdrawal(9, 1003, 58, CY, 66)]), "Row 3", "60 USDC")
    keeper.is_stopped(export([new, *done((10, 1007, 58, CY, 5))]), '"aasm_state"', '"succeed" (row 3)')
    keeper.pays(export([new, *done(fourth, third, second, first)]), {BEN: 90})
