# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What people see of a list that waits for approvals, and how they cancel it."""

import json
import re

from evm import ETHER
from instances import ask


def run(payer, command, code=0):
    return payer.office.trial.run(payer.gateway.url, f"renclave {command}", code)


def report(payer):
    """The one with its balances, if there is one yet."""
    reports = json.loads(ask(payer.office.instance.port, "GET", "/reports")[2])["reports"]
    return next((each for each in reports if any(held["address"] == payer.address for held in each["balances"])), None)


def test_a_waiting_list_is_summarized_reported_and_cancelled_during_a_freeze(office, payer):
    payer.start().mint()
    rows = "id,to,amount\npaid,Ann,1 USD\n" + "".join(f"row {n},Ann,{2000 + n} USD\n" for n in range(12))
    office.trial.write("May run.csv", rows)
    send = f"send --file 'May run.csv' --yes --signer {payer.signer.url}"
    payer.order("shared", "3000 USD", "Ben")
    with payer.mining():
        waiting = run(payer, f"{send} --timeout 0", 1)
        found = payer.until("the fee and all 13 open payments are reported",
                            lambda: "'fee'" in str(each := report(payer)) and each["open"]["count"] == 13 and each)
    assert re.match(r"12 payments are waiting for approval\. .* approve --list 'May run-\w{6}'\n", waiting.stdout)
    assert waiting.stderr.count("Approvers run") == 1
    assert re.search("^Within limits +1 payment, for 1 USD$", waiting.stderr, re.MULTILINE), waiting.stderr
    assert found["open"]["totals"][0]["amount"] == "27066 USD"

    run(payer, "freeze --as carol --yes")
    shown = run(payer, "unfreeze --as alice --yes").stderr
    office.trial.write("May run.csv", rows + "shared,Ann,3000 USD\nnew,Ann,5 USD\n")
    cancelled = run(payer, f"{send} --cancel", 1)
    payer.gateway.refusals["/reports"] = 404, "not_found"
    assert "reports can't be read" in run(payer, "unfreeze --as bob --yes").stderr
    assert all(words in shown for words in ("unverified", "13 open payments", "Total: 27,066 USD"))
    for line in "Cancelled .*: rows 3-14, 16", "Too late .*: row 2", "Row 15 is NOT cancelled":
        assert re.search(f"^{line}", cancelled.stdout, re.MULTILINE), cancelled.stdout
    payer.until("the cancelled rows have left the inbox", lambda: len(office.waiting()) == 1)
    assert [payer.payment(name)["state"] for name in ("row 0", "shared")] == ["cancelled", "waiting"]


def test_send_with_its_own_signer_reports_before_it_exits_but_a_dry_run_does_not(office, payer):
    payer.address = office.members.caller(office.instance, **payer.wallet).call(
        "/derive-address", chain="ethereum")["address"]
    payer.node.set_balance(payer.address, ETHER)
    send = (f"send 0.5 ETH --to Ann --id one --list rent --yes --node {payer.node.url} --caller payouts.pem "
            f"--type hot --data '{payer.wallet['seed_data']}' --state {payer.state}")
    run(payer, f"{send} --dry-run")
    assert not report(payer)
    with payer.mining():
        run(payer, send)
    found = report(payer)
    assert [(each["id"], each["list"], each["state"]) for each in found["payments"]] == [("one", "rent", "mined")]
    assert found["balances"][0]["balance"].startswith("0.49")


def test_a_list_is_not_called_cancelled_while_the_gateway_can_still_broadcast_a_row(office, payer):
    payer.start().gateway.on_signature = lambda _: (403, "not_permitted")
    payer.order("kept")
    office.trial.write("kept.csv", "id,to,amount\nkept,Ann,0.5 ETH\n")
    assert run(payer, f"send --file kept.csv --cancel --yes --signer {payer.signer.url}", 1).stdout.startswith(
        "Cancelling")
