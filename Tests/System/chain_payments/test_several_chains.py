# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One signer for several chains: which chain a payment is for, mixed lists, and ids in the `sign` call."""

import base64
import concurrent.futures
import contextlib
import json
import shutil
import sqlite3
import threading

import pytest
from evm import DOLLAR, ETHER
from geth_node import METHODS, HTTPFailure
from instances import PATIENCE, ROOT
from jsonschema import Draft202012Validator
from payer import ANN, Payer, raising, reworded
from solders.hash import Hash
from solders.message import Message
from solders.pubkey import Pubkey
from solders.system_program import transfer
from tronpy.keys import to_raw_address


@pytest.fixture
def funded(payer):
    payer.start().mint()
    payer.solana.fund()
    payer.tron.fund()
    return payer


@pytest.mark.both_stores
def test_one_list_pays_on_three_families_and_a_second_run_pays_nothing(funded):
    payer = funded
    payer.office.trial.write("list.csv", "id,to,amount,chain\na,Ann,0.5 ETH,\nb,Ann,25 USDC,\nc,Ann,500 USDT,Tron\n"
                             "d,Ann,3 USD,1337\ne,Ann,1 SOL,Solana mainnet\n")
    shown = payer.run("send --file list.csv --dry-run").stdout
    assert all(words in shown for words in ("25 USDC on Solana", f"{payer.tron.address} on Tron", "5 of 5 to pay"))
    with payer.mining(payer.solana.mine_quickly, payer.tron.mine_quickly, payer.node.mine):
        assert "5 of 5 mined" in payer.run("send --file list.csv --yes").stdout
        assert "Nothing was paid this time" in payer.run("send --file list.csv --yes").stdout
    assert (payer.paid(), payer.dollars(ANN)) == ([ETHER // 2, 0], 3 * DOLLAR)
    assert [each.dollars(each.ann) for each in (payer.solana, payer.tron)] == [25 * DOLLAR, 500 * DOLLAR]
    listed = json.loads(payer.run("payments --json").stdout)["payments"]
    assert [each["chain"] for each in listed] == ["solana", "1337", "tron", "solana", "1337"]


def test_an_asset_that_fits_two_chains_is_a_question(funded):
    question = funded.order("invoice", "3 USD")
    assert (question["reason"], question["field"]) == ("missing_field", "chain")
    assert "chain 1337 and Solana" in question["error"]
    assert "--chain 1337" in funded.run("send 3 USD --to Ann --id invoice --yes", 1).stderr
    assert not funded.gateway.signed
    assert funded.order("by address", "3 USD", ANN)["chain"] == "1337"
    assert funded.order("by sender", "3 USD", **{"from": funded.address})["chain"] == "1337"


def test_a_payment_that_fits_no_chain_is_refused_with_the_cause(funded, subtests):
    tron, solana = funded.tron.stranger, funded.solana.stranger
    for to, amount, fields, words in [
            (tron, "1 USDC", {}, "one asset on Tron"), (solana, "1 USDT", {}, "one asset on Solana"),
            (tron, "1 USDC", {"chain": "solana"}, "is on Tron, but the payment is for Solana"),
            (ANN, "1 USDT", {"chain": "tron"}, "is on an EVM chain"),
            (tron[:-1] + "1", "1 USDT", {}, "not a valid Tron address"),
            ("Ann", "1 USDC", {"chain": "base"}, "no node for it"),
            ("Ann", "1 SOL", {"chain": "sol"}, "not a known chain"),
            ("Nobody", "1 USDT", {}, "neither an address nor a name"), ("Miner", "1 BTC", {}, "it can only sign"),
            ("bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4", "1 BTC", {}, "it can only sign"),
            ("Ann", "1 BTC", {"chain": "bitcoin"}, "it can only sign"), ("Ann", f"{2**64} SOL", {}, "is more than")]:
        with subtests.test(words):
            assert words in funded.order("invoice", amount, to, **fields)["error"]
    assert not funded.gateway.signed


def test_a_signer_without_a_node_for_the_recipients_chain_says_so(payer):
    ran = payer.office.trial.run(payer.gateway.url, f"renclave send 1 USDT --to {payer.tron.ann} --id invoice --yes "
                                 f"--type hot --data 1 --caller payouts.pem --node solana={payer.solana.node.url}", 1)
    assert "is on Tron, but the signer has no node" in ran.stderr and "--node tron=URL" in ran.stderr


def test_a_node_that_is_down_holds_up_no_other_chain_once_a_new_journal_has_seen_its_nonces(payer):
    down = payer.node.faults = dict.fromkeys(METHODS, raising(HTTPFailure(502)))
    payer.solana.node.http_status = 502
    payer.start().tron.fund()
    assert "nonces" in payer.order("invoice", "1 USDT", payer.tron.stranger)["error"]
    payer.node.faults = {}
    payer.until("the journal has been compared", lambda: payer.metric("can_catch_up") == 1)
    payer.node.faults = down
    payer.restart()
    assert payer.order("invoice", "1 USDT", payer.tron.stranger)["state"] == "sent"


@pytest.mark.parametrize(("nodes", "words"), [
    ("bitcoin=URL", "can sign but not send"), ("base=URL --node URL", "a URL without a chain"),
    ("tron=URL --node tron-nile=URL", "only one"),
    ("base=URL", "is on chain 1337"), ("URL --node tron=URL --node-header-file key", "CHAIN=FILE"),
    ("tron=URL --node-header-file solana=key", "needs its own")])
def test_nodes_whose_chains_are_unclear_stop_the_start(payer, nodes, words):
    ran = payer.office.trial.run(
        payer.gateway.url, "renclave signer --type hot --data 1 --caller payouts.pem --listen 127.0.0.1:0 --state none "
        f"--node {nodes.replace('URL', payer.node.url)}", 1 if "1337" in words else 2)
    assert words in ran.stderr


def test_a_header_file_goes_only_to_the_node_of_the_chain_that_it_names(payer):
    payer.office.trial.write("solana.headers", "X-Key: secret\n")
    payer.start("--node-header-file", "solana=solana.headers").solana.fund()
    payer.order("invoice", "1 SOL")
    assert payer.solana.node.last_headers["X-Key"] == "secret" and "X-Key" not in payer.node.last_headers


@pytest.mark.parametrize("has_snapshot", [False, True])
def test_a_chain_that_a_restored_signer_had_no_node_for_is_recovered_when_it_returns(funded, folder, has_snapshot):
    funded.order("earlier", "1 SOL")
    funded.stop()
    shutil.copytree(funded.state, folder / "snapshot")
    funded.start().order("invoice", "1 SOL")
    funded.solana.mine()
    funded.lose_disk()
    if has_snapshot:
        shutil.copytree(folder / "snapshot", funded.state)
    funded.signer = Payer.another_signer(funded)
    funded.pay("on another chain")
    funded.stop()
    funded.start().order("invoice", "1 SOL")
    assert funded.reaches("invoice", "mined") and len(funded.solana.mined()) == 2


def signing(payer, blockhash):
    sender, ann = map(Pubkey.from_string, (payer.solana.address, payer.solana.ann))
    message = Message.new_with_blockhash([transfer({"from_pubkey": sender, "to_pubkey": ann, "lamports": 10**6})],
                                         sender, Hash(bytes([blockhash]) * 32))
    return {"chain": "solana", "transaction": base64.b64encode(bytes(message)).decode(), "payment_id": "invoice"}


def ether(nonce, gas_price):
    return {"chain": "ethereum", "payment_id": "ether", "transaction": {
        "chainId": 1337, "nonce": nonce, "to": ANN, "value": 1, "gas": 21_000, "gasPrice": gas_price}}


@pytest.mark.both_stores
def test_sign_refuses_a_second_transaction_for_an_id_unless_it_names_the_expired_one(funded):
    def outcome(body):
        return funded.signer.ask("sign", body)[1].get("reason", "signed")

    assert [*map(outcome, [signing(funded, 1), signing(funded, 1), ether(0, 1), ether(0, 2)])] == ["signed"] * 4
    funded.restart()
    assert outcome(signing(funded, 2)) == outcome(ether(1, 2)) == "id_conflict"
    assert funded.order("invoice", "1 SOL")["reason"] == "id_conflict"
    expired = {"replaces_expired": signing(funded, 1)["transaction"]}
    assert [outcome(signing(funded, each) | expired) for each in (2, 2, 3)] == ["signed", "signed", "id_conflict"]
    funded.order("paid", "1 SOL")
    assert outcome(signing(funded, 3) | expired | {"payment_id": "paid"}) == "id_conflict"


def test_sign_refuses_an_id_of_another_journal_and_reads_the_log_only_after_its_signatures(funded, folder):
    def requests(path, body):
        """The response, and how many requests for a signature it has taken."""
        funded.gateway.bodies.clear()
        return first.ask(path, body)[1], [each for each, _ in funded.gateway.bodies].count("/sign")

    first, own = funded.signer, signing(funded, 1)
    funded.order("earlier", "1 SOL")
    for name in "one", "two":
        response, count = requests("sign", own | {"payment_id": name})
        assert "signature" in response and "position" not in response and count == 1
    funded.state = folder / "second"
    funded.start().order("invoice", "2 SOL")
    assert requests("sign", own | funded.wallet)[0]["reason"] == "id_conflict"
    funded.order("later", "3 SOL")
    results = requests("sign/batch", {"requests": [own | {"payment_id": name} for name in ("later", "three")]})[0]
    assert [each.get("reason") for each in results["results"]] == ["id_conflict", None]


def test_a_payment_is_signed_during_an_unbroken_stream_of_sign_calls_for_its_address(funded):
    def stream():
        while not is_over.is_set():
            assert "signature" in funded.signer.ask("sign", signing(funded, 1))[1]
            has_begun.set()

    has_begun, is_over = threading.Event(), threading.Event()
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        streams = [pool.submit(stream) for _ in range(3)]
        try:
            assert has_begun.wait(PATIENCE) and funded.order("rent", "1 SOL")["state"] == "sent"
        finally:
            is_over.set()
    assert not any(each.exception() for each in streams)


def test_a_signature_of_sign_is_no_sign_of_a_loss_and_a_recovery_frees_no_such_id(funded):
    funded.order("earlier", "1 SOL")
    funded.signer.ask("sign", signing(funded, 1))
    assert funded.order("later", "1 SOL")["state"] == "sent"
    funded.restart()
    funded.run("payments recover")
    assert not funded.restorations() and funded.payment("invoice")["reason"] == "unknown_payment"
    assert funded.order("invoice", "0.001 SOL")["reason"] == "id_conflict"


def test_of_two_transactions_with_one_id_in_a_batch_or_at_the_same_moment_only_one_is_signed(payer):
    results = payer.start().signer.ask("sign/batch", {"requests": [signing(payer, 1), signing(payer, 2)]})[1]["results"]
    assert [(each["status"], "signed_transaction" in each) for each in results] == [(200, True), (409, False)]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        statuses = pool.map(lambda nonce: payer.signer.ask("sign", ether(nonce, 1))[0], range(4))
    assert sorted(statuses) == [200, 409, 409, 409]


def test_the_responses_have_only_the_fields_of_the_signers_own_description(funded):
    document, row = funded.signer.ask("openapi.json")[1], {"id": "a", "to": "Ann", "amount": "1 USDT"}
    for schema in document["components"]["schemas"].values():
        schema["additionalProperties"] = False
    rows = [row, row | {"id": "b", "amount": "5000 USDC"}, row | {"id": "c", "to": "Nobody"}]
    for path, body in [*(("payments", each) for each in (*rows, None)), ("payments/check", {"payments": rows}),
                       ("events", None), ("budgets", None), ("payments/confirm", {}), ("payments/recover", {})]:
        status, response = funded.signer.ask(path, body)
        described = document["paths"][f"/{path}"]["get" if body is None else "post"]["responses"]
        schema = described.get(str(status), described["default"])["content"]["application/json"]["schema"]
        Draft202012Validator(document | schema).validate(response)


def test_a_journal_of_version_19_opens_whole(payer):
    source = ROOT / "Tests/Vectors/files/19/signer"
    payer.state.mkdir()
    shutil.copy(source / "payments.sqlite", payer.journal)
    payer.start()
    for name in "payments", "events":
        stored = json.loads((source / f"{name}.json").read_text())
        assert payer.signer.ask(name)[1] == stored | {name: [*map(reworded, stored[name])]}
    assert payer.order("signed", "1 SOL")["reason"] == "id_conflict"
    payer.stop()
    # A signer reads the transactions only of its own addresses.
    with contextlib.closing(sqlite3.connect(payer.journal)) as journal, journal:
        for row in ((bytes(Pubkey.from_string(payer.solana.address)), "solana"),
                    (to_raw_address(payer.tron.address)[1:], "tron")):
            journal.execute("DELETE FROM accounts WHERE address = ? AND chain_id = ?", row)
            journal.execute("UPDATE accounts SET address = ? WHERE chain_id = ?", row)
    payer.start()
    for chain in payer.solana, payer.tron:
        assert payer.order(f"{chain.name} final", f"1 {chain.coin}")["state"] == "mined"
        assert payer.cancel(f"{chain.name} sent")["cancelling"]
