# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A node that is limited, behind or incomplete delays a payment. It never rejects one, or makes it pay twice."""

import base64
import json
import shlex

import pytest
from evm import DOLLAR
from geth_pool import Refusal
from payer import FUNDS, raising
from provider import QUICKNODE, Provider
from signer_process import running_signer
from solana_chain import key, unit_price
from solana_rpc import RPCError
from solders.keypair import Keypair
from solders.transaction import VersionedTransaction


@pytest.fixture
def solana(payer):
    payer.start().solana.fund()
    return payer.solana


def wallet_options(payer):
    return ["--type", "hot", "--data", payer.wallet["seed_data"], "--caller", "payouts.pem", "--state",
            str(payer.state)]


def start_with(payer, stack, node, **settings):
    payer.signer = stack.enter_context(running_signer(
        payer.office.trial, payer.gateway.url, *wallet_options(payer), "--node", node, time=payer.time,
        **settings))


def is_paid(payer, chain, dollars):
    payer.until("a node has it", lambda: chain.node.offered)
    payer.until("it is mined", lambda: chain.mine() or chain.mined())
    assert chain.dollars(chain.ann) == dollars * DOLLAR and len(payer.gateway.signed) == 1


def prices(payer):
    return [unit_price(VersionedTransaction.from_bytes(base64.b64decode(each["signed_transaction"])))
            for each in payer.gateway.signed]


def test_a_list_is_paid_through_a_plan_that_reads_five_accounts_in_a_call(payer, stack):
    solana, recipients = payer.solana, [Keypair.from_seed(bytes([byte]) * 32).pubkey() for byte in range(20, 26)]
    solana.fund()
    provider = stack.enter_context(Provider(solana.node, QUICKNODE._replace(calls=10**6, latency=0)).running())
    start_with(payer, stack, f"solana={provider.url}")
    payer.office.trial.write("list.csv", "id,to,amount\n" + "".join(
        f"INV-{number},{to},1 USDC\n" for number, to in enumerate(recipients)))
    with payer.mining(solana.mine):
        payer.run("send --file list.csv --yes --timeout 60")
    assert [*map(solana.dollars, recipients)] == [DOLLAR] * 6


@pytest.mark.parametrize("loss", ["all slots", "one slot", "one slot after a halt"])
def test_a_recovery_does_not_take_missing_statuses_and_histories_for_an_unpaid_id(payer, stack, loss):
    solana, node = payer.solana, payer.solana.node
    solana.fund()
    start_with(payer, stack, f"solana={node.url}")
    node.holds = True
    paid = payer.order("invoice", "25 USDC")["transaction_id"]
    payer.lose_disk()
    if "halt" in loss:
        solana.mine()
        node.chain.head.time += 3600
    node.release()
    solana.finalize()
    slot = next(node.chain.history(key(solana.address))).block.slot
    node.status_cache_blocks, node.unindexed = 0, range(0 if loss == "all slots" else slot, slot + 1)
    start_with(payer, stack, f"solana={node.url}")
    with payer.mining(solana.mine_quickly):
        payer.reaches("invoice", "mined", "stuck")
    assert payer.order("invoice", "25 USDC")["state"] in ("mined", "stuck")
    node.unindexed = range(0)
    assert payer.is_final("invoice")["transaction_id"] == paid and len(payer.gateway.signed) == 1


def test_a_recovery_continues_its_search_of_blocks_after_a_failed_call(payer, stack):
    def failing_once(parameters):
        if parameters[1] == 32:  # the blocks of one survey
            del node.faults["getBlocksWithLimit"]
            raise RPCError(-32603, "Internal error")
        return node.honest("getBlocksWithLimit", parameters)

    solana, node = payer.solana, payer.solana.node
    solana.fund()
    start_with(payer, stack, f"solana={node.url}")
    node.drops = True
    payer.order("invoice", "25 USDC")
    payer.lose_disk()
    node.drops, node.faults["getBlocksWithLimit"] = False, failing_once
    start_with(payer, stack, f"solana={node.url}")
    with payer.mining(solana.mine_quickly):
        assert payer.order("invoice", "25 USDC")["state"] == "waiting"
        payer.reaches("invoice", "sent", "mined")
    assert not node.faults and len(payer.gateway.signed) == 2


def test_a_wallet_that_is_funded_during_a_burst_pays_at_once(payer):
    payer.start().node.set_balance(payer.address, 10**17)
    for number in range(12):
        assert payer.order(f"small {number}", "0.001 ETH")["state"] == "sent"
    payer.node.set_balance(payer.address, FUNDS)
    assert payer.order("invoice", "0.5 ETH")["state"] == "sent"


@pytest.mark.parametrize("name", ["solana", "tron"])
def test_nothing_is_signed_while_the_node_is_an_hour_behind(payer, name):
    chain = getattr(payer, name)
    chain.fund()
    chain.node.fall_behind()
    waiting = payer.start().order("invoice", f"25 {chain.token}")
    assert not payer.gateway.signed
    assert waiting.get("state") == "waiting" and "behind" in waiting["explanation"], waiting
    chain.node.catch_up()
    is_paid(payer, chain, 25)


def test_nothing_is_paid_through_a_lite_node_until_it_serves_receipts(payer):
    tron = payer.tron
    tron.fund()
    tron.node.pruned_below = 2
    waiting = payer.start().order("invoice", "25 USDT")
    assert not payer.gateway.signed
    assert waiting.get("state") == "waiting" and "openHistoryQueryWhenLiteFN" in waiting["explanation"], waiting
    tron.node.is_history_open = True
    is_paid(payer, tron, 25)


def test_a_pause_during_the_trial_call_does_not_reject_an_accepted_payment(payer):
    tron = payer.start().tron
    tron.fund()
    payer.gateway.refusals["/sign"] = 403, "frozen"
    assert payer.order("invoice", "25 USDT")["goes_on"]
    tron.node.pauses = 1
    payer.gateway.refusals.clear()
    assert payer.reaches("invoice", "sent", "rejected")["state"] == "sent" and not tron.node.pauses
    is_paid(payer, tron, 25)


def test_too_little_sol_for_a_new_account_is_refused_with_the_smallest_amount(payer, solana):
    refusal = payer.order("invoice", "0.00001 SOL")
    assert refusal["reason"] == "out_of_range" and "0.00089088 SOL" in refusal["error"] and not payer.gateway.signed
    payer.order("invoice", "0.00089088 SOL")
    solana.mine()
    assert solana.coins(solana.ann) == 890_880


def test_a_tron_account_that_another_key_controls_is_refused_before_signing(payer):
    tron = payer.tron
    tron.fund()
    tron.node.change_control(tron.address, tron.stranger)
    payer.start()
    for amount in "1 TRX", "1 USDT":
        refusal = payer.order(amount, amount)
        assert not payer.gateway.signed and "key" in refusal["error"]


def test_in_a_busy_hour_the_second_transaction_offers_enough(payer, solana):
    solana.node.chain.lowest_price = 50_000
    payer.order("invoice", "25 USDC")
    solana.expire()
    payer.has_signed(2)
    assert prices(payer)[1] >= 100_000
    payer.until("it is mined", lambda: solana.mine() or solana.mined())
    assert solana.dollars(solana.ann) == 25 * DOLLAR


def test_a_rule_with_a_low_fee_limit_gets_a_cheaper_second_transaction_instead_of_a_rejection(office, payer, stack):
    """Only this rule permits 20 SOL. It leaves 100 lamports for 5,000 compute units."""
    office.load({"name": "thrifty", "callers": ["payouts"], "seed_types": ["hot"], "chain": "solana",
                 "max_value": "20 SOL", "max_fee": "0.0000051 SOL"})
    stack.callback(office.load)
    solana = payer.start().solana
    solana.fund()
    solana.node.drops = True
    assert payer.order("invoice", "20 SOL")["state"] == "sent"
    solana.expire()
    solana.node.drops = False
    payer.has_signed(2)
    first, second = prices(payer)
    assert first <= second <= 20_000
    payer.until("it is mined", lambda: solana.mine() or solana.mined())


@pytest.mark.parametrize("name", ["solana", "tron"])
def test_a_local_network_is_paid_under_its_own_name_and_no_public_one_passes_for_it(payer, name):
    chain = getattr(payer, name)
    chain.fund()
    command = (f"renclave send 1 {chain.coin} --to Ann --id invoice --yes --timeout 60 "
               f"{shlex.join(wallet_options(payer))} --node {name}-local={chain.node.url}")
    assert f"is on {name}" in payer.office.trial.run(payer.gateway.url, command, 1).stderr and not payer.gateway.signed
    payer.solana.node.genesis, payer.tron.node.chain.blocks[0].id = payer.solana.stranger, "00" * 8 + "5a" * 24
    with payer.mining(chain.mine):
        paid = json.loads(payer.office.trial.run(payer.gateway.url, f"{command} --json").stdout)
    assert (paid["chain"], chain.coins(chain.ann)) == (f"{name}-local", chain.unit)


@pytest.mark.parametrize("name", ["evm", "solana", "tron"])
def test_a_key_from_the_url_or_a_header_is_not_shown_although_the_node_echoes_it(payer, stack, name):
    keys = in_path, in_query, in_header = "p4th9f27c1d05be83a64", "qu3ry-71c0-4e9d-b2a8", "h3ader6b1e0c47d92f58"
    echo = f"No project for /v2/{in_path}, {in_query} or {in_header}"
    if name == "evm":
        payer.node.faults["eth_sendRawTransaction"] = raising(Refusal(echo))
        node, amount = payer.node.url, "1 ETH"
    else:
        chain = getattr(payer, name)
        chain.fund()
        chain.node.faults = {"sendTransaction": raising(RPCError(echo)),
                             "wallet/broadcasthex": lambda _: {"result": False, "code": "OTHER_ERROR", "message": echo}}
        node, amount = f"{name}={chain.node.url}", f"1 {chain.coin}"
    start_with(payer, stack, f"{node}/v2/{in_path}?api-key={in_query}",
               RENCLAVE_NODE_HEADER=f"Authorization: Bearer {in_header}")
    payer.node.set_balance(payer.signer.result("eth_accounts")[0], FUNDS)
    shown = json.dumps([payer.order("invoice", amount), payer.payment("invoice"), payer.signer.ask("events")])
    assert "No project for" in shown and [key for key in keys if key in shown + payer.log()] == []
