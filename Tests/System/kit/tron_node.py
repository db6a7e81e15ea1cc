# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A mock of a Tron node's HTTP API, with the faults that a test gives it.

Responses follow the servlets of java-tron 4.8.0, in framework/src/main/java/org/tron/core/services/http. The mock has
not been compared with a running node. It makes a block only when it is told to. Helpers accept base58 or hex addresses.
"""

import contextlib
import hashlib
import json
import threading
from collections.abc import Callable, Iterator
from typing import Any

from geth_node import is_wanted
from google.protobuf.message import DecodeError
from http_double import JSONServer
from tron_chain import GENESIS, USDT, Block, Receipt, Rejection, State, Token, Transaction, TronChain
from tronpy.keys import to_hex_address
from tronpy.proto import tron_pb2

BROADCAST, API_KEY_HEADER = "wallet/broadcasthex", "TRON-PRO-API-KEY"
LITE_NODE = b"this API is closed because this node is a lite fullnode"
MESSAGES = {"REVERT": "REVERT opcode executed", "OUT_OF_ENERGY": "Not enough energy for 'SSTORE' operation executing"}


class TronNode(JSONServer):
    """faults[path](request) responds in place of `honest`. It returns JSON or bytes, or raises Hangup."""

    def __init__(self, genesis: str = GENESIS["tron"], solid_lag: int = 19) -> None:
        super().__init__()
        self.lock, self.chain = threading.RLock(), TronChain(genesis, solid_lag)
        self.faults: dict[str, Callable[[dict], Any]] = {}
        self.calls: list[tuple[str, Any]] = []  # each path, such as "wallet/getblock", with its request
        self.offered: list[Transaction] = []  # also those that were rejected, or lost to a fault
        self.held: list[Transaction] = []
        self.last_headers: Any = None
        self.lag: Callable[[], int] = lambda: 0  # how many of the newest blocks a reading call doesn't see
        self.has_history = True  # Without it, every transaction ID is unknown.
        self.pruned_below = 0  # A lite node has only block 0 and the blocks from this one on.
        self.is_history_open = False  # whether a lite node looks up transaction IDs at all
        self.serves_solidity = True  # java-tron serves walletsolidity/ on another port than wallet/.
        self.supports_constant = True  # java-tron's default is off.
        self.has_peers = True  # Without peers, a broadcast fails before the pool.
        self.reaches_peers = True  # If not, a broadcast fails after the pool has the transaction.
        self.id_cache: set[str] | None = None  # With a set, each ID is accepted once, whatever became of it.
        self.drops = self.holds = False  # A broadcast succeeds, but the transaction is lost, or waits for `release`.
        self.api_key: str | None = None
        self.rate_limited = 0  # The next so many calls get status 429.

    def peer(self) -> "TronNode":
        """Another node with the same blocks and pool, and with its own faults."""
        peer = TronNode()
        peer.lock, peer.chain = self.lock, self.chain
        return peer

    @property
    def head(self) -> Block:
        return self.chain.head

    @property
    def solid(self) -> Block:
        return self.chain.blocks[self.chain.solid]

    def fund(self, address: str, sun: int = 0, energy: int = 0, bandwidth: int = 0) -> None:
        """Activates the account, and adds TRX and staked resources. Negative amounts are subtracted."""
        with self.lock:
            for name, amount in ("balance", sun), ("energy", energy), ("net", bandwidth):
                self.chain.add(name, to_hex_address(address), amount)

    def fund_tokens(self, address: str, amount: int, token: str = USDT) -> None:
        """Holding tokens doesn't activate an account."""
        with self.lock:
            self.chain.add(to_hex_address(token), to_hex_address(address), amount)

    def add_contract(self, address: str, token: Token | None = None) -> None:
        with self.lock:
            self.chain.contracts[to_hex_address(address)] = token
            self.fund(address)

    def blacklist(self, address: str) -> None:
        with self.lock:
            self.chain.blacklist.add(to_hex_address(address))
            self.chain.refresh_pool()

    def balance(self, address: str, token: str | None = None) -> int:
        """The balance in the newest block, without the pool."""
        return self.head.state[to_hex_address(token) if token else "balance", to_hex_address(address)]

    def mine(self, *transactions: Transaction, missed_slots: int = 0) -> Block:
        """One block with the valid ones of these transactions, or else with those of the pool."""
        with self.lock:
            for each in transactions:
                each.verify()
            block = self.chain.mine(transactions or self.chain.pool, missed_slots)
            self.chain.refresh_pool()
            return block

    def pass_blocks(self, count: int = 1) -> None:
        """Empty blocks. Pooled transactions stay until they expire or time out."""
        with self.lock:
            for _ in range(count):
                self.chain.mine()
            self.chain.refresh_pool()

    def solidify(self) -> None:
        """Passes blocks until the current head is solid."""
        self.pass_blocks(self.chain.solid_lag)

    def undo(self, count: int = 1, returns_to_pool: bool = True) -> None:
        """A reorg removes the newest blocks. Their replacements have other IDs."""
        with self.lock:
            undone = [each for block in reversed([self.chain.undo() for _ in range(count)]) for each in block]
            if returns_to_pool:
                self.chain.pool = dict.fromkeys(undone, self.head.time) | self.chain.pool
            self.chain.refresh_pool()

    def submit(self, signed: bytes | str) -> str:
        """Broadcasts past this node's faults and records, as a hostile gateway would. Returns the response code."""
        try:
            with self.lock:
                self.chain.submit(Transaction(bytes.fromhex(signed) if isinstance(signed, str) else signed))
        except Rejection as rejection:
            return rejection.code
        return "SUCCESS"

    def release(self) -> list[str]:
        """Stops holding, submits the held transactions, and returns their response codes."""
        with self.lock:
            held, self.held, self.holds = self.held, [], False
            return [self.submit(each.signed) for each in held]

    def pooled(self) -> list[Transaction]:
        with self.lock:
            return list(self.chain.pool)

    def drop(self, *transactions: Transaction) -> None:
        """Removes these transactions from the pool, or else all."""
        with self.lock:
            ids = {each.id for each in transactions or self.chain.pool}
            self.chain.pool = {each: arrival for each, arrival in self.chain.pool.items() if each.id not in ids}
            self.chain.refresh_pool()

    def receipts(self) -> list[Receipt]:
        with self.lock:
            return [receipt for _, receipt in self.chain.places.values()]

    def mined(self) -> list[Transaction]:
        """Includes the transactions that failed."""
        return [each.transaction for each in self.receipts()]

    @contextlib.contextmanager
    def mining(self, seconds: float) -> Iterator[None]:
        """A thread makes blocks at this interval. Each still advances the chain's time by a whole slot."""
        def mine() -> None:
            while not ended.wait(seconds):
                self.mine()

        ended, thread = threading.Event(), threading.Thread(target=mine)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def answer(self, _method: str, path: str, headers: Any, body: bytes) -> tuple[int, bytes]:
        """The URL may have a prefix, where some hosted nodes put the API key."""
        path = "jsonrpc" if path.endswith("/jsonrpc") else "/".join(path.split("/")[-2:])
        request, self.last_headers = body, headers
        with contextlib.suppress(ValueError):
            request = json.loads(body or "{}")
        with self.lock:
            self.calls.append((path, request))
            if path == BROADCAST:
                with contextlib.suppress(DecodeError, KeyError, TypeError, ValueError):
                    self.offered.append(Transaction(bytes.fromhex(request["transaction"])))
            if self.api_key and headers.get(API_KEY_HEADER) != self.api_key:
                return 401, b'{"Error":"ApiKey not exists"}'
            if self.rate_limited:
                self.rate_limited -= 1
                return 429, b'{"Error":"request rate exceeded"}'
        if path not in PATHS or (path.startswith("walletsolidity/") and not self.serves_solidity):
            return 404, b"<html>HTTP ERROR 404 Not Found</html>"
        response = self.faults[path](request) if path in self.faults else self.honest(path, request)
        return 200, response if isinstance(response, bytes) else json.dumps(response).encode() + b"\n"

    def honest(self, path: str, request: dict) -> dict | bytes:
        if not isinstance(request, dict):
            return {"Error": "class com.alibaba.fastjson.JSONException : syntax error"}
        try:
            with self.lock:
                return PATHS[path](View(self, path), request)
        except DecodeError as error:
            return {"Error": f"class com.google.protobuf.InvalidProtocolBufferException : {error}"}
        except (KeyError, TypeError, ValueError) as error:
            return {"Error": f"class org.tron.core.services.http.JsonFormat$ParseException : {error}"}

    def broadcast(self, transaction: Transaction) -> None:
        if not self.has_peers:
            raise Rejection("NO_CONNECTION", "No connection.")
        if self.id_cache is not None:
            if transaction.id in self.id_cache:
                raise Rejection("DUP_TRANSACTION_ERROR", "Transaction already exists.")
            self.id_cache.add(transaction.id)
        self.chain.submit(transaction, keeps=not (self.drops or self.holds))
        if self.holds and all(each.id != transaction.id for each in self.held):
            self.held.append(transaction)
        if not self.reaches_peers:
            raise Rejection("NOT_ENOUGH_EFFECTIVE_CONNECTION", "P2P broadcast failed.")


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


class View:
    """The chain as one call sees it. As in java-tron, the state under wallet/ includes the pool's transactions."""

    def __init__(self, node: TronNode, path: str) -> None:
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
        block = self.chain.blocks[number]
        root = hashlib.sha256(b"".join(each.transaction.signed for each in block.receipts)).hexdigest()
        header = sparse(number=number, txTrieRoot=root if block.receipts else "00" * 32,
                        witness_address="41" + f"{number % 27 + 1:02x}" * 20,
                        parentHash=self.chain.blocks[number - 1].id if number else "00" * 32,
                        version=number and 32, timestamp=block.time)
        return sparse(blockID=block.id, block_header=sparse(raw_data=header, witness_signature=number and "01" * 65),
                      transactions=request.get("detail") and [
                          transaction_json(each.transaction, {"contractRet": each.result}) for each in block.receipts])

    def account(self, request: dict) -> dict:
        address = bytes.fromhex(request.get("address", "")).hex()
        if not self.state.is_active(address):
            return {}
        fields = sparse(address=address, balance=self.state["balance", address],
                        frozenV2=[{}, {"type": "ENERGY"}, {"type": "TRON_POWER"}])
        if address in self.chain.contracts:
            return {"type": "Contract"} | fields
        permission = {"threshold": 1, "keys": [{"address": address, "weight": 1}]}
        first = next((each.number for each in self.chain.blocks if each.state.is_active(address)), self.head.number)
        return fields | sparse(
            create_time=self.chain.blocks[max(1, first - 1)].time, free_net_usage=self.state["free_net_used", address],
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
        run, whole, reference = self.chain.run(call, State(self.state)), tron_pb2.Transaction(), self.head.id
        whole.raw_data.contract.add(type="TriggerSmartContract", parameter={
            "type_url": "type.googleapis.com/protocol.TriggerSmartContract", "value": call.SerializeToString()})
        whole.raw_data.ref_block_bytes, whole.raw_data.ref_block_hash = map(
            bytes.fromhex, (reference[12:16], reference[16:32]))
        whole.raw_data.expiration, message = self.head.time + 60_000, MESSAGES.get(run.result, "").encode().hex()
        transaction = transaction_json(Transaction(whole.SerializeToString()), sparse(ret=message and "FAILED"))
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
        if self.node.pruned_below and not self.node.is_history_open:
            return LITE_NODE
        block, receipt = self.chain.places.get(bytes.fromhex(request.get("value", "")).hex(), (None, None))
        if not (block and self.node.has_history and self.node.pruned_below <= block.number <= self.head.number):
            return {}
        run, message = receipt.run, MESSAGES.get(receipt.result, "").encode().hex()
        return sparse(id=receipt.transaction.id, fee=receipt.fee, blockNumber=block.number, blockTimeStamp=block.time,
                      contractResult=[run.output if run else ""], contract_address=receipt.transaction.token,
                      receipt=sparse(**receipt.resources), log=run and list(run.logs), result=message and "FAILED",
                      resMessage=message)

    def json_rpc(self, request: dict) -> dict:
        """Only eth_getLogs, after TronJsonRpcImpl and LogFilterWrapper. Addresses there have no prefix 41."""
        query, reply = request["params"][0], {"jsonrpc": "2.0", "id": request["id"]}
        first, last = (int(query[name], 16) for name in ("fromBlock", "toBlock"))
        if last - first > 5000:
            return reply | {"error": {"code": -32005, "message": "exceed max block range: 5000"}}
        logs = [{"address": f"0x{log['address'][-40:]}", "topics": [f"0x{each}" for each in log["topics"]],
                 "data": f"0x{log['data']}", "blockNumber": hex(block.number),
                 "transactionHash": f"0x{receipt.transaction.id}"}
                for block in self.chain.blocks[max(first, self.node.pruned_below):min(last, self.head.number) + 1]
                for receipt in block.receipts if receipt.run and self.node.has_history for log in receipt.run.logs]
        return reply | {"result": [log for log in logs if is_wanted(log, query)]}


PATHS: dict[str, Callable[[View, dict], dict | bytes]] = {
    "wallet/getblock": View.block,
    "walletsolidity/getblock": View.block,
    "wallet/getaccount": View.account,
    "walletsolidity/getaccount": View.account,
    "wallet/getaccountresource": View.resources,
    "wallet/getchainparameters": View.parameters,
    "wallet/triggerconstantcontract": View.constant_call,
    "walletsolidity/triggerconstantcontract": View.constant_call,
    "jsonrpc": View.json_rpc,
    BROADCAST: View.broadcast,
    "wallet/gettransactioninfobyid": View.info,
    "walletsolidity/gettransactioninfobyid": View.info,
}
