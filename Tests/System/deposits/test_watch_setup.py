# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What a watching signer refuses, at its start and in its calls, and how it derives its addresses."""

import json
import shlex

from bookkeeping import PAYOUTS, fund
from geth_pool import Refusal
from json_servers import HostileGateway
from payer import raising


def refusal(watch, options, code, state=None):
    command = f"renclave signer hot {watch.business.node} {PAYOUTS} --listen 127.0.0.1:0"
    return watch.business.run(f"{command} --state {state or watch.state} {options}", code).stderr


def test_a_signer_does_not_start_if_it_could_never_watch(watch):
    since = "--deposits-since 2027-01-01"
    usual = f"{since} --min-deposit '1 USD' --sweep-at '5 USD'"
    for options, code, words in (
            ("--min-deposit '1 USD'", 2, "require --deposits-since"), ("--deposits-since soon", 2, "date or a time"),
            (f"{since} --sweep-at 'moon=1 USD'", 2, "unknown chain"), (since, 1, "require --min-deposit"),
            (f"{usual} --sweep-at '0.0000001 USD'", 1, "6 decimal places"), (f"{usual} --state none", 1, "no journal"),
            (f"{usual} --deposits-type other", 1, "No deposit rule")):
        assert words in refusal(watch, options, code), options
    watch.node.faults["eth_getLogs"] = raising(Refusal("the method is not available", -32601))
    assert "requires eth_getLogs" in refusal(watch, usual, 1)
    watch.node.faults.clear()

    watch.node.has_finalized = False
    assert "--deposits-depth" in refusal(watch, usual, 1)
    assert watch.start("--deposits-depth", f"{watch.ledger.name}=2").receive(1, 10)["state"] == "received"
    watch.kill()
    watch.business.run(f"renclave rules add deposits {watch.ledger.terms} --to hot --daily 5 --name b --type b")
    watch.business.change_rules()
    assert "--deposits-type b or --deposits-type deposit" in refusal(watch, f"{usual} --state new", 1)
    assert 'has watched wallets of type "deposit"' in refusal(watch, f"{usual} --deposits-type b", 1)


def test_a_signer_that_has_watched_starts_and_alerts_whatever_has_become_of_its_node_and_its_rules(watch):
    def problem_after_a_start(*options):
        watch.kill()
        watch.signer = watch.plain_signer(*options)
        watch.round()
        assert watch.signer.ask("ready")[0] == 200
        return watch.status()["error"]

    watch.start().receive(1, 10)
    watch.node.faults["eth_getLogs"] = raising(Refusal("the method is not available", -32601))
    assert "not available" in problem_after_a_start(*watch.options())
    watch.node.faults.clear()
    assert "is in the future" not in watch.log()
    assert "require --min-deposit" in problem_after_a_start("--deposits-since", "2072-01-01")
    assert "is in the future" in watch.log()
    rules = json.loads((watch.business.trial.home / "rules.json").read_text())
    watch.business.trial.write("rules.json", rules | {"rules": [
        rule for rule in rules["rules"] if not rule["name"].startswith("sweep")]})
    watch.business.change_rules()
    assert "No deposit rule" in problem_after_a_start(*watch.options())


def test_bad_calls_change_nothing_and_addresses_are_derived_within_the_callers_limit(watch):
    business = watch.business
    business.trial.write("wallets.csv", f"customer,deposit_address\nacme,{business.deposit_address('acme')}\n")
    watch.pay("acme", 30)
    rules = json.loads((business.trial.home / "rules.json").read_text())
    business.trial.write("rules.json", rules | {"callers": [
        caller | {"calls_per_minute": 1200} for caller in rules["callers"]]})
    business.change_rules()
    watch.start("--deposits-file", str(business.trial.home / "wallets.csv"))
    for path, body, reason in (
            ("deposit_addresses/250001", None, "out_of_range"), ("deposit_addresses/042", None, "wrong_type"),
            ("deposit_addresses/9?chain=solana", None, "out_of_range"),
            ("deposits?state=received", None, "missing_field"),
            ("deposits?state=received&highest=250001", None, "out_of_range"),
            (f"deposits/dep_{'00' * 32}/credit", {}, "unknown_deposit"), ("deposits/42", None, "unknown_deposit"),
            ("deposit_watch/check", {"data": "9"}, "not_watched")):
        assert watch.signer.ask(path, body)[1]["reason"] == reason, path
    assert watch.signer.ask("deposit_addresses/9?chain=moon")[1]["hint"].startswith("it has nodes for ")
    for data, words in ("9", "highest number is 0"), ("09", "leading zeros"):
        assert words in watch.signer.ask("deposit_watch/check", {"data": data})[1]["hint"]
    assert watch.signer.ask("deposit_watch")[1]["highest"] == 0
    watch.round()
    deposit, = watch.received()
    assert (deposit["data"], "number" in deposit, "error" in watch.status()) == ("acme", False, False)

    watch.highest = 25
    watch.received()
    for count in 11, 21, 26:
        watch.round()
        assert (watch.status()["addresses"], watch.status()["addresses_read"]) == (26, count)


def test_a_locked_enclave_stops_a_first_start_and_a_running_watcher_finds_its_first_deposit_after_the_unlock(watch):
    business = watch.start().business
    watch.pay(1, 10)
    business.instance.restart("enclave")
    assert "locked" in refusal(watch, shlex.join(watch.options()), 1, state=f"{watch.state}-new")
    watch.highest = 1
    watch.received()
    watch.round()
    assert "can't be derived" in watch.status()["error"] and not watch.received()
    business.trial.unlock(business.instance)
    business.run("renclave rules load rules.json")
    watch.round()
    assert [each["quantity"] for each in watch.received()] == ["10"] and "error" not in watch.status()


def test_derivation_pauses_after_ten_addresses_if_a_payment_is_requested_meanwhile(watch, stack):
    def pay_once(answer):
        del gateway.changes["/derive-address"]
        watch.signer.ask("payments", {"id": "rent", "to": "Ann", "amount": f"1 {watch.ledger.token}"})
        return answer

    def derived():
        return sum(path == "/derive-address" and b'"deposit"' in body for path, body in gateway.bodies)

    fund(watch.business)
    gateway = stack.enter_context(HostileGateway(watch.business.instance).running())
    watch.gateway = gateway.url
    watch.start().highest = 30
    watch.received()
    gateway.changes["/derive-address"] = pay_once
    watch.time.run("deposit-addresses")
    assert (derived(), watch.signer.ask("payments/rent")[1]["state"]) == (10, "sent")
    watch.time.advance(0.25)
    assert derived() == 30
