# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Statements agree with the backend, and a member reconciles what a signer watches without trusting that signer."""

import base64
import collections
import json
from decimal import Decimal

import eth_abi
from bookkeeping import PAYOUTS, found
from deposit_watch import ROUND
from eth_utils import keccak
from evm import DOLLAR, compiled
from evm_chain import unhex
from http_double import JSONServer
from instances import ROOT
from ledgers import EVM, Solana
from payer import TOKEN, call_data
from solders.message import Message

BATCHER = "0x" + "ba" * 20
FIRST_COLUMNS = ("time,chain,kind,outcome,from,from_name,to,to_name,asset,amount,fee,fee_asset,payment_id,note,caller,"
                 "approved_by,transaction_id,block,entry,token")
VERIFY = f"python '{ROOT}/examples/verify_evidence.py'"


def pay_in_one_transaction(ledger, address, dollars):
    """Twice this much. An exchange does so on an EVM chain through a contract. The Tron mock has only one transfer."""
    secret, amount = ledger.CUSTOMER, dollars * DOLLAR
    sender = ledger.address_of(secret)
    if isinstance(ledger, EVM):
        with ledger.node.lock, ledger.node.chain.edited() as state:
            code = ledger.node.chain.call(BATCHER, b"", code=unhex(compiled("vault")["bytecode"])).output
            state.set_code(unhex(BATCHER), code)
        approval = ledger.call(sender, TOKEN, call_data("approve(address,uint256)", BATCHER, 2 * amount))
        ledger.submit(ledger.signed(secret, approval))
        ledger.mine()
        unsigned = ledger.call(sender, BATCHER, keccak(text="payAll(address,(address,uint256)[])")[:4] + eth_abi.encode(
            ["address", "(address,uint256)[]"], [TOKEN, 2 * [(address, amount)]]))
    elif isinstance(ledger, Solana):
        one = Message.from_bytes(base64.b64decode(ledger.unsigned(sender, address, amount)))
        header = one.header
        unsigned = base64.b64encode(bytes(Message.new_with_compiled_instructions(
            header.num_required_signatures, header.num_readonly_signed_accounts, header.num_readonly_unsigned_accounts,
            one.account_keys, one.recent_blockhash, [*one.instructions, one.instructions[-1]])))
    else:
        unsigned = ledger.unsigned(sender, address, 2 * amount)
    ledger.submit(ledger.signed(secret, unsigned))
    ledger.mine()


def sweep(watch, deposit):
    """The blocks come after each pause, because no transaction is built on an old one."""
    watch.credit(deposit["id"])
    for _ in range(30):
        watch.time.run("journal", ROUND)
        watch.ledger.finalize()
        watch.time.advance(0)
        if watch.deposit(deposit["id"])["state"] == "swept":
            return
    raise AssertionError(f"it isn't swept: {watch.log()}")


def wallets(result):
    return {each["wallet"] for each in result["chains"][0]["balances"]}


def test_a_statement_has_the_backends_deposits_and_the_signers_sweeps_are_clean(any_watch):
    watch, business = any_watch, any_watch.business
    business.reconcile("--state state.json")  # Tron's nodes keep no past balances.
    watch.start(sweep_at=10)
    for dollars in 100, 100:
        sweep(watch, watch.receive(2, dollars))
    pay_in_one_transaction(watch.ledger, watch.address(3), 20)
    withdrawal = {"id": "out", "to": watch.address(1), "amount": f"5 {watch.ledger.token}"}
    assert watch.signer.ask("payments", withdrawal)[0] == 200
    watch.until("both are offered", lambda: len(watch.received()) == 2)
    business.trial.write("month.csv", f"{FIRST_COLUMNS}\n")  # A statement of an earlier release is replaced too.
    result = business.reconcile(f"--state state.json --signer {watch.signer.url} --statement month")
    assert result["result"] == "clean" and wallets(result) == {"hot", "deposit 1", "deposit 2", "deposit 3"}
    sums = collections.Counter()
    for row in business.statement("month"):
        assert [*row] == [*FIRST_COLUMNS.split(","), "deposit_id", "customer_number"] and None not in row.values()
        if row["deposit_id"] or row["customer_number"]:
            sums[row["deposit_id"], int(row["customer_number"])] += Decimal(row["amount"])
    assert sums == {(each["id"], each["number"]): Decimal(each["quantity"]) for each in watch.deposits()}
    assert sorted(sums.values()) == [5, 40, 100, 100]


def test_a_read_token_is_enough_for_numbered_wallets_and_those_of_a_file_and_the_evidence_keeps_them(watch):
    business, ledger = watch.business, watch.ledger
    business.trial.write("old.txt", "acme\n")
    business.run("renclave token create member --role read --file signer.tokens >member.token")
    ledger.deposit(business.deposit_address("acme"), dollars=7)
    watch.start("--deposits-file", "old.txt").receive(3, 50)
    watch.kill()
    watch.start("--deposits-file", "old.txt", "--tokens", "signer.tokens")
    ran = business.run(f"RENCLAVE_SIGNER_TOKEN=$(cat member.token) renclave audit reconcile {business.node} --json "
                       f"--signer {watch.signer.url} --evidence audit")
    own = json.loads(ran.stdout)
    assert wallets(own) == {"hot", "deposit 3", "deposit acme"} and "4 deposit wallets" in own["scope"]["checked"][0]
    assert "numbers end at 3" in " ".join(own["scope"]["not_checked"])
    rows = [row for row in business.statement("audit/statement") if row["deposit_id"]]
    assert [(row["to_name"], row["customer_number"]) for row in rows] == [("deposit acme", ""), ("deposit 3", "3")]
    assert "Can't get the signer's" in found(business.reconcile(f"--signer {watch.signer.url}", 3), "not_checked")[0]
    business.run(f"{VERIFY} audit")
    audit, scope = "audit/logs/* --rules audit/rules/*.json", business.trial.home / "audit/scope.jsonl"
    assert business.reconcile(audit)["chains"][0]["balances"] == own["chains"][0]["balances"]
    hidden = business.deposit_address(2)
    scope.write_text("".join(line for line in scope.read_text().splitlines(keepends=True) if hidden not in line))
    assert "for 1 watched deposit wallet" in found(business.reconcile(audit, 3), "not_checked")[0]


def test_hourly_runs_stay_clean_with_new_customers_an_ordinary_node_and_a_chain_without_deposits(watch, stack):
    solana = Solana(stack)
    solana.finalize()
    hourly = f"--node solana={solana.node.url} --signer {watch.start(sweep_at=10).signer.url} --state state.json"
    watch.business.reconcile(hourly)
    sweep(watch, watch.receive(2, 50))
    watch.node.kept_states = 8
    assert "2 new deposit wallets" in " ".join(watch.business.reconcile(hourly)["scope"]["not_checked"])


class ListedProofs(JSONServer):
    """A signer that serves these proofs, one on each page."""

    def __init__(self, page):
        super().__init__()
        self.page = page

    def answer(self, _method, path, _headers, _body):
        after, proofs = int(path.rpartition("=")[2]), self.page["proofs"]
        more = {"next": after + 1} if after + 1 < len(proofs) else {}
        return 200, json.dumps(self.page | {"proofs": proofs[after:after + 1]} | more).encode()


def test_a_signer_that_leaves_out_or_swaps_an_address_does_not_give_a_clean_result(watch, stack, subtests):
    business = watch.business
    sweep(watch.start(sweep_at=10), watch.receive(3, 50))
    honest = watch.signer.ask("deposit_proofs")[1]
    one, two, three = sorted(honest["proofs"], key=lambda each: each["data"])
    signer = stack.enter_context(ListedProofs(honest).running())
    assert "3 deposit wallets" in business.reconcile(f"--signer {signer.url}")["scope"]["checked"][0]
    for name, change, words in (
            ("restored", {"highest": 1, "proofs": [one]}, 'has the wallet "deposit 3"'),
            ("passed off as a file's", {"highest": 1, "proofs": [one, three]}, 'has the wallet "deposit 3"'),
            ("another seed type", {"seed_type": "hot"}, "Check --deposit-type"),
            ("another network", {"proofs": [each | {"network": "tron"} for each in honest["proofs"]]}, "for 3 watched"),
            ("a gap", {"proofs": [one, three]}, "for 1 watched"),
            ("another wallet's proof", {"proofs": [one, one | {"data": "2"}, three]}, "for 1 watched")):
        with subtests.test(name):
            signer.page = honest | change
            assert words in " ".join(found(business.reconcile(f"--signer {signer.url}", 3), "not_checked"))
    assert "3 deposit wallets" in business.reconcile(f"--signer {signer.url} {PAYOUTS}")["scope"]["checked"][0]


def test_the_watched_wallets_in_evidence_of_version_42_are_still_proven(trial):
    old = ROOT / "Tests/Vectors/files/42/evidence"
    said = trial.run("", f"renclave audit reconcile {old}/logs/* --rules {old}/rules/*.json "
                         f"--quorum {old}/trial.quorum --node {EVM.name}=http://127.0.0.1:1", 3).stdout
    assert "numbers end at 3" in said and said.count("NOT CHECKED") == 1 and "cannot be reached" in said
