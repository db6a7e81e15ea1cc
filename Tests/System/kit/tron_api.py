# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The HTTP calls of a Tron node.

Responses follow the servlets of java-tron 4.8.3, in framework/src/main/java/org/tron/core/services/http/servlets. The
mock has not been compared with a running node.
"""

import hashlib
import json
from collections.abc import Callable
from typing import Any

from tron_chain import TRANSFER, Block, Receipt, Rejection, State, Transaction
from tronpy.proto import tron_pb2

BROADCAST = "wallet/broadcasthex"
LITE_NODE = b"this API is closed because this node is a lite fullnode"
OVER_LIMIT = b'{"Error":"lack of computing resources"}\n'
MESSAGES = {"REVERT": "REVERT opcode executed", "OUT_OF_ENERGY": "Not enough energy for 'SSTORE' operation executing"}
OUT_OF_TIME = "class org.tron.core.vm.program.Program$OutOfTimeException : CPU timeout for 'SLOAD' operation executing"


def sparse(**fields: Any) -> dict:
    """Protobuf's JSON leaves out zeros, empty texts and empty lists."""
    return {name: value for name, value in fields.items() if value or value == {}}


def message_json(message: Any) -> dict:
    """The scalar fields of a protobuf message."""
    return {field.name: value.hex() if isinstance(value, bytes) else value
            for field, value in message.ListFields() if not field.message_type}


def transaction_json(transaction: Transaction, outcome: dict) -> dict:
    parameter = {"value": message_json(transaction.call), "type_url": transaction.raw.contract[0].parameter.type_url}
    return sparse(ret=[outcome], signature=[each.hex() for each in transaction.signatures], txID=transaction.id,
                  raw_data={"contract": [{"parameter": parameter, "type": transaction.kind}]}
                  | message_json(transaction.raw), raw_data_hex=transaction.raw.SerializeToString().hex())


def receipt_json(block: Block, receipt: Receipt) -> dict:
    run, message = receipt.run, MESSAGES.get(receipt.result, "").encode().hex()
    return sparse(id=receipt.transaction.id, fee=receipt.fee, blockNumber=block.number, blockTimeStamp=block.time,
                  contractResult=[run.output if run else ""], contract_address=receipt.transaction.token,
                  receipt=sparse(**receipt.resources), log=run and list(run.logs), result=message and "FAILED",
                  resMessage=message)


class View:
    """The chain as one call to a TronNode sees it. As in java-tron, the state under wallet/ includes the pool."""

    def __init__(self, node: Any, path: str) -> None:
        self.node, self.chain = node, node.chain
        lag, is_solid = 0 if path == BROADCAST else node.lag(), path.startswith("walletsolidity/")
        self.head = self.chain.blocks[max(0, (node.solid if is_solid else node.head).number - lag)]
        self.state = self.head.state if lag or is_solid else self.chain.pending

    def block(self, request: dict) -> dict:
        name = request.get("id_or_num") or str(self.head.number)
        if not isinstance(name, str):
            raise TypeError("Expected string.")
        if len(name) != 64 and name.removeprefix("-").isdigit():
            if (number := int(name)) < 0:
                return {"Error": "num must be non-positive number."}
        elif len(name) != 64 or (number := int(name[:16], 16)) > self.head.number:
            return {"Error": "id must be legal block hash."}
        elif self.chain.blocks[number].id != name.lower():
            return {}
        if number > self.head.number or 0 < number < self.node.pruned_below:
            return {}
        return self.block_json(number, request.get("detail", False))

    def block_range(self, request: dict) -> dict | bytes:
        """It counts from the first block that the node has, so a pruned start silently moves the whole range."""
        if self.is_history_closed:
            return LITE_NODE
        start, end = request.get("startNum", 0), request.get("endNum", 0)
        if not 0 < end - start <= 100 or end <= 0:
            return {}
        later = range(max(1, start, self.node.pruned_below), self.head.number + 1)[:100]
        numbers = [0, *later] if start == 0 else later
        return {"block": [self.block_json(number, True) for number in numbers[:end - start]]}

    def block_json(self, number: int, has_detail: bool) -> dict:
        block = self.chain.blocks[number]
        root = hashlib.sha256(b"".join(each.transaction.signed for each in block.receipts)).hexdigest()
        is_empty = not (block.receipts or self.chain.traffic_per_block)
        header = sparse(number=number, txTrieRoot="00" * 32 if is_empty else root,
                        witness_address="41" + f"{number % 27 + 1:02x}" * 20,
                        parentHash=self.chain.blocks[number - 1].id if number else "00" * 32,
                        version=number and 40, timestamp=block.time)
        return sparse(blockID=block.id, block_header=sparse(raw_data=header, witness_signature=number and "01" * 65),
                      transactions=has_detail and [
                          transaction_json(each.transaction, {"contractRet": each.result})
                          for each in self.chain.contents(block)])

    def account(self, request: dict) -> dict:
        address = bytes.fromhex(request.get("address", "")).hex()
        if not self.state.is_active(address):
            return {}
        fields = sparse(address=address, balance=self.state["balance", address],
                        frozenV2=[{}, {"type": "ENERGY"}, {"type": "TRON_POWER"}])
        if address in self.chain.contracts:
            return {"type": "Contract"} | fields
        keys = self.chain.controllers.get(address, address), self.chain.second_keys.get(address)
        permission = {"threshold": 1, "keys": [{"address": each, "weight": 1} for each in keys if each]}
        first = next((each.number for each in self.chain.blocks if each.state.is_active(address)), self.head.number)
        return fields | sparse(
            create_time=self.chain.blocks[max(1, first - 1)].time, free_net_usage=self.state["free_net_used", address],
            latest_opration_time=self.state["operation_time", address],  # java-tron's spelling
            net_window_size=28_800_000, net_window_optimized=True, asset_optimized=True,
            account_resource={"energy_window_size": 28_800_000, "energy_window_optimized": True},
            owner_permission={"permission_name": "owner"} | permission,
            active_permission=[{"type": "Active", "id": 2, "permission_name": "active",
                                "operations": "7fff1fc0033e".ljust(64, "0")} | permission])

    def resources(self, request: dict) -> dict:
        address, state = bytes.fromhex(request.get("address", "")).hex(), self.state
        return {} if not state.is_active(address) else sparse(
            freeNetUsed=state["free_net_used", address], freeNetLimit=self.chain.parameters["getFreeNetLimit"],
            NetUsed=state["net_used", address], NetLimit=state["net", address], TotalNetLimit=43_200_000_000,
            TotalNetWeight=27_000_000_000, EnergyUsed=state["energy_used", address],
            EnergyLimit=state["energy", address], TotalEnergyLimit=180_000_000_000, TotalEnergyWeight=18_000_000_000)

    def parameters(self, _request: dict) -> dict:
        """Real lists also have negative values."""
        values = self.chain.parameters | {"getRemoveThePowerOfTheGr": -1}
        return {"chainParameter": [sparse(key=key, value=value) for key, value in values.items()]}

    def constant_call(self, request: dict) -> dict:
        """A revert also has `result.result` true. Only the message and the transaction's `ret` show it."""
        def failure(code: str, message: str) -> dict:
            return {"result": {"code": code, "message": message.encode().hex()}}

        if not request.get("owner_address"):
            return failure("OTHER_ERROR", "class java.security.InvalidParameterException : owner_address isn't set.")
        call = tron_pb2.TriggerSmartContract(call_value=request.get("call_value", 0), **{
            name: bytes.fromhex(request.get(name, "")) for name in ("owner_address", "contract_address", "data")})
        if call.contract_address.hex() not in self.chain.contracts:
            return failure("CONTRACT_VALIDATE_ERROR", "Smart contract is not exist.")
        if not self.node.supports_constant:
            return failure("CONTRACT_VALIDATE_ERROR", "this node does not support constant")
        if self.node.pauses and call.data.startswith(TRANSFER):
            self.node.pauses -= 1
            return failure("OTHER_ERROR", OUT_OF_TIME)
        run, whole, reference = self.chain.run(call, State(self.state)), tron_pb2.Transaction(), self.head.id
        whole.raw_data.contract.add(type="TriggerSmartContract", parameter={
            "type_url": "type.googleapis.com/protocol.TriggerSmartContract", "value": call.SerializeToString()})
        whole.raw_data.ref_block_bytes, whole.raw_data.ref_block_hash = map(
            bytes.fromhex, (reference[12:16], reference[16:32]))
        whole.raw_data.expiration, message = self.head.time + 60_000, MESSAGES.get(run.result, "").encode().hex()
        outcome = sparse(ret=message and "FAILED", contractRet=run.result == "REVERT" and run.result)
        transaction = transaction_json(Transaction(whole.SerializeToString()), outcome)
        return sparse(result=sparse(result=True, message=message), energy_used=run.energy, constant_result=[run.output],
                      logs=list(run.logs), transaction=transaction | {"visible": False})

    def broadcast(self, request: dict) -> dict:
        """Unlike other calls, this one has its message in plain text, and keeps default values."""
        transaction, code, message = Transaction(bytes.fromhex(request["transaction"])), "SUCCESS", ""
        try:
            self.node.broadcast(transaction)
        except Rejection as rejection:
            code, message = rejection.code, str(rejection)
        echo = {"raw_data": message_json(transaction.raw), "signature": [each.hex() for each in transaction.signatures]}
        return {"result": code == "SUCCESS", "code": code, "txid": transaction.id, "message": message,
                "transaction": json.dumps(echo)}

    def info(self, request: dict) -> dict | bytes:
        if self.is_history_closed:
            return LITE_NODE
        place = self.chain.find(bytes.fromhex(request.get("value", "")).hex())
        return receipt_json(*place) if place and self.has_receipts(place[0].number) else {}

    def block_infos(self, request: dict) -> dict | list | bytes:
        """An empty block, an unknown block and missing receipts all give an empty list."""
        if self.is_history_closed:
            return LITE_NODE
        if (number := request.get("num", 0)) <= 0:
            return {}
        if not self.has_receipts(number):
            return []
        block = self.chain.blocks[number]
        return [receipt_json(block, each) for each in self.chain.contents(block)]

    @property
    def is_history_closed(self) -> bool:
        return bool(self.node.pruned_below) and not self.node.is_history_open

    def has_receipts(self, number: int) -> bool:
        return self.node.has_history and self.node.first_receipts <= number <= self.head.number


PATHS: dict[str, Callable[[View, dict], dict | list | bytes]] = {
    "wallet/getblock": View.block,
    "walletsolidity/getblock": View.block,
    "wallet/getblockbylimitnext": View.block_range,
    "walletsolidity/getblockbylimitnext": View.block_range,
    "wallet/getaccount": View.account,
    "walletsolidity/getaccount": View.account,
    "wallet/getaccountresource": View.resources,
    "wallet/getchainparameters": View.parameters,
    "wallet/triggerconstantcontract": View.constant_call,
    "walletsolidity/triggerconstantcontract": View.constant_call,
    BROADCAST: View.broadcast,
    "wallet/gettransactioninfobyid": View.info,
    "walletsolidity/gettransactioninfobyid": View.info,
    "wallet/gettransactioninfobyblocknum": View.block_infos,
    "walletsolidity/gettransactioninfobyblocknum": View.block_infos,
}
