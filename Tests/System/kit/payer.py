# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A signer with a journal, a node and a wallet of its own, and the rules that it obeys."""

import contextlib
import http.client
import itertools
import json
import re
import sqlite3
import threading
import urllib.parse

from approvers import Office
from eth_utils import keccak, to_checksum_address
from evm import DOLLAR, ETHER, compiled
from evm_chain import CHAIN_ID, FINALITY, GWEI, decoded, unhex
from geth_node import SEND, GethNode
from http_double import Hangup
from instances import PATIENCE, wait_until
from json_servers import HostileGateway
from signer_process import running_signer
from stepped_time import SteppedTime

ANN, BEN, TOKEN = (to_checksum_address(digits * 20) for digits in ("a1", "b2", "7c"))
FUNDS, LARGE, FORBIDDEN = 10_000 * ETHER, 2 * ETHER, 200 * ETHER
MAX_FEE = "--max-fee", "0.05 ETH"
WALLETS = itertools.count()

SUBJECTS = {"callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum", "chain_ids": [CHAIN_ID],
            "max_fee": "0.05 ETH"}
DOLLARS = {"contract": "USD", "method": "transfer(address,uint256)"}
APPROVED = {"approvals": 1, "approvers": ["dora"]}
RULES = [SUBJECTS | {"name": "ether", "max_value": "1 ETH"},
         SUBJECTS | DOLLARS | {"name": "dollars", "max_amount": "1000 USD"},
         SUBJECTS | APPROVED | {"name": "much ether", "max_value": "100 ETH"},
         SUBJECTS | APPROVED | DOLLARS | {"name": "many dollars"}]
NAMES = {"assets": [{"symbol": "ETH", "chain": "ethereum", "chain_id": CHAIN_ID},
                    {"symbol": "USD", "chain": "ethereum", "chain_id": CHAIN_ID, "contract": TOKEN, "decimals": 6}],
         "addresses": [{"name": name, "chain": "ethereum", "address": address}
                       for name, address in (("Ann", ANN), ("Ben", BEN))]}
REWORDED = {
    "It was mined, but reverted. Only its fee": "The transaction was mined but reverted. Only the fee",
    r"The transaction (\w+) of another payment was": r"Transaction \1, from another payment, was",
    "Its nonce is used, but the node shows no transaction of the journal with it. The signer keeps looking":
        "This payment's nonce has been used, but the node doesn't show any of the journal's transactions with that "
        "nonce. The signer is still looking",
    "no longer follows its transaction": "is no longer tracking this payment's transaction"}


def reworded(payment):
    """A report of an earlier release, with today's form of what a journal doesn't store."""
    if money := re.fullmatch(r"(?P<quantity>\S+) (?P<symbol>[A-Z]+)", payment.get("amount", "")):
        payment = payment | money.groupdict()
    if payment.get("id", "").startswith("sweep:"):
        payment = payment | {"own": True}
    text = payment.get("explanation")
    for old, new in REWORDED.items():
        text = text and re.sub(old, new, text)
    return payment | {"explanation": text} if text else payment


def call_data(method, address, *numbers):
    return keccak(text=method)[:4] + b"".join(each.to_bytes(32) for each in (int(address, 16), *numbers))


def transfer(to, amount):
    """The fields of a transaction that pays dollars."""
    return {"to": TOKEN, "value": "0x0", "data": f"0x{call_data('transfer(address,uint256)', to, amount).hex()}"}


def raising(error):
    """A fault that raises this error."""
    def fault(*_):
        raise error

    return fault


class PayoutOffice(Office):
    """Dora approves more than 1 ETH or 1000 USD, and no rule permits more than 100 ETH."""

    def __init__(self, members, instance):
        super().__init__(members, instance)
        self.folder = self.trial.folder
        self.load()

    def load(self, *more):
        self.rules = self.members.load(self.instance, *RULES, *more, approvers=[self.dora.entry], **NAMES)

    def waiting(self):
        return [request for request, entry in self.inbox.all().items() if entry["state"] == "waiting"]

    def approve(self, request):
        self.inbox.approve(request, self.dora)


class BudgetOffice(PayoutOffice):
    """Dora approves what exceeds the daily budget."""

    def load(self, limit="1 ETH", ceiling=None, **daily):
        self.members.load_with_grant(
            self.instance, SUBJECTS | {"name": "daily", "budgets": ["daily"]} | daily,
            RULES[2] | ({"budgets": ["ceiling"]} if ceiling else {}), approvers=[self.dora.entry],
            budgets=[{"name": name, "limit": amount, "window": "24h"}
                     for name, amount in (("daily", limit), ("ceiling", ceiling)) if amount], **NAMES)

    def reject(self, request):
        return self.inbox.reject(request, self.dora, "Duplicate invoice")[1]


class WatchedGateway(HostileGateway):
    """It notes each signed transaction. on_signature(transaction) may return a status and a reason to answer with."""

    def __init__(self, instance):
        super().__init__(instance)
        self.signed, self.on_signature = [], None

    def answer(self, method, path, headers, body):
        status, answer = super().answer(method, path, headers, body)
        if not status:
            raise Hangup
        if path == "/sign" and (raw := json.loads(answer).get("signed_transaction")):
            self.signed.append(decoded(raw))
            if (hook := self.on_signature) and (refusal := hook(decoded(raw))):
                status, reason = refusal
                return status, json.dumps({"error": "It is refused.", "code": status, "reason": reason}).encode()
        return status, answer


class Payer:
    """Its node makes no block by itself. A payment goes to Ann, and has 1 wei, unless its fields say otherwise.

    Its signers' timers run only when `time` is stepped, as `until` does, unless `has_real_timers` is set.
    """

    def __init__(self, office, folder, stack, database=None, has_real_timers=False):
        """`database` is the URL of a journal in PostgreSQL."""
        self.time, self.has_real_timers = SteppedTime(), has_real_timers
        self.usual_options = ["--allow-equal-transfers"]  # most payments without an ID are equal
        self.office, self.state, self._stack, self.database = office, folder / "state", stack, database
        self.node = stack.enter_context(GethNode().running())
        self.gateway = stack.enter_context(WatchedGateway(office.instance).running())
        self.wallet = {"seed_type": "hot", "seed_data": f"payer {next(WALLETS)}"}
        self.journal, self._log = self.state / "payments.sqlite", office.folder / "signer.log"
        self._log.touch()
        self._log_start, self.signer, self.address = self._log.stat().st_size, None, None

    def another_signer(self, *options, **settings):
        return self._stack.enter_context(running_signer(
            self.office.trial, self.gateway.url, "--caller", "payouts.pem", "--node", self.node.url, "--resend-after",
            "0", "--type", self.wallet["seed_type"], "--data", self.wallet["seed_data"], *self.usual_options, *options,
            time=None if self.has_real_timers else self.time,
            **{"RENCLAVE_SIGNER_STATE": self.database or str(self.state)} | settings))

    @property
    def own_options(self):
        """With these, a command runs a signer of its own on this journal."""
        return (f"--node {self.node.url} --type hot --data '{self.wallet['seed_data']}' "
                f"--state {self.database or self.state} --caller payouts.pem")

    def start(self, *options, **settings):
        """The first start also gives the wallet ether."""
        self.options, self.signer = options, self.another_signer(*options, **settings)
        if not self.address:
            self.address = self.signer.result("eth_accounts")[0]
            self.node.set_balance(self.address, FUNDS)
        return self

    def hide_log(self):
        """From now on, only the journal protects."""
        self.gateway.hides_log = True
        return self

    def restorations(self):
        """How many events have said that the journal went back."""
        count, query = 0, ""
        while events := self.signer.ask(f"events?limit=1000{query}")[1].get("events"):
            count += sum(each["type"] == "journal.restored" for each in events)
            query = f"&after={events[-1]['id']}"
        return count

    def resumes(self, times=1):
        self.until("it has recovered by itself", lambda: self.restorations() >= times)
        return self

    def kill(self):
        self.signer.process.kill()
        self.signer.process.wait()

    def stop(self):
        self.signer.process.terminate()
        assert self.signer.process.wait(PATIENCE) == 0

    def restart(self):
        self.kill()
        self.start(*self.options)

    def mint(self, amount=10**6 * DOLLAR):
        chain = self.node.chain
        with self.node.lock, chain.edited() as state:
            state.set_code(unhex(TOKEN), chain.call(TOKEN, b"", code=unhex(compiled("token")["bytecode"])).output)
            chain.call(TOKEN, call_data("mint(address,uint256)", self.address, amount), state=state).raise_if_error()

    def dollars(self, address):
        with self.node.lock:
            return int.from_bytes(self.node.chain.call(TOKEN, call_data("balanceOf(address)", address)).output)

    def call(self, name=None, value=1, **fields):
        """The body of eth_sendTransaction, with this id."""
        transaction = {"from": self.address, "to": ANN, "value": hex(value) if isinstance(value, int) else value}
        named = {} if name is None else {"payment_id": name}
        return {"jsonrpc": "2.0", "id": 1, "method": "eth_sendTransaction", "params": [transaction | named | fields]}

    def ask(self, name=None, value=1, **fields):
        """The answer, which is empty if the signer has ended."""
        return self.signer.ask("", self.call(name, value, **fields))[1] or {}

    def pay(self, name=None, value=1, **fields):
        answer = self.ask(name, value, **fields)
        assert "result" in answer, answer
        return answer["result"]

    def refusal(self, name=None, value=1, **fields):
        answer = self.ask(name, value, **fields)
        assert "data" in answer.get("error", {}), answer
        return answer["error"]["data"]

    def order(self, name, amount="0.5 ETH", to="Ann", **fields):
        """POST payments."""
        return self.signer.ask("payments", {"id": name, "to": to, "amount": amount} | fields)[1]

    def begin(self, body, path="", **headers):
        """Send a call, and return its connection."""
        connection = http.client.HTTPConnection("127.0.0.1", self.signer.port, timeout=PATIENCE)
        connection.request("POST", self.signer.path + path, json.dumps(body),
                           {"Content-Type": "application/json"} | headers)
        return connection

    def on_next_payment(self, action):
        """Once, action(transaction) runs after the node has taken a new transaction, and before it answers."""
        def send(parameters):
            result = self.node.honest(SEND, parameters)
            if decoded(parameters[0]) not in earlier:
                del self.node.faults[SEND]
                action(decoded(parameters[0]))
            return result

        earlier, self.node.faults[SEND] = {*self.node.offered}, send

    def time_out(self, name=None, value=1):
        """A client leaves after the node has taken its transaction, and before the node answers. Return the hash."""
        taken, gone = [], threading.Event()
        self.on_next_payment(lambda sent: (taken.append(sent.hash), gone.wait(PATIENCE)))
        with contextlib.closing(self.begin(self.call(name, value))) as connection:
            wait_until("the node has the transaction", lambda: taken)
            connection.sock.shutdown(1)
            assert connection.sock.recv(1) == b""
        gone.set()
        return taken[0]

    def die_in_sending(self, name=None, value=1):
        """The signer is killed after the node has taken its transaction, and before the node answers."""
        self.on_next_payment(lambda _: self.kill())
        assert not self.ask(name, value)
        return self.node.offered[-1]

    def keep_signature(self, name, value=1, **fields):
        """The gateway has the payment signed, and says that it was refused. Return what it keeps."""
        self.gateway.on_signature = lambda _: (403, "not_permitted")
        assert self.refusal(name, value, **fields)["reason"] == "not_permitted"
        self.gateway.on_signature = None
        return self.gateway.signed[-1]

    def foreign(self, value):
        """A transaction with the nonce 0 that the journal does not have."""
        return decoded(self.signer.result("eth_signTransaction", {
            "from": self.address, "to": ANN, "value": hex(value), "nonce": "0x0", "gas": "0x5208",
            "gasPrice": hex(2 * GWEI)}))

    def tool(self, arguments, code=0):
        """Run `renclave payments` for this signer."""
        command = f"renclave payments {arguments} --signer {self.signer.url}"
        return self.office.trial.run(self.gateway.url, command, code)

    def is_watched(self):
        """Let a whole round of the watch begin and end. A payment must be open."""
        self.time.idle()
        before = self.node.calls.count("eth_blockNumber")
        self.until("a round has begun", lambda: self.node.calls.count("eth_blockNumber") > before)
        self.time.idle()

    def payment(self, name):
        return self.signer.ask(f"payments/{urllib.parse.quote(name, safe='')}")[1]

    def cancel(self, name):
        return self.signer.ask(f"payments/{urllib.parse.quote(name, safe='')}/cancel", {})[1]

    def confirm(self, **fields):
        """An operator ends the doubt about its address."""
        confirmed, = self.signer.ask("payments/confirm", fields)[1]["confirmed"]
        assert confirmed["address"] == self.address and self.metric("needs_confirmation") == 0

    def until(self, what, condition):
        """Let time pass until a condition holds, and return its value."""
        return self.time.until(what, condition)

    def mining(self, *miners):
        """For commands that wait: time passes, and each step calls the miners, or else makes an EVM block."""
        return self.time.passing(*miners or [self.node.mine])

    def reaches(self, name, *states):
        """Wait until the payment has one of these states, and return it."""
        seen = []
        try:
            self.until(f"{name} is {states}",
                       lambda: seen.append(self.payment(name)) or seen[-1].get("state") in states)
        except Exception as error:
            error.add_note(f"last seen: {seen[-1:]}")
            raise
        return seen[-1]

    def is_broadcast(self, name):
        """A payment is "sent" once its signed bytes are stored, which is before the node has them."""
        self.until(f"the node has {name}", lambda: self.payment(name).get("transaction_id") in [
            each.hash for each in self.node.pooled()])

    def is_confirmed(self, name, times):
        self.until(f"{name} has {times} confirmations", lambda: self.payment(name)["confirmations"] == times)

    def is_sent_again(self, times=1):
        """Wait until the node is offered this many more transactions, and return them."""
        before = len(self.node.offered)
        self.until("it is sent again", lambda: len(self.node.offered) >= before + times)
        return self.node.offered[before:]

    def settle(self):
        """Mine the pool, and make its block final. Return all that was ever mined."""
        self.node.mine()
        self.node.pass_blocks(FINALITY)
        return self.node.mined()

    def paid(self):
        """The same, as a list of values."""
        return [each.value for each in self.settle()]

    def metric(self, name):
        """The sum of the series whose name and labels begin so, after `renclave_signer_`."""
        return sum(map(float, re.findall(rf"(?m)^renclave_signer_{re.escape(name)}\S* (\S+)$",
                                         self.signer.ask("metrics")[1])))

    def passes_log(self, server=None):
        """Wait until the bookmark has passed every signature. `server` has the journal, unless it's a file."""
        def count():
            if server:
                body = server.sql("SELECT body FROM renclave.log_positions", self.database)
            else:
                with contextlib.closing(sqlite3.connect(self.journal)) as journal:
                    body, = journal.execute("SELECT max(body) FROM log_positions").fetchone()
            return body and json.loads(body)["complete"]["count"]

        self.until("the bookmark has moved", lambda: count() == len(self.gateway.signed))

    def log(self):
        return self._log.read_bytes()[self._log_start:].decode()
