# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Real contracts on py-evm, and a wallet whose signatures must cost no more than their intents say."""

import contextlib
import functools
import pathlib

import vyper
from eth_account import Account
from safe_eth.eth.contracts import get_proxy_factory_V1_4_1_contract, get_safe_V1_4_1_contract
from web3 import EthereumTesterProvider, Web3

ETHER, DOLLAR = 10**18, 10**6
NOBODY = "0x" + "00" * 20
SAFE = ("address to,uint256 value,bytes data,uint8 operation,uint256 safeTxGas,uint256 baseGas,uint256 gasPrice,"
        "address gasToken,address refundReceiver,uint256 nonce")
FEES = {"gas": 500_000, "maxFeePerGas": 2 * 10**9, "maxPriorityFeePerGas": 10**9}


@functools.cache
def compiled(name):
    source = (pathlib.Path(__file__).parent / "contracts" / f"{name}.vy").read_text()
    return vyper.compile_code(source, output_formats=["abi", "bytecode"])


def typed(name, declaration, domain, **message):
    """Typed data of one struct, from a declaration such as "address owner,uint256 value"."""
    fields = [dict(zip(("type", "name"), field.split(), strict=True)) for field in declaration.split(",")]
    return {"types": {name: fields}, "primaryType": name, "domain": domain, "message": message}


def parts(signature):
    """v, r and s."""
    signature = bytes.fromhex(signature.removeprefix("0x"))
    return signature[64], signature[:32], signature[32:64]


class Chain:
    """A token and a vault. The owner has ether and dollars."""

    def __init__(self, owner, chain_id=None):
        self.web3 = Web3(EthereumTesterProvider())
        self.machine = self.web3.provider.ethereum_tester.backend.chain
        self.machine.chain_id = chain_id or self.machine.chain_id
        self.eth, self.owner = self.web3.eth, owner
        self.eth.default_account = self.eth.accounts[0]
        self.id = self.machine.chain_id
        self.token, self.vault = (self.deploy(self.eth.contract(**compiled(name))) for name in ("token", "vault"))
        self.fund(owner)

    def deploy(self, contract):
        receipt = self.eth.get_transaction_receipt(contract.constructor().transact())
        return self.eth.contract(receipt.contractAddress, abi=contract.abi)

    def install(self, address, bytecode):
        """Put a contract at the address that it has on real chains."""
        state = self.machine.get_vm().state
        state.set_code(bytes.fromhex(address[2:]), self.eth.call({"data": bytecode}))
        state.persist()
        self.machine.header = self.machine.header.copy(state_root=state.state_root)
        self.machine.mine_block()

    def fund(self, address):
        self.eth.send_transaction({"to": address, "value": 1000 * ETHER})
        self.token.functions.mint(address, 10**6 * DOLLAR).transact()

    def safe(self):
        """The real Safe 1.4.1, with money. The owner's signature is enough."""
        code, factory = (self.deploy(get(self.web3)) for get in (get_safe_V1_4_1_contract,
                                                                 get_proxy_factory_V1_4_1_contract))
        setup = code.encode_abi("setup", [[self.owner], 1, NOBODY, b"", NOBODY, NOBODY, 0, NOBODY])
        create = factory.functions.createProxyWithNonce(code.address, setup, 0)
        safe = self.eth.contract(create.call(), abi=code.abi)
        create.transact()
        self.fund(safe.address)
        return safe

    def transaction(self, to, data="0x", value=0, **fields):
        return {"chainId": self.id, "nonce": self.eth.get_transaction_count(self.owner), "to": to, "value": value,
                "data": data} | FEES | fields

    def call(self, contract, method, *arguments, **fields):
        return self.transaction(contract.address, contract.encode_abi(method, list(arguments)), **fields)

    def send(self, signed):
        receipt = self.eth.get_transaction_receipt(self.eth.send_raw_transaction(signed["signed_transaction"]))
        assert receipt.status == 1 and receipt.transactionHash.to_0x_hex() == signed["transaction_id"]
        return receipt

    def balances(self, address):
        return {"coin": self.eth.get_balance(address),
                self.token.address: self.token.functions.balanceOf(address).call()}

    @contextlib.contextmanager
    def within(self, intent):
        """The payer must lose no more than the intent says. The dictionary gets what was lost."""
        before, lost = self.balances(intent["from"]), {}
        yield lost
        said = [action for action in [*intent["actions"], intent.get("fee", {})] if "amount" in action]
        for asset, left in self.balances(intent["from"]).items():
            lost[asset] = before[asset] - left
            assert lost[asset] <= sum(int(action["amount"]) for action in said if action["asset"] == asset), intent


class Treasury:
    """A caller's wallet on a chain, and the members who write its rules."""

    ANN, THIEF = (Account.from_key(bytes([byte]) * 32).address for byte in (1, 2))

    def __init__(self, shared, wallet, address, chain_id=None):
        self.shared, self.members, self.trial, self.wallet = shared, shared.members, shared, wallet
        self.chain = Chain(address, chain_id)

    def load(self, *rules, **addresses):
        chain = self.chain
        subjects = {"callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum"}
        place = {"chain": "ethereum", "chain_id": chain.id}
        self.members.load(
            self.shared.instance,
            *({"name": f"rule {number}"} | subjects | ({} if "domain" in rule else {"chain_ids": [chain.id]}) | rule
              for number, rule in enumerate(rules)),
            assets=[place | {"symbol": "ETH"},
                    place | {"symbol": "USD", "contract": chain.token.address, "decimals": 6}],
            addresses=[{"name": name, "chain": "ethereum", "address": address}
                       for name, address in ({"Ann": self.ANN, "Vault": chain.vault.address} | addresses).items()])

    def sign(self, approved=False, **content):
        """Return the intent of a dry run, and the answer of the real one."""
        run = self.wallet.call("/sign", chain="ethereum", dry_run=True, **content)
        assert run["decision"] == ("approval_required" if approved else "sign"), run
        if approved:
            wanted = self.wallet.refuses("approval_required", "/sign", chain="ethereum", **content)
            content |= self.members.approvals(wanted)
        return run["intent"], self.wallet.call("/sign", chain="ethereum", **content)

    def run(self, transaction, approved=False):
        """Sign and execute a transaction. Return what it cost."""
        intent, signed = self.sign(approved, transaction=transaction)
        with self.chain.within(intent) as lost:
            self.receipt = self.chain.send(signed)
        return lost

    def refusal(self, **content):
        return self.wallet.refuses("not_permitted", "/sign", chain="ethereum", **content)["error"]

    def screen(self, **content):
        """What a member sees of something that needs approvals."""
        self.trial.write("wanted.json", self.wallet.refuses("approval_required", "/sign", chain="ethereum", **content))
        return " ".join(self.trial.run("", "renclave approve-operation wanted.json --as alice --yes").stderr.split())


class Safe:
    """A real Safe, whose one owner is the treasury's wallet."""

    def __init__(self, treasury):
        self.treasury, self.chain = treasury, treasury.chain
        self.contract = self.chain.safe()
        self.rule = {"allows": ["typed_data"], "contract": self.contract.address, "primary_type": "SafeTx"}

    def data(self, to, data="0x", value=0, **fields):
        message = {"to": to, "value": value, "data": data, "operation": 0, "safeTxGas": 0, "baseGas": 0, "gasPrice": 0,
                   "gasToken": NOBODY, "refundReceiver": NOBODY, "nonce": self.contract.functions.nonce().call()}
        return typed("SafeTx", SAFE, {"chainId": self.chain.id, "verifyingContract": self.contract.address},
                     **message | fields)

    def call(self, contract, method, *arguments, **fields):
        return self.data(contract.address, contract.encode_abi(method, list(arguments)), **fields)

    def run(self, data, approved=False):
        intent, signed = self.treasury.sign(approved, typed_data=data)
        assert intent["from"] == self.contract.address
        with self.chain.within(intent) as lost:
            *fields, _nonce = data["message"].values()
            self.contract.functions.execTransaction(*fields, bytes.fromhex(signed["signature"])).transact()
        return lost
