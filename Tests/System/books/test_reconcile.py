# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`renclave audit reconcile` compares the audit log with the chain."""

import collections
import datetime
import json
import struct
import time

from bookkeeping import Business, found, fund
from calls import entries
from eth_abi import encode
from eth_account import Account
from eth_utils import keccak
from evm import DOLLAR, parts, typed
from evm_chain import CHAIN_ID
from fleet_faults import log_of, lose_disk, rotate
from geth_pool import Refusal
from http_double import JSONServer
from instances import wait_until
from ledgers import Solana, Tron
from payer import TOKEN, call_data, raising
from solders.keypair import Keypair
from solders.pubkey import Pubkey

THIEF = b"\6" * 32
NOTE = '=1+1 <script>alert("x")</script>'
DOMAIN = {"name": "Dollar", "chainId": CHAIN_ID, "verifyingContract": TOKEN}


class Chat(JSONServer):
    def __init__(self):
        super().__init__()
        self.texts, self.status = [], 200

    def answer(self, _method, _path, _headers, body):
        self.texts.append(json.loads(body)["text"])
        return self.status, b"ok"


def play_month(business):
    """Return the ID of the transaction that failed."""
    ledger = business.ledger
    fund(business, 100)
    for customer in 1, 2:
        ledger.deposit(business.deposit_address(customer), dollars=100 * customer)
    business.sweep("--data 1 --data 2")
    business.trial.write("list.csv", "id,to,amount,note\n" + "".join(
        f"Jan-2{row},Ann,1.125{row} {ledger.token},rent\n" for row in range(1, 4)))
    business.send("--file list.csv")
    business.sign(7, payment_id="replaced")
    ledger.submit(business.sign(8, payment_id="instead", note=NOTE))
    ledger.mine()
    failed = ledger.submit(business.sign(5000, is_approved=True, payment_id="too much"))
    ledger.mine()
    business.change_rules()
    business.run("renclave freeze --as alice --yes")
    wait_until("the gateway has fetched the entry", lambda: entries(business.instance)[-1]["kind"] == "freeze")
    return failed


def test_the_statement_of_a_month_equals_the_chain_to_the_last_unit(business):
    ledger = business.ledger
    assert business.reconcile("--state state.json")["result"] == "clean"
    # The Tron mock's blocks are ahead of the clock, and the period begins with the last one that was checked.
    start = json.loads((business.trial.home / "state.json").read_text())["chains"][0]["time_ms"]
    wait_until("the period has begun", lambda: time.time() * 1000 > start)
    failed = play_month(business)
    result = business.reconcile("--state state.json --statement month")
    addresses = business.hot, business.deposit_address(1), business.deposit_address(2)
    on_chain = {(address, symbol): amount for address in addresses
                for symbol, amount in ((ledger.coin, ledger.coins(address)), (ledger.token, ledger.dollars(address)))}
    lines = result["chains"][0]["balances"]
    assert {(each["address"], each["asset"]): business.units(each["closing"], each["asset"])
            for each in lines} == on_chain
    assert {each["difference"] for each in lines} == {"0"}
    rows, sums = business.statement("month"), collections.Counter()
    for row in rows:
        if row["amount"] and row["kind"] != "closing_balance":
            sums[row["to"], row["asset"]] += business.units(row["amount"], row["asset"])
            sums[row["from"], row["asset"]] -= business.units(row["amount"], row["asset"])
        if row["fee"]:
            assert business.units(row["fee"], ledger.coin) == ledger.fee(row["transaction_id"])
            sums[row["from"], ledger.coin] -= ledger.fee(row["transaction_id"])
    assert {holding: sums[holding] for holding in on_chain} == on_chain
    by_id = {row["payment_id"]: row for row in rows}
    assert [by_id[name]["outcome"] for name in ("Jan-21", "replaced", "instead", "too much")] == [
        "paid", "replaced" if ledger.network == "ethereum" else "not_mined", "paid", "failed"]
    assert (by_id["too much"]["transaction_id"], by_id["too much"]["approved_by"]) == (failed, "alice, bob")
    assert by_id["instead"]["note"] == f"'{NOTE}" and sum(row["kind"] == "own_transfer" for row in rows) == 4
    page = (business.trial.home / "month.html").read_text()
    assert [words for words in ("<script", "<svg", "loaded version", "was frozen", failed) if words not in page] == [
        "<script"]


def test_a_payment_with_an_exported_key_is_reported_with_its_transaction_until_it_is_acknowledged(business, stack):
    ledger, chat = business.ledger, stack.enter_context(Chat().running())
    hourly = f"--state state.json --notify {chat.url}/hook"
    assert business.reconcile(hourly)["result"] == "clean"
    fund(business)
    assert business.reconcile(hourly)["result"] == "clean" and not chat.texts
    stolen = ledger.pay(business.export(), ledger.address_of(THIEF), 3 * DOLLAR)
    assert stolen in found(business.reconcile(hourly, 1)) and stolen in chat.texts[0]
    chat.status = 500
    assert stolen in found(business.reconcile(f"{hourly} --acknowledge", 1))
    chat.status = 200
    assert stolen in found(business.reconcile(f"{hourly} --acknowledge", 1))
    assert business.reconcile(hourly)["result"] == "clean"


def test_a_theft_of_coins_is_named_beside_a_larger_deposit(business):
    ledger = business.ledger
    fund(business)
    business.reconcile("--state state.json")
    stolen = ledger.pay(business.export(), ledger.address_of(THIEF), ledger.unit // 4, is_token=False)
    fund(business)
    assert found(business.reconcile("--state state.json", 1)) == [stolen]


def test_a_payment_that_is_cut_from_the_end_of_a_run_is_reported(business):
    ledger, instance = business.ledger, business.instance
    fund(business)
    before = log_of(instance).read_bytes()
    hidden = ledger.submit(business.sign(9))
    ledger.mine()
    instance.kill(*instance.processes)
    log_of(instance).write_bytes(before)
    instance.start()
    instance.wait()
    business.trial.unlock(instance)
    business.members.load_file(instance)
    business.run("renclave audit verify")
    assert hidden in found(business.reconcile(code=1))


def test_a_node_that_prunes_is_down_or_is_on_another_chain_gives_not_checked(business):
    ledger = business.ledger
    fund(business)
    ledger.submit(business.sign(9))
    business.reconcile()
    ledger.finalize()
    for node in f"{ledger.name}=http://127.0.0.1:1", f"base={ledger.node.url}":
        said = business.run(f"renclave audit reconcile --node {node}", 3).stdout
        assert "NOT CHECKED" in said and "UNEXPLAINED" not in said
    ledger.node.is_history_open = True  # Otherwise, a pruned Tron node tells no receipts at all.
    ledger.prune()
    assert "no longer has all history" in " ".join(found(business.reconcile("--statement month", 3), "not_checked"))
    assert [row["outcome"] for row in business.statement("month") if row["kind"] == "payment"] == ["not_checked"]
    business.node = f"--node {ledger.name}=http://127.0.0.1:1"
    result = business.reconcile("--state state.json --statement month", 3)
    assert not result["chains"][0]["checked"]
    assert not json.loads((business.trial.home / "state.json").read_text())["chains"]
    rows = business.statement("month")
    assert [(row["kind"], row["outcome"]) for row in rows] == [
        ("payment", "not_checked"), ("closing_balance", "not_checked")]
    assert rows[1]["note"].startswith("Result: not_checked.") and rows[1]["token"] == "" and None not in rows[1]


def test_a_theft_before_an_erased_log_is_reported_until_it_is_acknowledged(on_evm):
    ledger, instance, hourly = on_evm.ledger, on_evm.instance, "--state state.json"
    fund(on_evm)
    on_evm.reconcile(hourly)
    stolen = ledger.pay(on_evm.export(), ledger.address_of(THIEF), DOLLAR)
    for block in ledger.node.chain.blocks:
        block.time -= 60
    lose_disk(instance)
    instance.start()
    instance.wait()
    on_evm.trial.unlock(instance)
    on_evm.members.load_file(instance)
    assert "used 1 nonce that is missing from the audit log" in found(on_evm.reconcile(code=3), "not_checked")[0]
    for more in "", "--acknowledge":
        assert found(on_evm.reconcile(f"{hourly} {more}", 3), "not_checked") == [stolen]
    on_evm.reconcile(hourly)


def test_a_period_after_archived_files_still_watches_their_addresses_and_needs_its_budget_window(on_evm):
    ledger, log = on_evm.ledger, log_of(on_evm.instance)
    fund(on_evm)
    ledger.deposit(on_evm.deposit_address(1), dollars=100)
    on_evm.sweep("--data 1")
    rotate(on_evm.instance, 1)
    archive = f"renclave audit archive {log} --to old --before 2100-01-01"
    assert "nothing to archive" in on_evm.run(archive).stdout
    # Rules without a budget stand in for a day of waiting.
    kept = log.with_suffix(".jsonl.rules").rename(log.with_name("kept"))
    held = json.loads(kept.read_text().splitlines()[-1])
    rules = json.loads(held["document"])
    rules = {key: value for key, value in rules.items() if key != "budgets"} | {"rules": rules["rules"][-1:]}
    log.with_suffix(".jsonl.rules").write_text(json.dumps(held | {"document": json.dumps(rules)}) + "\n")
    assert "moved it" in on_evm.run(archive).stdout
    start = int(time.time()) + 1
    wait_until("the period has begun", lambda: time.time() > start)
    since = f"--since {datetime.datetime.fromtimestamp(start, datetime.UTC):%Y-%m-%dT%H:%M:%SZ}"
    ledger.deposit(on_evm.deposit_address(1), dollars=5)
    assert on_evm.deposit_address(1) in json.dumps(on_evm.reconcile(since)["chains"])
    ledger.submit(on_evm.sign(9))
    ledger.mine()
    finding, = found(on_evm.reconcile(since, 3), "not_checked")
    assert "Add --archive FOLDER" in finding
    on_evm.reconcile("--archive old")


def test_hourly_runs_skip_no_blocks_while_wallets_or_nodes_are_missing(on_evm, stack):
    ledger, instance, hourly = on_evm.ledger, on_evm.instance, "--state state.json"
    fund(on_evm)
    stolen = ledger.pay(on_evm.export(), ledger.address_of(THIEF), DOLLAR)
    instance.kill(*instance.processes)
    instance.start()
    instance.wait()
    on_evm.reconcile(hourly, 3)
    on_evm.trial.unlock(instance)
    on_evm.members.load_file(instance)
    assert found(on_evm.reconcile(f"{hourly} --acknowledge", 1)) == [stolen]
    other = Solana(stack).node.url
    for _ in range(2):
        assert "has no node" in on_evm.run(f"renclave audit reconcile --node solana={other} {hourly}", 3).stdout
    without = f"renclave audit reconcile --node solana={other} {hourly}"
    on_evm.run(f"{without} --acknowledge", 3)
    ledger.submit(on_evm.sign(1, is_approved=True))
    assert "last signature" in on_evm.run(without, 3).stdout
    late = on_evm.reconcile(f"{hourly} --address {ledger.name}={ledger.address_of(ledger.CUSTOMER)}", 3)
    assert "used 2 nonces that are missing from the audit log" in found(late, "not_checked")[0]


def test_hourly_runs_skip_no_blocks_while_the_address_of_a_removed_wallet_is_unknown(on_evm):
    ledger, hourly = on_evm.ledger, "--state state.json"
    fund(on_evm)
    stolen = ledger.pay(on_evm.export(), ledger.address_of(THIEF), DOLLAR)
    on_evm.replace_hot_wallet()
    for _ in range(2):
        assert "removed from the rules after version" in found(on_evm.reconcile(hourly, 3), "not_checked")[0]
    assert found(on_evm.reconcile(f"{hourly} --caller payouts.pem", 1)) == [stolen]


def test_a_stopped_node_a_start_in_the_future_and_silently_pruned_events_are_not_clean(on_evm):
    ledger = on_evm.ledger
    ledger.deposit(on_evm.ann, dollars=1)
    for start in "--since 2099-01-01", f"--from-block {ledger.name}=250000000":
        assert "specified starting point is after" in found(on_evm.reconcile(start, 3), "not_checked")[0]
    ledger.prune()
    assert "no longer has all history" in found(on_evm.reconcile(code=3), "not_checked")[0]
    for block in ledger.node.chain.blocks:
        block.time -= 86400
    assert "whether the node has stopped" in on_evm.run(f"renclave audit reconcile {on_evm.node}", 3).stdout


def test_a_node_without_old_states_still_shows_a_theft(on_evm):
    ledger, node = on_evm.ledger, on_evm.ledger.node
    fund(on_evm)
    on_evm.reconcile("--state state.json")
    stolen = ledger.pay(on_evm.export(), ledger.address_of(THIEF), 1, is_token=False)
    node.pass_blocks(300)
    assert found(on_evm.reconcile("--state state.json", 1)) == [stolen]
    node.pass_blocks(4000)
    assert "used 1 nonce that is missing from the audit log" in found(on_evm.reconcile("--state state.json", 1))[0]


def lamport_in_version_one(ledger, to):
    """The customer's transfer as SIMD-0385 lays it out, with limits for compute units and loaded data."""
    payer = Keypair.from_seed(ledger.CUSTOMER)
    message = (struct.pack("<4BI", 0x81, 1, 0, 1, 0b1100) + bytes(ledger.chain.head.hash) + b"\1\3"
               + bytes(payer.pubkey()) + bytes(Pubkey.from_string(to)) + bytes(32)
               + struct.pack("<IIBBHBBIQ", 10_000, 100_000, 2, 2, 12, 0, 1, 2, 1))
    return ledger.chain.submit(message + bytes(payer.sign_message(message)))


def test_a_strangers_lamports_raise_no_alarm_and_an_unreadable_transaction_hides_no_theft(trial, instance, stack):
    business = Business(trial, instance, ledger := Solana(stack))
    fund(business)
    ledger.pay(ledger.CUSTOMER, str(ledger.chain.token_account(business.hot)), 1, is_token=False)
    gift = lamport_in_version_one(ledger, business.hot)
    ledger.mine()
    business.reconcile("--statement month")
    assert [row["amount"] for row in business.statement("month") if row["transaction_id"] == gift] == ["0.000000001"]
    stolen = ledger.pay(business.export(), ledger.address_of(THIEF), DOLLAR)
    honest = ledger.node.honest
    ledger.node.faults["getTransaction"] = lambda given: honest("getTransaction", given) | (
        {"transaction": ["gg==", "base64"]} if given[0] == gift else {})
    result = business.reconcile(code=1)
    assert found(result) == [stolen] and gift in " ".join(found(result, "not_checked"))
    ledger.node.faults["getTransaction"] = lambda given: None if given[0] == gift else honest("getTransaction", given)
    assert found(business.reconcile(code=1)) == [stolen]


def test_a_payment_on_tron_during_the_check_is_no_theft(trial, instance, stack):
    business, path = Business(trial, instance, ledger := Tron(stack)), "walletsolidity/getaccount"
    fund(business)
    business.run(f"renclave audit reconcile {business.node} --state state.json || true")
    business.reconcile("--state state.json")

    def after_a_payment(request):
        del ledger.node.faults[path]
        ledger.submit(business.sign(2))
        ledger.finalize()
        return ledger.node.honest(path, request)

    ledger.node.faults[path] = after_a_payment
    for _ in range(2):
        assert business.reconcile("--state state.json")["result"] == "clean"


def relay(business, method, fields, signature):
    """The customer sends a signed message to the token. Return the transaction's ID."""
    ledger, types = business.ledger, [*fields.split(","), "uint8", "bytes32", "bytes32"]
    data = keccak(text=f"{method[0]}({','.join(types)})")[:4] + encode(types, [*method[1:], *parts(signature)])
    return customer_calls(ledger, data)


def customer_calls(ledger, data, token=TOKEN):
    name = ledger.submit(ledger.signed(ledger.CUSTOMER, ledger.call(ledger.address_of(ledger.CUSTOMER), token, data)))
    ledger.mine()
    assert ledger.node.chain.receipts[name].succeeded
    return name


def signature_of(secret, data):
    return Account.sign_typed_data(secret, data["domain"], data["types"], data["message"]).signature.hex()


def transfer_from(owner, to, amount):
    return call_data("transferFrom(address,address,uint256)", owner, int(to, 16), amount)


def test_a_permit_by_an_exported_key_is_reported_and_an_authorization_of_the_enclave_pays_only_once(on_evm):
    ledger, hot, spender = on_evm.ledger, on_evm.hot, on_evm.ledger.address_of(on_evm.ledger.CUSTOMER)
    on_evm.change_rules({"name": "x402", "wallets": ["hot"], "chain": "ethereum", "chain_ids": [CHAIN_ID],
                         "allows": ["typed_data"], "primary_type": "TransferWithAuthorization", "contract": "USD",
                         "max_amount": "5 USD"})
    fund(on_evm)
    secret = on_evm.export()

    def authorize(nonce, sign):
        message = {"from": hot, "to": on_evm.ann, "value": DOLLAR, "validAfter": 0, "validBefore": 2**40,
                   "nonce": f"0x{nonce:064x}"}
        data = typed("TransferWithAuthorization", "address from,address to,uint256 value,uint256 validAfter,"
                     "uint256 validBefore,bytes32 nonce", DOMAIN, **message)
        return relay(on_evm, ("transferWithAuthorization", *[*message.values()][:-1], nonce.to_bytes(32)),
                     "address,address,uint256,uint256,uint256,bytes32", sign(data))

    authorize(1, lambda data: on_evm.wallet.call("/sign", chain="ethereum", typed_data=data)["signature"])
    assert on_evm.reconcile("--state state.json")["result"] == "clean"
    again = authorize(2, lambda data: signature_of(secret, data))
    permit = typed("Permit", "address owner,address spender,uint256 value,uint256 nonce,uint256 deadline", DOMAIN,
                   owner=hot, spender=spender, value=50 * DOLLAR, nonce=0, deadline=2**40)
    relay(on_evm, ("permit", hot, spender, 50 * DOLLAR, 2**40), "address,address,uint256,uint256",
          signature_of(secret, permit))
    stolen = customer_calls(ledger, transfer_from(hot, spender, 50 * DOLLAR))
    assert found(on_evm.reconcile("--state state.json", 1)) == [again, stolen] and ledger.node.chain.nonce(hot) == 0


def test_spam_transfers_of_nothing_and_a_limit_on_ranges_raise_no_alarm(on_evm):
    ledger, spam = on_evm.ledger, "0x" + "5a" * 20
    fund(on_evm)
    ledger.add_token(spam)
    customer_calls(ledger, call_data("transfer(address,uint256)", on_evm.hot, 10**9), spam)
    for token in TOKEN, spam:
        customer_calls(ledger, transfer_from(on_evm.hot, ledger.address_of(THIEF), 0), token)
    ledger.node.pass_blocks(100)
    ledger.node.most_log_blocks = 10
    assert [each["asset"] for each in on_evm.reconcile()["chains"][0]["balances"]] == ["ETH", "USD"]
    ledger.node.most_log_blocks = 0
    assert "block range" in found(on_evm.reconcile(code=3), "not_checked")[0]
    ledger.node.faults["eth_getLogs"] = lambda _: []
    assert "more than its transactions account for" in found(on_evm.reconcile(code=3), "not_checked")[0]
    ledger.node.faults["eth_getBalance"] = raising(Refusal("historical state is not available"))
    assert "historical state" in " ".join(found(on_evm.reconcile(code=3), "not_checked"))


def test_the_check_starts_at_a_stated_block_and_says_where_logs_and_finality_end(on_evm):
    ledger = on_evm.ledger
    fund(on_evm)
    ledger.node.pass_blocks()
    secret = on_evm.export()
    early = ledger.pay(secret, on_evm.ann, DOLLAR)
    start = f"--from-block {ledger.name}={ledger.node.chain.head.number + 1}"
    assert found(on_evm.reconcile(code=1)) == [early] and on_evm.reconcile(start)["result"] == "clean"
    ledger.submit(on_evm.sign(2))
    ledger.mine()
    late = ledger.pay(secret, on_evm.ann, DOLLAR)
    ledger.node.chain.head.time = entries(on_evm.instance)[-1]["time_ms"] // 1000 + 1
    first, gap = found(on_evm.reconcile(f"{start} {log_of(on_evm.instance)} --rules rules.json", 3), "not_checked")
    assert first == late and "has no proven ethereum address" in gap
    month = f"{datetime.datetime.now(datetime.UTC):%Y-%m}"
    assert "aren't final yet" in found(on_evm.reconcile(f"--month {month}", 1), "not_checked")[0]
    with ledger.node.chain.edited() as state:
        state.set_code(bytes.fromhex(on_evm.hot[2:]), b"\xef\1\0" + b"\x11" * 20)
    assert any("EIP-7702" in each for each in found(on_evm.reconcile(start, 1)))
