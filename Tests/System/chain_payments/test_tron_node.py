# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The mock Tron node has the rules and the faults that the payment tests rely on."""

import http.client
import itertools
import json
import time

import pytest
from tron_account import TronAccount, call_data
from tron_api import BROADCAST, LITE_NODE, OVER_LIMIT
from tron_chain import (
    DAY,
    FULL_BLOCK,
    GENESIS,
    NEW_HOLDER_ENERGY,
    REVERT_ENERGY,
    SLOT,
    TRANSFER_ENERGY,
    TRX,
    USDT,
    Token,
)
from tron_chain import Transaction as Parsed
from tron_node import API_KEY_HEADER, TronNode
from tronpy.keys import to_hex_address

OWNER, ANN, OTHER_TOKEN, SERIALS = TronAccount(), "41" + "a1" * 20, "41" + "70" * 20, itertools.count()


@pytest.fixture
def node():
    with TronNode().running() as node:
        node.fund(OWNER.address, 100 * TRX)
        node.fund_tokens(OWNER.address, 1_000)
        yield node


def post(node, path, headers=None, **request):
    connection = http.client.HTTPConnection(*node.server_address, timeout=10)
    connection.request("POST", f"/{path}", json.dumps(request), headers or {})
    response = connection.getresponse()
    status, body = response.status, response.read()
    connection.close()
    return status, body


def call(node, path, **request):
    status, body = post(node, path, **request)
    assert status == 200
    return json.loads(body)


def signed(node, amount=5, token=None, **fields):
    contract = (OWNER.contract("TriggerSmartContract", contract_address=token,
                               data=call_data("transfer(address,uint256)", ANN, amount))
                if token else OWNER.contract("TransferContract", to_address=ANN, amount=amount))
    reference = bytes.fromhex(node.solid.id)
    raw = OWNER.transaction(contract, sequence=next(SERIALS), **{
        "ref_block_bytes": reference[6:8], "ref_block_hash": reference[8:16], "expiration": node.head.time + 600_000,
        "fee_limit": 20 * TRX if token else 0} | fields)
    return Parsed(bytes.fromhex(OWNER.answer(raw)["signed_transaction"]))


def send(node, transaction):
    return call(node, BROADCAST, transaction=transaction.signed.hex())["code"]


def info(node, transaction, service="wallet"):
    return call(node, f"{service}/gettransactioninfobyid", value=transaction.id)


def pay(node, *arguments, **fields):
    assert send(node, transaction := signed(node, *arguments, **fields)) == "SUCCESS"
    node.mine()
    return info(node, transaction)


def log_call(first, last):
    return {"jsonrpc": "2.0", "id": 1, "method": "eth_getLogs",
            "params": [{"fromBlock": hex(first), "toBlock": hex(last), "address": [f"0x{USDT[2:]}"]}]}


def logs(node, first, last):
    """The block of each log, or the error's code."""
    reply = call(node, "jsonrpc", **log_call(first, last))
    return reply["error"]["code"] if "error" in reply else [int(each["blockNumber"], 16) for each in reply["result"]]


def test_blocks_begin_in_the_past_and_solidity_serves_only_solid_ones(node):
    before = time.time() * 1000
    node.pass_blocks(300)
    assert node.chain.blocks[1].time < before - 19 * 60_000 and node.head.time >= before
    solid = call(node, "walletsolidity/getblock", detail=False)["block_header"]["raw_data"]["number"]
    assert solid == node.head.number - 19
    assert call(node, "walletsolidity/getblock", id_or_num=str(solid + 1)) == {}
    first = call(node, "wallet/getblock", id_or_num="0")
    assert first["blockID"] == GENESIS["tron"] and "number" not in first["block_header"]["raw_data"]


def test_trx_activates_an_account_then_uses_free_bandwidth_then_burns(node):
    assert call(node, "wallet/getaccount", address=ANN) == {}
    size = signed(node).bandwidth
    assert [(each.get("fee"), each["receipt"]) for each in (pay(node) for _ in range(4))] == [
        (1_100_000, {"net_fee": 100_000}), (None, {"net_usage": size}), (None, {"net_usage": size}),
        (size * 1_000, {"net_fee": size * 1_000})]
    assert call(node, "wallet/getaccount", address=ANN)["balance"] == 20
    assert node.balance(OWNER.address) == 100 * TRX - 20 - 1_100_000 - size * 1_000


def test_usdt_returns_false_and_takes_staked_energy_first(node):
    node.fund(OWNER.address, energy=NEW_HOLDER_ENERGY + 1)
    first, second = pay(node, 5, USDT), pay(node, 5, USDT)
    assert first["contractResult"] == ["00" * 32] and first["log"][0]["address"] == USDT[2:] and "fee" not in first
    assert second["receipt"]["energy_fee"] == (TRANSFER_ENERGY - 1) * 100 and node.balance(ANN, USDT) == 10
    assert call(node, "wallet/getaccountresource", address=ANN) == {}


def test_failed_calls_are_mined_and_burn_their_fee(node):
    starved = pay(node, 5, USDT, fee_limit=TRX)
    assert (starved["result"], starved["receipt"]["result"], starved["fee"]) == ("FAILED", "OUT_OF_ENERGY", TRX)
    node.blacklist(OWNER.address)
    receipt = pay(node, 5, USDT)["receipt"]
    assert (receipt["result"], receipt["energy_fee"], node.balance(ANN, USDT)) == ("REVERT", REVERT_ENERGY * 100, 0)
    trial = call(node, "wallet/triggerconstantcontract", owner_address=to_hex_address(OWNER.address),
                 contract_address=USDT, data=call_data("transfer(address,uint256)", ANN, 5).hex())
    assert trial["result"]["result"] and trial["transaction"]["ret"] == [{"ret": "FAILED", "contractRet": "REVERT"}]


def test_a_token_can_succeed_without_moving_anything(node):
    node.add_contract(OTHER_TOKEN, Token(moves=False))
    node.fund_tokens(OWNER.address, 5, OTHER_TOKEN)
    outcome = pay(node, 5, OTHER_TOKEN)
    assert outcome["receipt"]["result"] == "SUCCESS" and "log" not in outcome and not node.balance(ANN, OTHER_TOKEN)


def test_invalid_broadcasts_are_rejected(node):
    assert send(node, signed(node, ref_block_hash=bytes(8))) == "TAPOS_ERROR"
    for expiration in node.head.time + SLOT - 1, node.head.time + DAY + 1:
        assert send(node, signed(node, expiration=expiration)) == "TRANSACTION_EXPIRATION_ERROR"
    assert send(node, signed(node, 99 * TRX)) == "CONTRACT_VALIDATE_ERROR"
    assert node.submit(signed(node).signed[:-65] + signed(node).signatures[0]) == "SIGERROR"
    assert "Error" in call(node, BROADCAST, transaction="ff") and not node.pooled()
    transaction = signed(node)
    assert [send(node, transaction), send(node, transaction)] == ["SUCCESS", "DUP_TRANSACTION_ERROR"]


def test_the_last_block_for_a_transaction_can_be_later_than_its_expiration(node):
    in_time, late = (signed(node, expiration=node.head.time + left) for left in (1, 0))
    assert node.mine(in_time, late, missed_slots=5).time > in_time.raw.expiration
    assert node.mined() == [in_time] and send(node, in_time) == "TRANSACTION_EXPIRATION_ERROR"


def test_a_reorg_removes_only_blocks_that_are_not_solid(node):
    send(node, transaction := signed(node))
    replaced = node.mine()
    assert info(node, transaction) and not info(node, transaction, "walletsolidity")
    node.undo()
    assert not info(node, transaction) and not node.balance(ANN) and node.mine().id != replaced.id
    node.solidify()
    block = call(node, "walletsolidity/getblock", id_or_num=str(replaced.number), detail=True)
    assert [each["txID"] for each in block["transactions"]] == [info(node, transaction, "walletsolidity")["id"]]
    with pytest.raises(AssertionError):
        node.undo(20)


def test_the_response_to_a_broadcast_proves_nothing(node):
    node.reaches_peers, node.id_cache, transaction = False, set(), signed(node)
    assert send(node, transaction) == "NOT_ENOUGH_EFFECTIVE_CONNECTION" and node.pooled()
    node.drop()
    assert send(node, transaction) == "DUP_TRANSACTION_ERROR" and not node.pooled()
    node.reaches_peers = node.drops = True
    assert send(node, signed(node)) == "SUCCESS" and not node.pooled()
    node.drops, node.holds = False, True
    assert send(node, signed(node)) == "SUCCESS" and not node.mine().receipts
    assert node.release() == ["SUCCESS"] and node.mine().receipts


def test_a_node_can_hide_a_mined_transaction(node):
    block = node.mine(transaction := signed(node))
    node.lag = lambda: 1
    assert info(node, transaction) == {}
    node.lag, node.has_history = lambda: 0, False
    assert info(node, transaction) == {}
    node.pruned_below = block.number + 1
    assert post(node, "wallet/gettransactioninfobyid", value=transaction.id) == (200, LITE_NODE)
    assert [bool(call(node, "wallet/getblock", id_or_num=str(number))) for number in (0, block.number)] == [True, False]


def test_a_hosted_node_requires_its_key_and_java_tron_refuses_with_the_status_200(node):
    node.api_key, node.is_over_limit, key = "key", iter([True, True, False]).__next__, {API_KEY_HEADER: "key"}
    assert post(node, "wallet/getblock")[0] == 401
    assert [post(node, path, key) for path in ("wallet/getblock", "jsonrpc")] == [(200, OVER_LIMIT)] * 2
    assert "blockID" in call(node, "wallet/getblock", headers=key)


def test_blocks_can_pass_while_a_slow_client_reads(node):
    node.calls_per_block, start = 3, node.head.number
    assert [call(node, "wallet/getblock")["block_header"]["raw_data"]["number"] - start for _ in range(6)] == [
        0, 0, 1, 1, 1, 2]


def test_a_snapshot_has_recent_blocks_but_no_receipts_or_logs(node):
    block = node.mine(earlier := signed(node, 5, USDT))
    node.restart_from_snapshot(blocks=2)
    later = pay(node, 6, USDT)["blockNumber"]
    assert call(node, "wallet/getblock", id_or_num=str(block.number), detail=True)["transactions"]
    assert (info(node, earlier), call(node, "wallet/gettransactioninfobyblocknum", num=block.number)) == ({}, [])
    assert call(node, "wallet/getblock", id_or_num=str(block.number - 2)) == {}
    assert (logs(node, block.number, later), logs(node, later, later)) == (4444, [later])
    node.has_history = False
    assert logs(node, later, later) == 4444


def test_a_range_of_logs_is_silently_shortened_at_either_end(node):
    first, second, third = (pay(node, 5, USDT)["blockNumber"] for _ in range(3))
    assert logs(node, first, third + 10_000) == [first, second, third] and logs(node, third + 1, third + 2) == []
    node.log_lag, node.receipts_from = lambda: 1, second
    assert logs(node, first, third) == [second]
    node.pruned_below, node.reports_pruned_logs = second, False
    assert logs(node, first, third) == [second]
    node.max_log_blocks = 1
    assert (logs(node, first - 1, second), logs(node, second, first)) == (-32602, -32602)


def test_one_backend_serves_a_whole_batch_and_numbers_the_logs_of_a_block(node):
    block = node.mine(signed(node), signed(node, 5, USDT), signed(node, 5, USDT))
    node.lag, number = iter([1, 0]).__next__, block.number
    batch = [{"jsonrpc": "2.0", "id": 0, "method": "eth_blockNumber"}, log_call(number, number)]
    assert [each["result"] for each in node.honest("jsonrpc", batch)] == [hex(number - 1), []]
    head, found = (each["result"] for each in node.honest("jsonrpc", batch))
    assert head == hex(number) and [(each["transactionIndex"], each["logIndex"]) for each in found] == [
        ("0x1", "0x0"), ("0x2", "0x1")]


def test_a_range_of_blocks_begins_where_the_node_has_blocks_and_ends_at_its_head(node):
    def numbers(start, end):
        return [each["block_header"]["raw_data"]["number"]
                for each in call(node, path, startNum=start, endNum=end)["block"]]

    path, solid = "walletsolidity/getblockbylimitnext", node.solid.number
    assert numbers(solid - 1, solid + 5) == [solid - 1, solid] and call(node, path, startNum=1, endNum=102) == {}
    node.pruned_below = 50
    assert post(node, path, startNum=60, endNum=61) == (200, LITE_NODE)
    node.is_history_open = True
    assert numbers(10, 12) == [50, 51]


def test_only_a_sender_has_an_operation_time_which_is_that_of_the_block_before(node):
    parent = node.chain.blocks[pay(node)["blockNumber"] - 1]
    node.solidify()
    assert [call(node, "walletsolidity/getaccount", address=address).get("latest_opration_time")
            for address in (to_hex_address(OWNER.address), ANN)] == [parent.time, None]


def test_a_full_block_has_a_receipt_for_each_transaction_except_on_a_lite_node(node):
    node.chain.traffic_per_block, path = FULL_BLOCK, "wallet/gettransactioninfobyblocknum"
    own, number = pay(node), node.head.number
    block, receipts = call(node, "wallet/getblock", detail=True), call(node, path, num=number)
    assert [each["txID"] for each in block["transactions"]] == [each["id"] for each in receipts]
    assert len(json.dumps(block)) > 500_000 and receipts[-1] == own and len(node.mined()) == 1
    assert call(node, "wallet/gettransactioninfobyid", value=receipts[0]["id"]) == receipts[0]
    assert (call(node, path, num=0), call(node, "walletsolidity/gettransactioninfobyblocknum", num=number)) == ({}, [])
    node.pruned_below = 2
    assert post(node, path, num=number) == (200, LITE_NODE)


def test_an_account_that_another_key_controls_cannot_sign(node):
    node.change_control(OWNER.address, ANN)
    account = call(node, "wallet/getaccount", address=to_hex_address(OWNER.address))
    assert account["owner_permission"]["keys"][0]["address"] == ANN and send(node, signed(node)) == "SIGERROR"


def test_an_idle_node_is_behind_only_if_the_test_says_so(node):
    def head_time():
        return call(node, "wallet/getblock")["block_header"]["raw_data"]["timestamp"] / 1000

    began = time.time()
    node.head.time -= 600_000
    assert head_time() >= began
    node.fall_behind()
    assert head_time() < time.time() - 3500
    node.catch_up()
    assert head_time() >= began
