# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A Bitcoin wallet that has sweeps of 1000 inputs signed, one after the other."""

import concurrent.futures
import contextlib
import json
import threading
from collections.abc import Iterator

from bench_production import RULES, Payouts
from calls import Wallet
from embit import bip32, script
from embit.psbt import PSBT, DerivationPath
from embit.transaction import Transaction, TransactionInput, TransactionOutput
from instances import Failure, ask, wait_until

PHRASE = "abandon " * 11 + "about"
INPUTS = 1000
CLIENTS = 2  # so that the next PSBT is there when one is answered


def sweep() -> str:
    """Each input is P2WPKH, and has its own key and its previous transaction."""
    wallet, branch = Wallet(None, PHRASE), "m/84h/0h/0h/0"
    keys = [wallet.key(branch).child(number).get_public_key() for number in range(INPUTS)]
    previous = [Transaction(vin=[TransactionInput(key.xonly(), 0)], vout=[TransactionOutput(10**4, script.p2wpkh(key))])
                for key in keys]
    psbt = PSBT(Transaction(2, [TransactionInput(each.txid(), 0) for each in previous],
                            [TransactionOutput(9000 * INPUTS, script.Script(b"\0\x14" + bytes(20)))]))
    for number, (scope, key, each) in enumerate(zip(psbt.inputs, keys, previous, strict=True)):
        scope.non_witness_utxo, scope.witness_utxo = each, each.vout[0]
        scope.bip32_derivations[key] = DerivationPath(wallet.fingerprint, bip32.parse_path(f"{branch}/{number}"))
    return psbt.to_string()


class Sweeps:
    """Its rule takes the place of the first of the 50."""

    def __init__(self, payouts: Payouts) -> None:
        self._payouts, self.signed = payouts, 0
        payouts.trial.run(payouts.instance.url,
                          f"echo {PHRASE} | renclave wallet import coins.wallet --phrase-file - --caller payouts.pem")
        sealed = json.loads((payouts.trial.folder / "coins.wallet").read_text())
        payouts.load_rules([{"name": "sweeps", "callers": ["payouts"], "wallets": [sealed["wallet_id"]],
                             "chain": "bitcoin", "max_value": "1 BTC", "max_fee": "0.1 BTC"},
                            *payouts.rules(RULES - 1)])
        self._body = json.dumps({"wallet": sealed["wallet"], "chain": "bitcoin", "transaction": sweep()})

    def _sign_until(self, end: threading.Event) -> None:
        while not end.is_set():
            header = {"Authorization": self._payouts.members.header("/sign", self._body)}
            status, _, answer = ask(self._payouts.instance.port, "POST", "/sign", self._body, header)
            if status != 200 or b'"signed_transaction":"' not in answer:
                raise Failure(f"a PSBT was not signed: {status} {answer[:500]}")
            self.signed += 1

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """The context begins when the first PSBT is answered, and the next is in work."""
        end, before = threading.Event(), self.signed
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(self._sign_until, end) for _ in range(CLIENTS)]
            try:
                wait_until("a PSBT is signed", lambda: self.signed > before or any(each.done() for each in clients))
                yield
            finally:
                end.set()
        for client in clients:
            client.result()
