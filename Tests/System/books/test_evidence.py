# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The files that `renclave audit reconcile` writes for auditors and spreadsheets."""

import csv
import itertools
import json
import re
import shutil
from decimal import Decimal

from bookkeeping import fund
from calls import entries, payment
from evm import DOLLAR
from evm_chain import CHAIN_ID
from fleet_faults import BudgetFleet, lose_disk, wait_for_copies
from instances import ROOT, Instance, ask, find_executables, wait_until
from ledgers import EVM
from members import Members
from payer import reworded

VERIFY = f"python '{ROOT}/examples/verify_evidence.py'"
FREE = {"name": "free", "callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum", "chain_ids": [5],
        "max_value": "1", "max_fee": "100000"}


def test_the_evidence_of_a_fleet_can_be_read_again(trial, stack):
    fleet, node = BudgetFleet(trial, stack, 2, FREE), EVM(stack).node.url
    first, forwarded = fleet.instances
    fleet.members.caller(forwarded).call("/sign", **payment(chainId=5))
    said = trial.run(first.url, f"renclave audit reconcile --node {CHAIN_ID}={node} --evidence audit", 3).stdout
    assert "has no node" in said
    assert {"signature", "rules"} & {entry["kind"] for entry in entries(forwarded)} == {"signature"}
    assert "from 2 runs" in trial.run("", f"{VERIFY} audit && renclave audit verify audit/logs/*").stdout


def test_a_late_instance_has_all_rules_and_uploads_after_the_first_disk_is_lost(trial, stack):
    first, late = (trial.new_instance(name, AUDIT_FILE=str(trial.folder / f"{name}.jsonl")) for name in ("one", "two"))
    trial.unlock(stack.enter_context(first.running()))
    members = Members(trial, first)
    for _ in range(3):
        members.load(first, FREE)
    ask(first.port, "POST", "/uploads", json.dumps({"kind": "wallet", "name": "hot", "content": "{}"}))
    reconcile = f"renclave audit reconcile --node {CHAIN_ID}={EVM(stack).node.url} --evidence"
    said = trial.run(first.url, f"{reconcile} before", 3).stdout
    assert "include chain 5, which has no node" in said and "No address is known" in said

    late.settings |= {"PEERS": first.url, "EXPECTED_QUORUM_KEY": members.quorum_key}
    stack.enter_context(late.running())
    wait_until("it has saved the rules", lambda: (trial.folder / "two.jsonl.rules").read_text().count("\n") == 3)
    wait_until("it has saved the upload", lambda: "hot" in (trial.folder / "two.jsonl.uploads.peers").read_text())
    wait_for_copies(first, late)
    lose_disk(first)
    late.restart("gateway")
    trial.run(late.url, f"{reconcile} after", 3)
    trial.run("", f"{VERIFY} after && diff -r before/rules after/rules")
    assert [each["name"] for each in json.loads(ask(late.port, "GET", "/uploads")[2])["uploads"]] == ["hot"]


def test_a_script_without_the_tool_verifies_the_evidence_and_notices_each_change(on_evm, subtests):
    fund(on_evm)
    on_evm.ledger.submit(on_evm.sign(9))
    on_evm.run(f"renclave rules add recipient Ben 0x{'b2' * 20} --no-rule")
    proposed = on_evm.run("renclave rules propose rules.json --as carol 2>&1").stdout
    for name in "alice", "bob":
        on_evm.run(f"{re.search('renclave inbox approve [0-9a-f]+', proposed)[0]} --as {name} --yes")
    on_evm.instance.restart("gateway")
    on_evm.run(f"renclave audit reconcile --node {CHAIN_ID}=http://127.0.0.1:1 --evidence audit", 3)
    on_evm.reconcile("--evidence audit")
    said, home = on_evm.run(f"{VERIFY} audit").stdout, on_evm.trial.home
    assert said.count('approved by ["alice", "bob"]') == 2 and "with 1 signatures" in said
    assert "TRIAL ONLY" in said and "Verified" not in said and (home / "audit/attempt-1/logs").exists()
    on_evm.reconcile(f"audit/logs/* --rules audit/rules/*.json --manifest audit/manifests/* --from-block {CHAIN_ID}=1")
    again = on_evm.run(f"renclave audit reconcile {on_evm.node} --evidence audit", 1)
    assert "already contains evidence" in again.stderr

    def without_line(text):
        lines = text.splitlines(keepends=True)
        return "".join(lines[:2] + lines[3:])

    for words, pattern, change in (
            ("has been modified", "logs/*", lambda text: text.replace('"amount":"9000000"', '"amount":"1"')),
            ("is missing entries", "logs/*", without_line),
            ("wasn't approved by enough", "rules/*", lambda text: text.replace("1000 USD", "9000 USD")),
            ("a different manifest", "manifests/*", lambda text: text.replace('"nonce":"', '"nonce":"9')),
            ("statement.csv was changed", "*.csv", lambda text: text.replace(",9,", ",1,")),
            ("was cut off", "logs/*", lambda text: text.splitlines(keepends=True)[0]),
            ("Rules are missing", "rules/*", None)):
        with subtests.test(words):
            shutil.rmtree(home / "changed", ignore_errors=True)
            for file in shutil.copytree(home / "audit", home / "changed").glob(pattern):
                file.write_text(change(file.read_text())) if change else file.unlink()
            assert words in on_evm.run(f"{VERIFY} changed", 1).stderr


def test_the_auditor_checks_wallets_that_never_signed_and_nothing_in_the_folder_narrows_that(on_evm):
    ledger, home = on_evm.ledger, on_evm.trial.home
    fund(on_evm)
    ledger.deposit(on_evm.deposit_address(7), dollars=70)
    stolen = ledger.pay(on_evm.export(), on_evm.ann, 400 * DOLLAR)
    on_evm.replace_hot_wallet()
    on_evm.trial.write("deposits.txt", "7\n8\n")
    gaps = json.dumps(on_evm.reconcile("--deposits deposits.txt", 3)["findings"])
    assert "It was removed from the rules" in gaps and "check 2 deposit wallets" in gaps
    stated = " ".join(f"--address base=0x{number:040}" for number in range(1, 13))
    own = on_evm.reconcile(f"--deposits deposits.txt --caller payouts.pem --evidence audit {stated}", 1)
    assert ("deposit 7", "70") in [(each["wallet"], each["closing"]) for each in own["chains"][0]["balances"]]
    assert on_evm.reconcile("--scope audit/scope.jsonl", 1)["findings"] == own["findings"]

    def audit():
        return json.loads(on_evm.trial.run("", "renclave audit reconcile audit/logs/* --rules audit/rules/*.json "
                                               f"--quorum trial.quorum {on_evm.node} --json || true").stdout)

    assert audit()["chains"][0]["balances"] == own["chains"][0]["balances"]
    log, scope = home / "audit/logs/000001.jsonl", home / "audit/scope.jsonl"
    for words, change in (
            (stolen, lambda: None),
            (stolen, lambda: log.write_text(log.read_text().splitlines(keepends=True)[0])),
            ("proof can't be verified", lambda: scope.write_text(scope.read_text().replace(on_evm.hot, on_evm.ann))),
            ("has no proven ethereum address", scope.unlink)):
        change()
        assert words in json.dumps(audit()["findings"])


def test_a_cut_log_does_not_remove_a_deposit_wallet_from_the_evidence(on_evm):
    def audit(code):
        return on_evm.reconcile("audit/logs/* --rules audit/rules/*.json --quorum trial.quorum", code)

    ledger, deposit = on_evm.ledger, on_evm.deposit_address(1)
    ledger.deposit(deposit, coins=0.5)
    swept = on_evm.sweep("--data 1", symbol="ETH")["1"]["payment"]["transaction_id"]
    on_evm.reconcile("--evidence audit")
    gaps = " ".join(audit(0)["scope"]["not_checked"])
    assert "after the logs end" in gaps and "Whether you own" not in gaps
    assert "deposit 1" in [row["from_name"] for row in on_evm.statement("audit/statement")]
    log = on_evm.trial.home / "audit/logs/000001.jsonl"
    log.write_text("".join(itertools.takewhile(lambda line: swept not in line, log.read_text().splitlines(True))))
    ran = on_evm.run(f"renclave audit reconcile {log} --rules audit/rules/*.json {on_evm.node} --json || true")
    result = json.loads(ran.stdout)
    assert result["result"] != "clean" and deposit in json.dumps(result["findings"])


def test_bank_files_add_up_to_the_balances_and_the_page_has_one_row_for_each_payment(on_evm):
    ledger, home = on_evm.ledger, on_evm.trial.home
    fund(on_evm)
    ledger.deposit(on_evm.deposit_address(1), dollars=100)
    on_evm.sweep("--data 1")
    on_evm.sign(7, payment_id="2027-0041")
    ledger.submit(on_evm.sign(8, payment_id="2027-0041", note="=1+1"))
    ledger.mine()
    on_evm.reconcile("--bank-csv bank --until 2099-01-01", 3)
    result = on_evm.reconcile("--bank-csv bank --statement month --time-zone Asia/Tokyo")
    closing = {each["asset"]: each["closing"] for each in result["chains"][0]["balances"] if each["wallet"] == "hot"}
    files = sorted(home.glob("bank/*/*"))
    assert [file.name.split(".")[2:4] for file in files] == 2 * [["ETH", "clean"], ["USD", "clean"]]
    for file in files:
        rows = [*csv.DictReader(file.read_text().splitlines())]
        assert sum(Decimal(row["Amount"]) for row in rows) == Decimal(closing[file.name.split(".")[2]])
    assert re.search(r"^\d\d/\d\d/\d{4},-8,Ann,\"'=1\+1 - 0x\w+\",2027-0041$", files[-1].read_text(), re.MULTILINE)
    page = (home / "month.html").read_text()
    assert page.count("2027-0041") == 1 and on_evm.deposit_address(1) not in page and "Asia/Tokyo" in page
    for text in page, (home / "bank/result.txt").read_text(), on_evm.statement("month")[0]["note"]:
        assert "1 named wallet, 1 deposit wallet" in text and "Not covered: Deposit wallets" in text


def test_the_page_shows_dollars_with_whole_cents_and_the_csv_does_not(on_evm):
    fund(on_evm, 2000)
    on_evm.send("80.5 USD --to Ann --id INV-1")
    on_evm.reconcile("--statement month")
    page = (on_evm.trial.home / "month.html").read_text()
    assert "80.50 USD" in page and ">1,919.50<" in page
    assert [row["amount"] for row in on_evm.statement("month") if row["payment_id"] == "INV-1"] == ["80.5"]


def test_a_csv_for_a_spreadsheet_has_dates_protected_ids_and_decimal_commas(on_evm):
    fund(on_evm)
    on_evm.send("1.1250 USD --to Ann --id Jan-27 --note '=1+1'")
    on_evm.reconcile("--statement month --decimal-comma")
    shown = on_evm.run("renclave audit show --payments --csv --decimal-comma").stdout
    for text in shown, (on_evm.trial.home / "month.csv").read_text():
        assert text.startswith("\ufefftime;") and not re.search(' UTC"?;', text)
        assert all(cell in text for cell in (";1,125;", ';"=""Jan-27""";', ";'=1+1;"))
    assert ",Jan-27,'=1+1," in on_evm.run("renclave audit show --payments --csv").stdout
    on_evm.trial.write("state.json", "{")
    assert "is damaged" in on_evm.run(f"renclave audit reconcile {on_evm.node} --state state.json", 1).stderr


def test_a_statement_replaces_an_earlier_statement_and_no_other_file(on_evm):
    fund(on_evm)
    home, command = on_evm.trial.home, f"renclave audit reconcile {on_evm.node} --statement january"
    for name in "january.csv", "january.html":
        (home / name).write_text("id,to,amount\n")
        assert name in on_evm.run(command, 1).stderr
        assert [file.read_text() for file in home.glob("january*")] == ["id,to,amount\n"]
        (home / name).unlink()
    on_evm.reconcile("--statement january --decimal-comma")
    on_evm.reconcile("--statement january")
    table = home / "january.csv"
    assert table.read_text().startswith("time,")
    table.write_text(table.read_text().replace("\n", ",checked by\n", 1))
    on_evm.run(command, 1)


def test_the_files_of_version_21_open_whole(trial, folder, stack):
    old = shutil.copytree(ROOT / "Tests/Vectors/files/21", trial.home / "old")
    listed = trial.run("", "renclave payments list --state old/signer --json").stdout
    stored = json.loads((old / "signer/payments.json").read_text())
    assert json.loads(listed) == {"payments": [*map(reworded, stored["payments"])]}
    kept = json.loads((old / "state.json").read_text())
    said = trial.run("", "renclave audit reconcile old/audit.jsonl --quorum old/trial.quorum --rules old/rules.json "
                         f"--state old/state.json --node {CHAIN_ID}=http://127.0.0.1:1", 3).stdout
    assert "cannot be reached" in said and json.loads((old / "state.json").read_text())["chains"] == kept["chains"]
    shutil.copy(old / "audit.jsonl.rules", folder / "own.jsonl.rules")
    instance = Instance("one", folder, find_executables(), {"AUDIT_FILE": str(folder / "own.jsonl")})
    stack.enter_context(instance.running())
    for index, line in enumerate((old / "audit.jsonl.rules").read_text().splitlines()):
        assert json.loads(ask(instance.port, "GET", f"/audit/rules?index={index}")[2]) == {
            "count": 2, "rules": json.loads(line)}


def test_the_scope_in_evidence_of_version_26_is_still_proven(trial):
    old = ROOT / "Tests/Vectors/files/26/evidence"
    said = trial.run("", f"renclave audit reconcile {old}/logs/* --rules {old}/rules/*.json "
                         f"--quorum {old}/trial.quorum --node 31337=http://127.0.0.1:1", 3).stdout
    assert "among the 1 listed" in said and said.count("NOT CHECKED") == 1 and "cannot be reached" in said
