# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`renclave send` and `renclave payments`: payments in people's terms, one or a list."""

import contextlib
import itertools
import json
import shlex
import signal
import subprocess
import threading

import pytest
from approvers import Inbox, KeyHolder
from evm import DOLLAR, ETHER, compiled
from instances import PATIENCE, ask, wait_until
from terminal import run_at_terminal
from web3 import HTTPProvider, Web3

NORTHWIND, OTHER, DORA, NUMBERS = "0x" + "11" * 20, "0x" + "22" * 20, KeyHolder("dora"), itertools.count(1)


def stranger():
    return f"0x{10**39 + next(NUMBERS)}"


class Books:
    """A token, rules with its symbol, a name and a budget, and the tool."""

    def __init__(self, bench, chain, gateway):
        self.bench, self.trial, self.chain, self.gateway, self.signer = bench, bench.trial, chain, gateway, None
        self.inbox, self.payer = Inbox(bench.instance), {"from": chain.eth.accounts[0]}
        code = chain.eth.contract(**compiled("token"))
        receipt = chain.eth.get_transaction_receipt(code.constructor().transact(self.payer))
        self.token = chain.eth.contract(receipt.contractAddress, abi=code.abi)
        self.wallet = bench.sealed("hot.wallet")
        self.load()

    def document(self, northwind=NORTHWIND):
        place = {"chain": "ethereum", "chain_id": self.chain.id}
        subjects = {"callers": ["payouts"], "seed_types": ["hot"], "wallets": [self.wallet["wallet_id"]],
                    "chain": "ethereum", "chain_ids": [self.chain.id], "max_fee": "0.1 ETH"}
        dollars = subjects | {"contract": "USDC", "method": "transfer(address,uint256)"}
        self.bench.members.version += 1
        return self.bench.members.document(
            subjects | {"name": "ether", "max_value": "1 ETH"},
            dollars | {"name": "dollars", "max_amount": "3000 USDC", "budgets": ["daily"]},
            dollars | {"name": "large", "max_amount": "9000 USDC", "approvals": 1, "approvers": ["dora"]},
            approvers=[DORA.entry], addresses=[{"name": "Northwind", "chain": "ethereum", "address": northwind}],
            budgets=[{"name": "daily", "limit": "50000 USDC", "window": "24h"}],
            assets=[place | {"symbol": "ETH"},
                    place | {"symbol": "USDC", "contract": self.token.address, "decimals": 6},
                    place | {"symbol": "FAR", "chain_id": 5, "contract": OTHER, "decimals": 6}])

    def load(self, **names):
        self.trial.write("rules.json", self.document(**names))
        self.bench.members.load_file(self.bench.instance)

    def fund(self, address):
        with self.chain.lock:
            self.chain.fund(address)
            self.token.functions.mint(address, 100_000 * DOLLAR).transact(self.payer)

    def has(self, address):
        with self.chain.lock:
            return self.chain.eth.get_balance(address), self.token.functions.balanceOf(address).call(self.payer)

    def count(self):
        with self.chain.lock:
            return self.chain.eth.get_transaction_count(self.signer.address)

    def environment(self):
        return self.trial.environment(self.gateway.url) | {"RENCLAVE_SIGNER": self.signer.url}

    def run(self, command, code=0):
        with self.signer.time.passing():
            ran = self.trial.run(self.gateway.url, f"RENCLAVE_SIGNER={self.signer.url} renclave {command}", code)
        assert self.signer.path.strip("/") not in ran.stdout + ran.stderr
        return ran

    @contextlib.contextmanager
    def started(self, command):
        with subprocess.Popen(["renclave", *shlex.split(command)], env=self.environment(), cwd=self.trial.folder,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as process, self.signer.time.passing():
            try:
                yield process
            finally:
                process.kill()

    def own_signer(self):
        """The options for a new wallet without a running signer, and its address."""
        data = f"own-{next(NUMBERS)}"
        address = self.bench.members.caller(self.bench.instance, seed_type="hot", seed_data=data).call(
            "/derive-address", chain="ethereum")["address"]
        self.fund(address)
        return f"--node {self.chain.url} --type hot --data {data} --state {data} --caller payouts.pem", address

    def check(self, *rows):
        return self.signer.ask("payments/check", {"payments": rows})[1]

    def write(self, *rows):
        self.trial.write("list.csv", "id,to,amount\n" + "".join(",".join(row) + "\n" for row in rows))


@pytest.fixture(scope="module")
def books(bench, chain, hostile):
    books = Books(bench, chain, hostile)
    with bench.signer("--node", chain.url, "--confirmations", "1", gateway=hostile.url) as books.signer:
        books.fund(books.signer.address)
        yield books


def request_in(process):
    """The id that the command names for approvers."""
    return next(line for line in process.stderr if "renclave inbox approve" in line).split()[-1]


def test_a_payment_a_list_and_a_command_with_its_own_signer_pay_once(books):
    run = "renclave wallet address hot.wallet --chain ethereum --caller payouts.pem"
    books.fund(books.trial.run(books.gateway.url, run).stdout.split()[0])
    commands = f"export RENCLAVE_SIGNER={books.signer.url} NODE={books.chain.url}\n"
    books.write(("INV-0008", "Northwind", "1200.50 USDC"), ("INV-0009", stranger(), "80 USDC"),
                ("INV-0010", "Northwind", "0.25 ETH"))
    commands += "renclave send 2500 USDC --to Northwind --id INV-0007 --yes\nrenclave send --file list.csv --yes\n"
    commands += 'renclave send 0.5 ETH --to Northwind --id INV-0011 --node "$NODE" --wallet hot.wallet'
    commands += " --caller payouts.pem --yes\nrenclave payments\n"
    ether, dollars = books.has(NORTHWIND)
    with books.signer.time.passing():
        first, second = (books.trial.run(books.gateway.url, commands) for _ in range(2))
    assert books.has(NORTHWIND) == (ether + 3 * ETHER // 4, dollars + 3_700_500_000)
    assert first.stdout.startswith('"INV-0007" was mined in transaction 0x') and "3 of 3 mined." in first.stdout
    assert first.stdout.split("\n")[0] == second.stdout.split("\n")[0]
    assert second.stdout.count("Already paid. Nothing was paid this time.") == 3
    assert "1,280.50 USDC (balance: " in first.stderr and "50,000 USDC per 24h; this needs 2,500" in first.stderr
    assert "Nothing was paid" in books.run("send 2501 USDC --to Northwind --id INV-0007 --yes", 1).stderr


def test_a_person_is_asked_and_a_script_is_not_taken_for_one(books):
    command, before = ["renclave", "send", "1", "USDC", "--to", OTHER, "--id", "asked"], books.count()
    assert "add --yes" in books.run(shlex.join(command[1:]), 2).stderr
    for answer, code in [("no", 1), ("yes", 0)]:
        assert books.count() == before
        with books.signer.time.passing():
            assert run_at_terminal(command, books.environment(), books.trial.folder, [("confirm: ", answer)])[0] == code
    assert books.count() == before + 1


def test_every_bad_row_is_named_and_nothing_is_paid(books):
    rows = [("good", OTHER, "1 USDC", None), ("good", OTHER, "2 USDC", "already used in row 2"),
            ("b", "northwind", "1 USDC", 'did you mean "Northwind"?'), ("c", OTHER, '"1,500 USDC"', "is ambiguous"),
            ("d", "0x52908400098527886E0F7030069857D2E4169Ee7", "1 ETH", "invalid checksum"),
            ("e", OTHER, "1 FAR", "the rules define ETH, USDC"),
            ("f", OTHER, "0.0000001 USDC", "at most 6 decimal places"),
            ("g", OTHER, "2 ETH", "No other rule permits this"),
            ("h", books.token.address, "1 USDC", "a token's contract"),
            ("i", OTHER, "0 ETH", "greater than zero"), ("j" * 129, OTHER, "1 ETH", "128")]
    books.write(*(row[:3] for row in rows))
    before, lines = books.count(), books.run("send --file list.csv --yes", 1).stderr.splitlines()
    for number, (line, row) in enumerate(zip(lines[:-1], rows[1:], strict=True), 3):
        assert line.startswith(f"Row {number}: ") and row[3] in line
    books.write(*((f"much-{number}", OTHER, "1 ETH") for number in range(101)))
    assert "This needs 101 ETH, but the wallet has" in books.run("send --file list.csv --yes", 1).stderr
    assert books.count() == before


def test_a_check_counts_the_budget_down_and_asks_once_for_all_rows(books, gateway, node):
    answer = books.check(*({"id": f"n{number}", "to": "Northwind", "amount": "3000 USDC"} for number in range(20)))
    fitting = int(float(answer["budgets"][0]["left"].split()[0]) // 3000)
    assert [row["forecast"] for row in answer["payments"]] == (
        ["permitted"] * fitting + ["approval_required"] * (20 - fitting))
    assert answer["budgets"][0]["needed"] == answer["totals"][0]["amount"] == "60000 USDC"
    # A second estimate, for a new account, is cached for a minute.
    estimates = [NORTHWIND[2:] in str(given) for name, given in node.calls if name == "eth_estimateGas"]
    assert estimates in ([True], [True, False]) and not gateway.untimed()
    # The check reads each once, and the timers for balances and health may do so too.
    for read in "/rules", "/budgets":
        assert sum(path.startswith(read) for path, _ in gateway.bodies) <= 3


def test_rows_that_wait_hold_up_no_other_and_end_with_their_decision(books):
    first, second, third = stranger(), stranger(), stranger()
    books.write(("large-1", first, "5000 USDC"), ("large-2", second, "6000 USDC"), ("small", third, "5 USDC"))
    with books.started("send --file list.csv --yes --json") as process:
        approved, rejected = request_in(process), request_in(process)
        wait_until("the small one is paid", lambda: books.has(third)[1] == 5 * DOLLAR)
        books.inbox.approve(approved, DORA)
        assert books.inbox.reject(rejected, DORA, "no invoice")[0] == 200
        output = process.communicate(timeout=PATIENCE)[0]
    assert process.returncode == 1
    assert [each["state"] for each in json.loads(output)["payments"]] == ["mined", "rejected", "mined"]
    assert [books.has(each)[1] for each in (first, second)] == [5000 * DOLLAR, 0]
    assert '"dora" rejected this request: "no invoice"' in books.run("payments show large-2").stdout


def test_a_payment_that_waits_is_listed_and_cancelled(books):
    name, note = "a/b ?%2f", "one two three four five six seven eight nine ten eleven twelve"
    send = f"send 7000 USDC --to Northwind --id ' {name} \u202e' --note '{note}' --yes --timeout 0"
    assert "renclave inbox approve" in books.run(send, 1).stdout
    for source in "", "--state state/renclave/signer":
        listed = books.run(f"payments --only waiting {source}").stdout
        assert f'"{name}"' in listed and '7,000 USDC  "Northwind"' in listed
        assert json.loads(books.run(f"payments show '{name}' --json {source}").stdout)["note"] == note
        books.run(f"payments show unknown {source}", 1)
    assert "was cancelled" in books.run(f"payments cancel '{name}' --yes").stdout
    assert "Nothing was paid this time" in books.run(send, 1).stdout


@pytest.mark.parametrize("stop", [signal.SIGINT, signal.SIGKILL])
def test_after_an_interruption_the_same_command_pays_the_rest(books, node, stop):
    (options, address), receivers = books.own_signer(), [stranger() for _ in range(4)]
    books.write(*((f"row-{each}", each, "3 USDC") for each in receivers))
    command, sendings, stopped = f"send --file list.csv --yes {options}", itertools.count(1), threading.Event()

    def take_and_stop(parameters):
        result = node.honest("eth_sendRawTransaction", parameters)
        if next(sendings) == 2:
            process.send_signal(stop)
            process.wait(PATIENCE)
            stopped.set()
        return result

    node.faults["eth_sendRawTransaction"] = take_and_stop
    with books.started(command) as process:
        assert stopped.wait(PATIENCE) and process.returncode != 0
    ran = books.run(command)
    assert "2 of 4 to pay" in ran.stderr and "4 of 4 mined." in ran.stdout
    assert [books.has(each)[1] for each in receivers] == [3 * DOLLAR] * 4
    assert node.eth.get_transaction_count(address) == 4


def test_a_command_with_a_new_journal_pays_no_id_of_the_earlier_one(books):
    (options, _), receiver = books.own_signer(), stranger()
    books.run(f"send 1 USDC --to {receiver} --id first --yes {options}")
    new = options.replace("--state ", "--state new-")
    for name in "first", "second":
        books.run(f"send 1 USDC --to {receiver} --id {name} --yes {new}")
    assert books.has(receiver)[1] == 2 * DOLLAR


def test_a_stuck_payment_is_told_with_its_way_out(books, node):
    options, _ = books.own_signer()
    node.faults["eth_sendRawTransaction"] = lambda parameters: node.web3.keccak(hexstr=parameters[0]).to_0x_hex()
    with books.started(f"send 1 ETH --to Northwind --id slow --yes --stuck-after 0 {options}") as process:
        assert any("is STUCK" in line for line in process.stderr)
        assert "another ID" in (advice := next(process.stderr)) and "renclave payments cancel --node URL" in advice


def test_names_come_only_from_the_newest_approved_rules(books, gateway):
    row, before = {"id": "moved", "to": "Northwind", "amount": "1 USDC"}, books.count()
    old = json.loads(ask(books.bench.instance.port, "GET", "/rules")[2])
    gateway.changes["/rules"] = lambda rules: rules | {"document": rules["document"].replace(NORTHWIND, OTHER)}
    assert books.check(row)["reason"] == "forged_answer"
    gateway.changes["/rules"] = lambda rules: rules | {"approvals": rules["approvals"][:1] * 2}
    assert books.check(row)["reason"] == "forged_answer"
    for change, reason in [({"valid_until": "2020-01-01"}, "rules_expired"),
                           ({"quorum_key": "ab" * 32}, "forged_answer")]:
        approved = books.bench.members.approved(books.document() | change)
        gateway.changes["/rules"] = lambda _, approved=approved: approved
        assert books.check(row)["reason"] == reason

    gateway.changes.clear()
    books.load(northwind=OTHER)
    assert books.check(row)["payments"][0]["to"] == OTHER
    gateway.changes["/rules"] = lambda _: old
    assert books.check(row)["reason"] == "older_rules"
    without_record = f"send 1 USDC --to Northwind --id moved --yes {books.own_signer()[0]}"
    assert "have replaced it" in books.run(without_record, 1).stderr
    gateway.changes.clear()
    books.load()
    assert books.count() == before


def test_only_its_own_command_continues_an_approved_payment_and_the_next_payment_names_it(books, gateway):
    (options, _), receiver = books.own_signer(), stranger()
    waits = books.run(f"send 8000 USDC --to {receiver} --id earlier --yes --timeout 0 {options}", 1).stdout
    books.inbox.approve(waits.split("renclave inbox approve ")[1].split()[0], DORA)
    gateway.bodies.clear()
    books.run(f"send 1 USDC --to Northwind --id next --dry-run {options}")
    books.run(f"payments confirm --yes {options}")
    assert "/sign" not in dict(gateway.bodies) and books.has(receiver)[1] == 0
    remarks = books.run(f"send 1 USDC --to Northwind --id next --yes {options}").stderr
    assert "this command won't send them" in remarks and '"earlier"' in remarks and books.has(receiver)[1] == 0
    books.run(f"send 8000 USDC --to {receiver} --id earlier --yes {options}")
    assert books.has(receiver)[1] == 8000 * DOLLAR


def test_unchanged_web3_pays_a_token_once_with_an_id_that_the_node_never_sees(books, node):
    eth, receiver = Web3(HTTPProvider(books.signer.url, {"timeout": PATIENCE})).eth, stranger()
    transfer = eth.contract(books.token.address, abi=books.token.abi).functions.transfer(receiver, DOLLAR)
    fields = {"from": books.signer.address, "payment_id": "by-web3", "note": "for March"}
    assert transfer.transact(fields) == transfer.transact(fields) and books.has(receiver)[1] == DOLLAR
    assert node.count("eth_estimateGas") and "by-web3" not in str(node.calls) and "March" not in str(node.calls)
    shown = books.signer.ask("payments/by-web3")[1]
    assert (shown["to"], shown["amount"]) == (receiver, f"{DOLLAR} units of {books.token.address}")
