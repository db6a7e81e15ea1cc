# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Invoices on three families, and two ways to pay them besides `POST payments`. A row is a chain and a number."""

import base64
import contextlib
import hashlib
import json
import subprocess
import threading

from evm import ETHER
from evm_chain import CHAIN_ID, GWEI
from geth_node import SEND
from solana_cluster import SOL
from solders.keypair import Keypair
from solders.message import Message
from solders.pubkey import Pubkey
from solders.system_program import transfer
from tron_chain import TRX
from tronpy.keys import to_base58check_address, to_hex_address, to_raw_address
from tronpy.proto import tron_pb2

CHAINS = "evm", "solana", "tron"
UNITS = {"evm": ETHER // 100, "solana": SOL // 100, "tron": TRX // 100}


class Invoices:
    """Each pays one hundredth of a coin. So many in a row have one recipient, and so equal transfers."""

    def __init__(self, payer, equals=1):
        self.payer, self.equals = payer, equals
        self.blocks = threading.Lock()  # its holder keeps the chains still
        payer.solana.fund()
        payer.tron.fund()

    def order(self, chain, number):
        person = number // self.equals + 1000
        to, coin = {"evm": (f"0x{person:040}", "ETH"),
                    "solana": (str(Keypair.from_seed(person.to_bytes(32)).pubkey()), "SOL"),
                    "tron": (to_base58check_address(b"\x41" + hashlib.sha256(person.to_bytes(20)).digest()[:20]),
                             "TRX")}[chain]
        return {"id": f"{chain} {number} of {self.payer.wallet['seed_data']}", "to": to, "amount": f"0.01 {coin}"}

    def transactions(self, chain, number):
        """The IDs of all that the chain has mined for this row's recipient."""
        payer, to = self.payer, self.order(chain, number)["to"]
        if chain == "evm":
            return [each.hash for each in payer.node.mined() if each.to == to]
        if chain == "solana":
            return [each.signature for each in payer.solana.node.chain.mined()
                    if Pubkey.from_string(to) in each.transaction.message.account_keys]
        return [each.id for each in payer.tron.node.mined() if each.to == to_hex_address(to)]

    def times_paid(self, chain, number):
        """By the recipient's balance."""
        payer, to = self.payer, self.order(chain, number)["to"]
        if chain == "evm":
            with payer.node.lock:
                return payer.node.chain.balance(to) / UNITS[chain]
        return getattr(payer, chain).coins(to) / UNITS[chain]

    def mining(self):
        def mine():
            if self.blocks.acquire(blocking=False):
                with contextlib.ExitStack() as stack:
                    stack.callback(self.blocks.release)
                    self.payer.node.mine()
                    self.payer.solana.mine_quickly()
                    self.payer.tron.mine_quickly()

        return self.payer.mining(mine)

    def settle(self, signer, rows):
        """The backend repeats every ID until it is final."""
        def is_final(row):
            return (signer.ask("payments", self.order(*row))[1] or {}).get("final")

        for row in rows:
            self.payer.until(f"{row} is final", lambda row=row: is_final(row))


class Program:
    """It builds a row's transaction, has a signer's `sign` call sign it, and broadcasts it.

    It never builds a second one. So the chains must be still meanwhile, and its EVM price wins any nonce.
    """

    def __init__(self, invoices):
        self.invoices, self.payer = invoices, invoices.payer
        self.tried, self.sent = set(), {}  # rows; their transaction IDs

    def pay(self, signer, row):
        """Return the reason of a refusal."""
        order, payer, chain = self.invoices.order(*row), self.payer, row[0]
        self.tried.add(row)
        response = signer.ask("sign", {"chain": "ethereum" if chain == "evm" else chain, "payment_id": order["id"],
                                       "transaction": getattr(self, f"_{chain}")(order["to"])})[1]
        if not (signed := response.get("signed_transaction")):
            return response["reason"]
        self.sent[row] = response["transaction_id"]
        if chain == "evm":
            payer.node.honest(SEND, [signed])
        elif chain == "solana":
            payer.solana.node.chain.submit(base64.b64decode(signed))
        else:
            assert payer.tron.node.submit(signed) == "SUCCESS"
        return None

    def _evm(self, to):
        nonce = self.payer.node.honest("eth_getTransactionCount", [self.payer.address, "pending"])
        return {"chainId": CHAIN_ID, "nonce": int(nonce, 16), "to": to, "value": UNITS["evm"], "gas": 21_000,
                "gasPrice": 1000 * GWEI}

    def _solana(self, to):
        sender = Pubkey.from_string(self.payer.solana.address)
        payment = transfer({"from_pubkey": sender, "to_pubkey": Pubkey.from_string(to), "lamports": UNITS["solana"]})
        return base64.b64encode(bytes(Message.new_with_blockhash(
            [payment], sender, self.payer.solana.node.chain.head.hash))).decode()

    def _tron(self, to):
        head = self.payer.tron.node.head
        payment = tron_pb2.TransferContract(owner_address=to_raw_address(self.payer.tron.address),
                                            to_address=to_raw_address(to), amount=UNITS["tron"])
        parameter = {"type_url": "type.googleapis.com/protocol.TransferContract", "value": payment.SerializeToString()}
        return tron_pb2.Transaction.raw(
            contract=[{"type": "TransferContract", "parameter": parameter}], timestamp=head.time,
            expiration=head.time + 120_000, ref_block_bytes=bytes.fromhex(head.id[12:16]),
            ref_block_hash=bytes.fromhex(head.id[16:32])).SerializeToString().hex()


class Laptop:
    """It runs `send --file --node` in the background, with a journal of its own."""

    def __init__(self, invoices, folder, stack):
        self.invoices, self.payer, self._folder, self._stack = invoices, invoices.payer, folder, stack
        self._rows, self._process = [], None
        folder.mkdir()

    def send(self, rows):
        payer, trial, folder = self.payer, self.payer.office.trial, self._folder
        lines = [",".join(self.invoices.order(*row).values()) for row in rows]
        (folder / "list.csv").write_text("\n".join(["id,to,amount", *lines, ""]))
        with (folder / "output").open("w") as output, (folder / "errors").open("w") as errors:
            self._rows, self._process = rows, self._stack.enter_context(subprocess.Popen(
                ["renclave", "send", "--file", folder / "list.csv", "--yes", "--json", "--state", folder / "state",
                 "--node", payer.node.url, "--node", f"solana={payer.solana.node.url}", "--node",
                 f"tron={payer.tron.node.url}", "--type", "hot", "--data", payer.wallet["seed_data"], "--caller",
                 "payouts.pem"], cwd=trial.home, env=trial.environment(payer.gateway.url), stdin=subprocess.DEVNULL,
                stdout=output, stderr=errors))
        self._stack.callback(self._process.kill)

    @property
    def remarks(self):
        return (self._folder / "errors").read_text()

    @property
    def has_ended(self):
        return self._process.poll() is not None

    def paid(self):
        """The transaction ID of each row, once the command has ended."""
        output = (self._folder / "output").read_text()
        assert self._process.returncode == 0, output + self.remarks
        return {row: each["transaction_id"]
                for row, each in zip(self._rows, json.loads(output)["payments"], strict=True)}
