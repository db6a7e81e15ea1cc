# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The Solana node of these tests has the rules and the faults that they rely on."""

import base64
import json
import struct
import time

import pytest
import requests
from solana_chain import TOKEN_2022, TOWER_FINALITY, USDC
from solana_cluster import ACCOUNTS, ANN, SOL, TOKEN, readable, writable
from solana_node import MAINNET, SEND, SolanaNode
from solana_rpc import (
    BEHIND,
    CLEANED_UP,
    NO_HISTORY,
    NOT_AVAILABLE,
    NOT_IN_ARCHIVE,
    NOT_INDEXED,
    SKIPPED,
    UNKNOWN_CURSOR,
    RPCError,
)
from solders.compute_budget import set_compute_unit_price
from solders.hash import Hash
from solders.instruction import Instruction
from solders.keypair import Keypair
from solders.message import Message
from solders.pubkey import Pubkey
from solders.rpc import responses
from solders.signature import Signature
from solders.transaction import VersionedTransaction

OWNER, REFERENCE, FEE = Keypair.from_seed(b"\1" * 32), Pubkey(b"\7" * 32), 5000
PAYER, BASE64, CONFIRMED = OWNER.pubkey(), {"encoding": "base64"}, {"commitment": "confirmed"}
HEADER = {"transactionDetails": "none", "rewards": False}


@pytest.fixture
def node():
    with SolanaNode() as node:
        node.chain.fund(PAYER, 10 * SOL)
        yield node


def call(node, method, *parameters):
    """Solders must be able to parse the response, with the types of Agave's client."""
    result = node.honest(method, list(parameters))
    parser = getattr(responses, f"{method[0].upper()}{method[1:]}Resp", None)
    assert not parser or isinstance(parser.from_json(json.dumps({"jsonrpc": "2.0", "id": 1, "result": result})), parser)
    return result


def error_code(node, method, *parameters):
    with pytest.raises(RPCError) as caught:
        call(node, method, *parameters)
    return caught.value.code


def pay(lamports=SOL):
    return Instruction(Pubkey.default(), struct.pack("<IQ", 2, lamports),
                       [writable(PAYER, True), writable(ANN), readable(REFERENCE)])


def signed(node, *instructions):
    latest = Hash.from_string(call(node, "getLatestBlockhash")["value"]["blockhash"])
    return VersionedTransaction(Message.new_with_blockhash(instructions, PAYER, latest), [OWNER])


def text(transaction):
    return base64.b64encode(bytes(transaction)).decode()


def send(node, transaction):
    return call(node, SEND, text(transaction), BASE64 | {"skipPreflight": True})


def status(node, signature):
    return call(node, "getSignatureStatuses", [signature], {"searchTransactionHistory": True})["value"][0]


def history(node, **config):
    return [each["signature"] for each in call(node, "getSignaturesForAddress", str(REFERENCE), config)]


@pytest.mark.parametrize(("late", "paid"), [(0, SOL), (1, SOL), (2, 0)])
def test_a_blockhash_works_until_one_block_after_its_last_valid_height(node, late, paid):
    last, node.holds = call(node, "getLatestBlockhash")["value"]["lastValidBlockHeight"], True
    send(node, signed(node, pay()))
    node.pass_blocks(last + late - 1 - node.chain.head.height)
    node.release()
    node.pass_blocks()
    assert (node.chain.head.height, node.chain.balance(ANN)) == (last + late, paid)


def test_a_block_is_final_at_once_and_a_blockhash_lasts_half_a_minute_of_slots(node):
    signature, first = send(node, signed(node, pay())), node.chain.head
    node.pass_blocks()
    assert (status(node, signature)["confirmationStatus"], history(node)) == ("finalized", [signature])
    assert call(node, "getEpochInfo") == call(node, "getEpochInfo", CONFIRMED)
    node.pass_blocks(200)
    listed = [call(node, "getBlock", slot, {"transactionDetails": "signatures"})
              for slot in call(node, "getBlocksWithLimit", first.slot + 1, 201)]
    assert [each["signatures"] for each in listed] == [[signature]] + [[]] * 200
    slots = listed[-1]["parentSlot"] - listed[1]["parentSlot"]
    assert abs(listed[-2]["blockTime"] - listed[0]["blockTime"] - slots * 30 / 150) <= 1


def test_under_towerbft_a_duplicate_is_executed_once_and_finalized_later(node):
    node.chain.finality = TOWER_FINALITY
    transaction = signed(node, pay())
    for _ in range(32):
        signature = send(node, transaction)
        node.pass_blocks()
    assert (status(node, signature)["confirmationStatus"], history(node)) == ("confirmed", [])
    assert call(node, "getMultipleAccounts", [str(ANN)])["value"] == [None]
    assert call(node, "getMultipleAccounts", [str(ANN)], CONFIRMED)["value"][0]["lamports"] == SOL
    node.pass_blocks()
    assert (status(node, signature)["confirmationStatus"], history(node)) == ("finalized", [signature])


def test_a_simulation_needs_no_signature_but_a_block_does(node):
    node.chain.finality = TOWER_FINALITY
    send(node, signed(node, pay(6 * SOL)))
    node.pass_blocks()
    unsigned = VersionedTransaction.populate(signed(node, pay(5 * SOL)).message, [Signature.default()])
    config = BASE64 | {"replaceRecentBlockhash": True}
    assert call(node, "simulateTransaction", text(unsigned), config | CONFIRMED)["value"]["err"]
    assert call(node, "simulateTransaction", text(unsigned), config)["value"]["err"] is None
    send(node, unsigned)
    node.pass_blocks()
    assert (len(node.chain.mined()), node.chain.balance(ANN), node.chain.balance(PAYER)) == (1, 6 * SOL, 4 * SOL - FEE)


def test_a_failed_transaction_is_mined_and_pays_its_fee(node):
    signature = send(node, signed(node, pay(11 * SOL)))
    node.finalize()
    assert status(node, signature)["err"] == {"InstructionError": [0, {"Custom": 1}]}
    assert node.chain.balance(PAYER) == 10 * SOL - FEE


@pytest.mark.parametrize(("program", "fee", "received"), [(TOKEN, 0, 100), (TOKEN_2022, 0, 100), (TOKEN_2022, 500, 95)])
def test_tokens_move_unless_the_account_is_frozen(node, program, fee, received):
    node.chain.create_mint(USDC, 6, program, fee)
    source, target = node.chain.give_tokens(PAYER, 1000), node.chain.token_account(ANN)
    create = Instruction(ACCOUNTS, b"\1", [writable(PAYER, True), writable(target),
                                           *map(readable, (ANN, USDC, Pubkey.default(), program))])
    transfer = Instruction(program, struct.pack("<BQB", 12, 100, 6), [
        writable(source), readable(USDC), writable(target), readable(PAYER, True), readable(REFERENCE)])
    first = send(node, signed(node, create, transfer))
    node.finalize()
    message = call(node, "getTransaction", first)["transaction"]["message"]
    assert (message["accountKeys"][0], message["header"]["numRequiredSignatures"]) == (str(PAYER), 1)
    balances = call(node, "getTransaction", first, BASE64)["meta"]["postTokenBalances"]
    assert {each["owner"]: int(each["uiTokenAmount"]["amount"]) for each in balances} == {
        str(PAYER): 900, str(ANN): received}
    node.chain.freeze(ANN)
    second = send(node, signed(node, create, transfer))
    node.finalize()
    assert status(node, second)["err"] == {"InstructionError": [1, {"Custom": 17}]}
    assert (node.chain.token_balance(ANN), history(node)) == (received, [second, first])
    assert (history(node, limit=1), history(node, before=second)) == ([second], [first])


@pytest.mark.parametrize(("fault", "code"), [("pruned_below", CLEANED_UP), ("gap", SKIPPED), ("hole", NOT_IN_ARCHIVE)])
def test_missing_history_is_silent_but_shows_in_the_block_heights(node, fault, code):
    def last_height():
        slots = call(node, "getBlocksWithLimit", latest["context"]["slot"], 153)
        assert len(slots) == 153 < slots[-1] - slots[0]
        return call(node, "getBlock", slots[-1], HEADER)["blockHeight"]

    latest, signature = call(node, "getLatestBlockhash"), send(node, signed(node, pay()))
    node.pass_blocks(400)
    slot = status(node, signature)["slot"]
    assert last_height() == latest["value"]["lastValidBlockHeight"] + 2
    setattr(node, fault, slot + 1 if fault == "pruned_below" else range(slot, slot + 1))
    assert (history(node), status(node, signature), call(node, "getTransaction", signature, BASE64)) == ([], None, None)
    assert error_code(node, "getSignaturesForAddress", str(REFERENCE), {"before": signature}) == UNKNOWN_CURSOR
    assert last_height() > latest["value"]["lastValidBlockHeight"] + 2
    assert error_code(node, "getBlock", slot, HEADER) == error_code(node, "getBlockTime", slot) == code
    node.has_archive, node.pruned_below, node.gap = True, slot + 1, range(slot, slot + 1)
    assert error_code(node, "getBlock", slot, HEADER) == NOT_IN_ARCHIVE


def test_a_fresh_ledger_has_the_accounts_but_nothing_before_its_first_block(node):
    signature = send(node, signed(node, pay()))
    node.pass_blocks(2)
    slot = status(node, signature)["slot"]
    node.restart_with_fresh_ledger()
    assert (status(node, signature), history(node)) == (None, []) and call(node, "getFirstAvailableBlock") > slot
    assert call(node, "getMultipleAccounts", [str(ANN)])["value"][0]["lamports"] == SOL
    node.is_superbank = True
    assert error_code(node, "getBlock", slot, HEADER) == NOT_IN_ARCHIVE


def test_superbank_lists_the_blocks_in_a_window_of_slots(node):
    first = node.chain.head.slot + 1
    node.chain.pass_time(10)
    assert call(node, "getBlocksWithLimit", first, 1) == [first + 49]
    node.is_superbank = True
    assert [call(node, "getBlocksWithLimit", first, limit) for limit in (49, 50)] == [[], [first + 49]]


@pytest.mark.parametrize(("fault", "code"), [({"lag": lambda: 1}, NOT_AVAILABLE), ({"index_lag": 1}, NOT_INDEXED)])
def test_a_backend_that_lags_leaves_out_transactions_silently_unless_the_call_names_a_slot(node, fault, code):
    signature = send(node, signed(node, pay()))
    node.finalize()
    slot = call(node, "getEpochInfo")["absoluteSlot"]
    reaching = BASE64 | {"minContextSlot": slot, "commitment": "finalized", "searchTransactionHistory": True}
    vars(node).update(fault)
    assert (history(node), call(node, "getTransaction", signature, BASE64)) == ([], None)
    for method, subject in ("getSignaturesForAddress", str(REFERENCE)), ("getTransaction", signature), (
            "getSignatureStatuses", [signature]):
        assert error_code(node, method, subject, reaching) == BEHIND
    assert error_code(node, "getBlock", slot, HEADER) == error_code(node, "getBlockTime", slot) == code
    node.lag, node.is_superbank = lambda: 1, True
    assert error_code(node, "getBlockTime", slot) == NOT_IN_ARCHIVE
    assert error_code(node, "getBlocksWithLimit", slot, 1, {"minContextSlot": slot}) == BEHIND


def test_each_call_through_a_balancer_can_reach_another_backend(node):
    node.lag_sometimes()
    heights = {call(node, "getEpochInfo")["blockHeight"] for _ in range(20)}
    assert heights == {node.chain.head.height - 2, node.chain.head.height}


def test_errors_arrive_over_http(node):
    def post(method, *parameters):
        return session.post(node.url, json={"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})

    with node.running(), requests.Session() as session:
        session.trust_env, node.has_history = False, False
        assert post("getGenesisHash").json()["result"] == MAINNET
        assert post("getSignaturesForAddress", str(REFERENCE)).json()["error"]["code"] == NO_HISTORY
        assert post(SEND, "AAAA", BASE64).json()["error"]["code"] == -32602
        node.http_status = 429
        assert (post("getGenesisHash").status_code, node.count("getGenesisHash")) == (429, 2)


def test_a_node_that_has_lost_its_index_still_has_the_transaction_and_its_block(node):
    own = send(node, signed(node, pay()))
    node.pass_blocks(400)
    slot = status(node, own)["slot"]
    node.unindexed = range(slot + 1)
    assert (status(node, own), history(node), call(node, "getTransaction", own, BASE64)["slot"]) == (None, [], slot)
    assert call(node, "getBlock", slot, {"transactionDetails": "signatures"})["signatures"] == [own]


def test_a_busy_leader_drops_what_offers_too_little(node):
    node.chain.lowest_price = 50_000
    _, enough = (send(node, signed(node, set_compute_unit_price(price), pay())) for price in (49_999, 50_000))
    node.pass_blocks()
    assert [each.signature for each in node.chain.mined()] == [enough]


def test_an_idle_node_is_behind_only_if_the_test_says_so(node):
    def finalized_time():
        return call(node, "getBlockTime", call(node, "getLatestBlockhash")["context"]["slot"])

    began, head = int(time.time()), node.chain.head
    node.chain.redate(-600)
    assert finalized_time() >= began and node.chain.head is head
    node.fall_behind()
    send(node, signed(node, pay()))
    node.pass_blocks()
    assert finalized_time() <= time.time() - 3600 and not node.chain.mined()
    node.catch_up()
    assert finalized_time() >= began
