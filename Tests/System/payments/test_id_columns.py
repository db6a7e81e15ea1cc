# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A row that was paid under one column's ID isn't paid again under another's."""

import pytest
from exports import Bookkeeper
from payer import ANN, BEN


def test_the_offered_id_column_does_not_pay_again_what_another_column_has_paid(payer):
    keeper = Bookkeeper(payer)
    keeper.pays("id,to,amount\n5,Ann,70 USDC\n", {ANN: 70})
    bills = "id,Payment ID,to,amount\n5,NW-2291,Ann,70 USDC\n6,NW-2292,Ben,9 USDC\n"
    keeper.keeps_offered_options(bills)
    assert "Row 3" not in keeper.is_stopped(bills, "Row 2", 'under its "id", "5"', "--column id=id")
    # The line number 5 now has another payment.
    keeper.pays("id,Payment ID,to,amount\n5,NW-2292,Ben,9 USDC\n", {BEN: 9})

    keeper.options = "--column id=id --ignore 'Payment ID'"
    keeper.is_stopped(bills, "Row 3", '"NW-2292"')


@pytest.mark.both_stores
def test_a_bill_is_not_paid_again_after_its_old_id_has_left_the_file_or_its_amount_was_edited(payer):
    keeper = Bookkeeper(payer)
    keeper.pays("id,Invoice,to,amount\n5,NW-1,Ann,7 USDC\n6,,Ben,9 USDC\n", {ANN: 7, BEN: 9},
                "--column id=id --ignore Invoice")
    keeper.options = "--column Invoice=id --ignore id"
    said = keeper.is_stopped("id,Invoice,to,amount\n8,NW-1,Ann,8 USDC\n6,B-1,Ben,10 USDC\n", "Row 2", 'the ID "5"')
    assert "Row 3: The journal already has a payment of another amount" in said


@pytest.mark.both_stores
def test_a_bill_that_shares_only_its_terms_is_not_paid_again_even_after_the_journal_was_lost(payer, folder):
    keeper = Bookkeeper(payer)
    keeper.pays("id,to,amount\n5,Ann,7 USDC\n", {ANN: 7})
    switched = "Invoice,to,amount\nNW-1,Ann,7 USDC\n"
    keeper.is_stopped(switched, "Row 2", '"5", which came from the column "id"')
    payer.kill()
    payer.state, payer.database = folder / "new", None
    payer.start()
    keeper.is_stopped(switched, "Row 2", '"5", which doesn\'t look like', "--may-repeat amount")
    keeper.pays(switched, {ANN: 7}, "--may-repeat amount")
    keeper.pays(switched.replace("NW-1", "NW-2"), {ANN: 7})


def test_a_staff_number_that_once_was_the_id_may_repeat_if_the_sender_says_so(payer):
    keeper = Bookkeeper(payer)
    keeper.pays("id,to,amount\nE-101,Ann,3 USDC\n", {ANN: 3})
    november = "id,Employee ID,to,amount\nbonus-1,E-101,Ann,1 USDC\nslip-11,E-101,Ann,3 USDC\n"
    keeper.is_stopped(november, "Row 3", "--may-repeat")
    keeper.send(november, "--may-repeat 'Employee ID'")
    keeper.is_stopped(november.replace("slip-11", "slip-12"), "Row 3", '"E-101"')
    assert payer.payment("slip-11")["state"] == "mined"


def test_a_name_that_the_rules_lack_is_paid_at_its_address_and_one_in_another_case_is_not(payer):
    keeper = Bookkeeper(payer)
    keeper.is_stopped(f"id,Vendor,to,amount\na,ANN,{BEN},2 USDC\n", "Row 2", "seem to know that name")
    keeper.pays(f"id,Vendor,to,amount\na,Ben & Sons,{BEN},2 USDC\n", {BEN: 2})
