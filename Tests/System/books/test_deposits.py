# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules that name own wallets, sweeps, and balances."""

import base64
import json
import re
import subprocess

import pytest
from bookkeeping import PAYOUTS
from calls import entries
from embit import bip32, bip39
from eth_account import Account
from evm import DOLLAR
from geth_node import HTTPFailure
from geth_pool import NO_FUNDS, Refusal
from instances import ROOT, wait_until
from payer import TOKEN, raising
from run_length import run_length
from signer_process import running_signer
from solana_chain import TOWER_FINALITY

DEPOSITS = run_length(short=12, long=1000, variable="RENCLAVE_DEPOSITS")


def states(results):
    return {customer: result["state"] for customer, result in results.items()}


def test_a_rule_pays_an_own_wallet_only_if_the_request_names_it_and_it_has_that_address(business, subtests):
    ledger, deposit = business.ledger, business.members.caller(business.instance, seed_type="deposit", seed_data="1")

    def request(to, **fields):
        transaction = ledger.unsigned(business.deposit_address(1), to, DOLLAR)
        return {"chain": ledger.network, "transaction": transaction} | fields

    hot, other = {"wallet_name": "hot"}, {"seed_type": "deposit", "seed_data": "2"}
    for reason, words, fields in (
            ("not_permitted", "specify it in to_wallet", request(business.hot)),
            ("bad_wallet", "doesn't pay", request(business.ann, to_wallet=hot)),
            ("not_permitted", "isn't on the allowlist", request(business.deposit_address(2), to_wallet=other)),
            ("bad_wallet", "to_wallet.wallet_name", request(business.hot, to_wallet={"wallet_name": "cold"})),
            ("missing_field", "to_wallet", request(business.hot, to_wallet={})),
            ("unknown_field", "passphrase", request(business.hot, to_wallet=other | {"passphrase": "lost"}))):
        with subtests.test(words):
            assert words in deposit.refuses(reason, "/sign", **fields)["error"]
    shown = deposit.call("/sign", dry_run=True, **request(business.hot, to_wallet=hot))["words"]
    assert f'Own wallet: {business.hot} is your wallet "hot"' in shown
    business.trial.write("request.json", deposit.source | request(business.hot, to_wallet=hot))
    business.run("renclave rules check rules.json request.json --caller payouts")
    top_up = ledger.unsigned(business.hot, business.deposit_address(2), 1000, is_token=False)
    business.wallet.call("/sign", chain=ledger.network, transaction=top_up, to_wallet=other)
    logged = entries(business.instance)[-1]["to_wallet"]
    assert logged.items() >= (other | {"address": business.deposit_address(2)}).items()


def test_a_sweep_tops_up_moves_everything_and_begins_again_only_when_it_is_final(business):
    ledger, first = business.ledger, business.deposit_address(1)
    ledger.deposit(business.hot, coins=ledger.float)
    ledger.deposit(first, dollars=250)
    ledger.deposit(business.deposit_address(2), dollars=1)
    results = business.sweep("--data 1 --data 2 --data 3 --min 5")
    assert states(results) == {"1": "swept", "2": "empty", "3": "empty"} and results["1"]["top_up"]["state"] == "mined"
    assert [*map(ledger.dollars, (first, business.hot))] == [0, 250 * DOLLAR]
    ledger.deposit(first, dollars=40)
    ledger.finalize()
    ids = [each["1"]["payment"]["id"].rpartition(":") for each in (results, business.sweep("--data 1"))]
    assert ids[0][0] == ids[1][0] == f"sweep:{ledger.name}:{ledger.token}:{first}" and int(ids[0][2]) < int(ids[1][2])
    assert ledger.dollars(business.hot) == 290 * DOLLAR
    ledger.deposit(first, coins=ledger.float)
    result = business.sweep("--data 1", ledger.coin)["1"]
    assert (result["state"], result["payment"]["note"]) == ("swept", "deposit 1")
    assert ledger.coins(first) < ledger.float * ledger.unit // 100


def test_a_sweep_that_is_killed_after_each_broadcast_pays_each_step_once(business):
    ledger, deposit = business.ledger, business.deposit_address(1)
    if ledger.network == "solana":
        ledger.chain.finality = TOWER_FINALITY  # The last run must find a move that isn't final.
    ledger.deposit(business.hot, coins=ledger.float)
    ledger.deposit(deposit, dollars=250)
    before = ledger.count()

    def offered():
        return {getattr(each, "id", each) for each in ledger.node.offered}

    for step in 1, 2:
        earlier = offered()
        with subprocess.Popen(business.sweep_command("--data 1").split(), cwd=business.trial.home,
                              env=business.trial.environment(business.instance.url)) as process:
            try:
                wait_until("it is broadcast", lambda seen=earlier: offered() - seen)
            finally:
                process.kill()
        ledger.mine()
        assert ledger.count() == before + step
        # This must not change the amount of a step that the journal has.
        ledger.deposit(deposit, dollars=step - 1)
    ledger.node.mine = ledger.node.pass_blocks = lambda *_: None
    assert states(business.sweep("--data 1")) == {"1": "swept_before"}
    assert [*map(ledger.dollars, (deposit, business.hot))] == [DOLLAR, 250 * DOLLAR]


def test_a_sweep_to_the_wrong_wallet_is_named_and_can_be_cancelled(on_evm):
    ledger, deposit = on_evm.ledger, on_evm.deposit_address(1)
    on_evm.run("renclave rules add wallet --name cold --type cold --data 1 --rule 'daily payments'")
    on_evm.change_rules()
    ledger.deposit(deposit, dollars=250)
    assert "no gas was sent" in on_evm.run(on_evm.sweep_command("--data 1").replace("--to hot", "--to cold"), 1).stdout
    ledger.deposit(deposit, coins=1)
    on_evm.run(on_evm.sweep_command("--data 1").replace("--to hot", "--to cold"), 1)
    hint = on_evm.sweep("--data 1", code=1)["1"]["error"].partition("--caller and --state: ")[2]
    on_evm.run(f"{hint.replace('URL', ledger.node.url)} {PAYOUTS} --yes")
    assert states(on_evm.sweep("--data 1")) == {"1": "swept"} and ledger.dollars(on_evm.hot) == 250 * DOLLAR


def test_a_wallet_with_any_seed_data_is_found_in_the_log_and_swept_or_recovered(on_evm):
    ledger, scattered = on_evm.ledger, ["\ufeff" + "".join(map(chr, range(2048))), "", "\xe9", "e\u0301"]
    ledger.deposit(on_evm.hot, coins=1)
    for data in scattered:
        top_up = ledger.unsigned(on_evm.hot, on_evm.deposit_address(data), 1000, is_token=False)
        on_evm.wallet.call("/sign", chain="ethereum", transaction=top_up,
                           to_wallet={"seed_type": "deposit", "seed_data": data})
        ledger.deposit(on_evm.deposit_address(data), dollars=5)
    option = f"--data-base64 {base64.b64encode(scattered[0].encode()).decode()}"
    assert states(on_evm.sweep(f"{option} --min 6")) == {scattered[0]: "empty"}
    listing = re.search(r"(?s)```sh\n(echo address,.*?)renclave", (ROOT / "docs/guides/sweeps.md").read_text())[1]
    on_evm.run(listing.replace("audit.jsonl", str(on_evm.instance.settings["AUDIT_FILE"])))
    assert states(on_evm.sweep("--file scattered.csv")) == dict.fromkeys(scattered, "swept")
    assert ledger.dollars(on_evm.hot) == 20 * DOLLAR
    keys = "--key keys/renclave/trial/alice.secret keys/renclave/trial/carol.secret"
    phrase = on_evm.run(f"renclave recover trial.quorum --type deposit {option} {keys}").stdout.strip()
    key = bip32.HDKey.from_seed(bip39.mnemonic_to_seed(phrase)).derive("m/44'/60'/0'/0/0")
    assert Account.from_key(key.secret).address == on_evm.deposit_address(scattered[0])


def test_a_move_that_the_node_refuses_for_an_unknown_fee_is_topped_up_by_the_next_run(on_evm):
    ledger, pool = on_evm.ledger, on_evm.ledger.node.pool
    ledger.deposit(on_evm.hot, coins=1)
    ledger.deposit(on_evm.deposit_address(1), dollars=250)

    def with_data_fee(transaction):
        if pool.chain.balance(transaction.sender) < transaction.cost + 70 * 10**12:
            raise Refusal(NO_FUNDS)

    pool._require_funds = with_data_fee
    assert "Run the command again" in on_evm.sweep("--data 1", code=1)["1"]["error"]
    result = on_evm.sweep("--data 1")["1"]
    assert result["top_up"]["id"].endswith(":gas2") and ledger.dollars(on_evm.hot) == 250 * DOLLAR


def stuck_move(business):
    """The node refuses it, whatever gas the deposit has."""
    def refuse_move(transaction):
        if transaction.to == TOKEN.lower():
            raise Refusal(NO_FUNDS)

    ledger = business.ledger
    ledger.deposit(business.hot, coins=1)
    ledger.deposit(business.deposit_address(1), dollars=250)
    ledger.node.pool._require_funds = refuse_move
    business.sweep("--data 1", code=1)
    return ledger.node.offered[-1]


def mine_during(method, business):
    """Mines a stuck move at the first such call after its second top-up. Returns the move."""
    def mine_move_first(parameters):
        with node.lock:
            if ledger.coins(deposit) > first_top_up and move not in node.mined():
                node.mine(move)
            return node.honest(method, parameters)

    ledger, node, deposit = business.ledger, business.ledger.node, business.deposit_address(1)
    move, first_top_up = stuck_move(business), ledger.coins(deposit)
    node.faults[method] = mine_move_first
    return move


def fail_once_mined(node, move, method, first_parameter):
    def answer(parameters):
        with node.lock:
            if parameters[0] == first_parameter and move in node.mined():
                raise HTTPFailure(502)
            return node.honest(method, parameters)

    node.faults[method] = answer


@pytest.mark.parametrize("loses_finality", [False, True], ids=["a whole survey", "a survey that fails in part"])
@pytest.mark.parametrize("method", ["eth_call", "eth_estimateGas"], ids=["its balance", "its fee"])
def test_a_stuck_move_that_is_mined_while_the_sweep_reads_the_wallet_is_reported_as_swept(
        on_evm, method, loses_finality):
    move = mine_during(method, on_evm)
    if loses_finality:
        fail_once_mined(on_evm.ledger.node, move, "eth_getBlockByNumber", "finalized")
    assert states(on_evm.sweep("--data 1")) == {"1": "swept"} and on_evm.ledger.dollars(on_evm.hot) == 250 * DOLLAR


def test_a_stuck_move_that_is_mined_but_cannot_be_looked_up_is_reported_with_the_error_of_the_node(on_evm):
    move = mine_during("eth_call", on_evm)
    fail_once_mined(on_evm.ledger.node, move, "eth_getTransactionReceipt", move.hash)
    assert "HTTP 502" in on_evm.sweep("--data 1", code=1)["1"]["error"]
    assert on_evm.ledger.dollars(on_evm.hot) == 250 * DOLLAR


def test_a_stuck_move_that_would_revert_is_reported_so_even_if_the_next_survey_fails(on_evm):
    def revert(_):
        node.faults["eth_getTransactionCount"] = raising(HTTPFailure(502))
        raise Refusal("execution reverted", 3)

    node = on_evm.ledger.node
    stuck_move(on_evm)
    node.faults["eth_estimateGas"] = revert
    assert "the transfer reverts" in on_evm.sweep("--data 1", code=1)["1"]["error"]


@pytest.mark.random
def test_a_file_of_deposits_is_topped_up_by_the_running_signer_of_the_gas_wallet(on_evm, stack):
    ledger = on_evm.ledger
    ledger.deposit(on_evm.hot, coins=5)
    for customer in range(DEPOSITS):
        ledger.deposit(on_evm.deposit_address(customer), dollars=customer + 1)
    on_evm.trial.write("customers.txt", "\ufeff" + "".join(f"{each}\r\n" for each in [*range(DEPOSITS), 0, "", "none"]))
    signer = stack.enter_context(running_signer(on_evm.trial, on_evm.instance.url, "hot", *on_evm.node.split(),
                                                *PAYOUTS.split()))
    before = ledger.count()
    results = on_evm.sweep(f"--file customers.txt --signer {signer.url}")
    assert states(results) == {str(each): "swept" for each in range(DEPOSITS)} | {"none": "empty"}
    assert ledger.dollars(on_evm.hot) == DEPOSITS * (DEPOSITS + 1) // 2 * DOLLAR
    assert ledger.count() == before + 2 * DEPOSITS


def test_a_sweep_compares_its_file_with_the_addresses_in_it_and_fails_if_no_wallet_was_ever_used(on_evm):
    address, sweep = on_evm.deposit_address("0042"), on_evm.sweep_command("--file list.csv")
    on_evm.ledger.deposit(address, dollars=50, coins=1)
    on_evm.trial.write("list.csv", f"customer,deposit_address\n42,{address}\n")
    assert 'Row 2: The seed data "42" has the address' in on_evm.run(sweep, 1).stderr
    assert "No wallet in the file was ever used" in on_evm.run(f"{sweep} --ignore deposit_address", 1).stderr
    assert states(on_evm.sweep("--file list.csv --ignore deposit_address --exact")) == {"42": "empty"}
    on_evm.trial.write("list.csv", f"customer,Adresse\n0042,{address.lower()}\n")
    assert states(on_evm.sweep("--file list.csv")) == {"0042": "swept"}


def test_the_chain_shows_that_a_file_without_addresses_was_used_and_a_range_needs_no_use(business):
    ledger, sweep = business.ledger, business.sweep_command("--file list.txt")
    balance = f"renclave balance {business.node} {PAYOUTS} --deposits"
    ledger.deposit(business.hot, coins=ledger.float)
    ledger.deposit(business.deposit_address("0042"), dollars=50)
    for text, words in ("41\n42\n", "No wallet in the file was ever used"), ("0042\n4.3E+11\n", "by a spreadsheet"):
        business.trial.write("list.txt", text)
        for command in sweep, f"{balance} list.txt":
            assert words in business.run(command, 1).stderr
    assert "in 0 of 2 wallets" in business.run(f"{balance} 41-42").stdout
    assert states(business.sweep("--file 41-42")) == {"41": "empty", "42": "empty"}
    assert states(business.sweep("--file 0041-0042")) == {"0041": "empty", "0042": "swept"}
    # The wallets are empty now, and a new journal knows nothing of their sweep.
    business.trial.write("list.txt", "0041\n0042\n")
    for command in f"{sweep} --state new-journal", f"{balance} list.txt":
        assert "ever used" not in business.run(command).stderr


def test_a_sweep_that_cannot_begin_names_the_cause_and_pays_nothing(on_evm, subtests):
    on_evm.ledger.deposit(on_evm.deposit_address(1), dollars=5)
    on_evm.trial.write("spaced.txt", "1\n2 \n")
    on_evm.trial.write("quoted.txt", '"1"\n"2"\n')
    whole, before = on_evm.sweep_command("--data 1"), on_evm.ledger.count()
    for command, code, words in (
            (whole, 1, "fund"), (whole.replace("--gas-from hot", ""), 1, "--gas-from"),
            (whole.replace("USD", "EUR"), 1, 'no asset "EUR"'),
            (whole.replace("--to hot", "--to cold"), 1, "no wallet"),
            (f"{whole} --file spaced.txt", 1, "with a space"), (f"{whole} --min 1,5", 2, "--min"),
            (f"{whole} --type deposits", 1, "--type deposit"),
            (on_evm.sweep_command("--file quoted.txt"), 1, "quotation marks"),
            (on_evm.sweep_command(f"--data {on_evm.deposit_address(1)}"), 1, "is an address"),
            (on_evm.sweep_command(f"--data {on_evm.ann} --exact"), 0, "Nothing to sweep"),
            (f"{whole} --node tron=http://127.0.0.1:1", 2, "--chain")):
        with subtests.test(words):
            ran = on_evm.run(command, code)
            assert words in ran.stdout + ran.stderr
    assert on_evm.ledger.count() == before and not on_evm.ledger.node.offered


def test_balances_show_each_asset_and_what_is_in_flight_and_a_low_one_has_a_metric(business, stack):
    ledger = business.ledger
    ledger.deposit(business.hot, dollars=1500, coins=ledger.float)
    limits = "--low-balance", f"2000 {ledger.token}", "--low-balance", f"0.5 {ledger.coin}", "--low-balance", "1 EUR"
    signer = stack.enter_context(running_signer(business.trial, business.instance.url, "hot", *business.node.split(),
                                                *PAYOUTS.split(), *limits))
    assert signer.ask("payments", {"id": "rent", "to": "Ann", "amount": f"12.5 {ledger.token}"})[0] == 200
    # Tron's nodes report the state after their pending transactions.
    coins, dollars = ("1986.9715", "1487.5") if ledger.network == "tron" else (str(ledger.float), "1500")
    expected = [("hot", business.hot, ledger.coin, coins, "0"), ("hot", business.hot, ledger.token, dollars, "12.5")]
    for source in business.node, f"--signer {signer.url}":
        balances = json.loads(business.run(f"renclave balance {source} --json").stdout)["balances"]
        fields = "wallet", "address", "asset", "balance", "in_flight"
        assert [tuple(map(each.get, fields)) for each in balances] == expected
    shown = "1,487.50" if ledger.network == "tron" else "1,500"
    assert f"{shown} {ledger.token}" in business.run(f"renclave balance {business.node}").stdout

    def low():
        lines = [line for line in signer.ask("metrics")[1].splitlines()
                 if line.startswith("renclave_signer_balance_low")]
        return {line.split('asset="')[1].split('"')[0] for line in lines if line.endswith(" 1")}

    wait_until("all are measured", lambda: "EUR" in low())
    assert low() == {ledger.token, "EUR"}
    down = business.run(f"renclave balance --node {ledger.name}=http://127.0.0.1:1", 1)
    assert f"unknown {ledger.token}" in down.stdout and "cannot be reached" in down.stderr


def test_a_payment_of_an_unlisted_token_blames_the_token_and_not_the_gas_rule(on_evm):
    token = "0x" + "44" * 20
    transfer = on_evm.ledger.unsigned(on_evm.hot, on_evm.ann, DOLLAR) | {"to": token}
    hot = on_evm.members.caller(on_evm.instance, wallet_name="hot")
    because = hot.refuses("approval_required", "/sign", chain="ethereum", transaction=transfer)["because"]
    assert because["text"] == f"This transfer of the token {token} needs approval, because no earlier rule covers it."


def test_a_token_that_the_rules_define_needs_no_contract_but_only_on_its_own_chain(on_evm):
    def assets():
        return json.loads((on_evm.trial.home / "rules.json").read_text())["assets"]

    before, add = assets(), "renclave rules add deposits --token USD --to hot --daily 5 --name second --type other"
    assert "--contract" in on_evm.run(f"{add} --chain 77 --coin ETH", 1).stderr
    on_evm.run(f"{add} --chain {on_evm.ledger.name}")
    assert assets() == before


def test_exposure_and_changes_understand_own_wallets_and_other_edits_leave_their_rules_alone(on_evm):
    assert "only to your own wallets" in on_evm.run("renclave rules exposure rules.json").stdout

    def rules():
        return [each for each in json.loads((on_evm.trial.home / "rules.json").read_text())["rules"]
                if each["name"].startswith("sweep")]

    before = rules()
    on_evm.run(f"""renclave rules add recipient Ben 0x{'b2' * 20}
        renclave rules add wallet --name cold --type cold --data 1 --rule 'daily payments'""")
    assert rules() == before and len(before) == 3
    assert "PERMITS MORE" in on_evm.run(
        f"renclave rules add deposits {on_evm.ledger.terms} --to cold --daily 5 --name second --type other").stdout
    assert "to_wallets" in on_evm.run("renclave rules remove wallet cold", 1).stderr
