# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""PSBTs of wallets with one key or with several, as embit builds and reads them."""

import dataclasses

from calls import Wallet
from embit import bip32, script
from embit.psbt import PSBT, DerivationPath
from embit.transaction import Transaction, TransactionInput, TransactionOutput
from wallet_chains import SCRIPTS

PHRASE = "abandon " * 11 + "about"
COIN = 10**8
# From each chain's chainparams.cpp.
PREFIXES = {"bitcoin_regtest": {"p2pkh": b"\x6f", "p2sh": b"\xc4", "bech32": "bcrt"},
            "litecoin": {"p2pkh": b"\x30", "p2sh": b"\x32", "bech32": "ltc"},
            "litecoin_regtest": {"p2pkh": b"\x6f", "p2sh": b"\x3a", "bech32": "rltc"},
            "dogecoin": {"p2pkh": b"\x1e", "p2sh": b"\x16"}}
TPUB = bytes.fromhex("043587cf")


@dataclasses.dataclass
class Lock:
    """An output's script, and what a PSBT tells about it. A stranger's has only the script."""

    script: script.Script
    origins: dict = dataclasses.field(default_factory=dict)
    redeem_script: script.Script | None = None
    witness_script: script.Script | None = None

    def address(self, chain):
        return self.script.address(PREFIXES[chain])

    def describe(self, scope):
        scope.bip32_derivations.update(self.origins)
        scope.redeem_script, scope.witness_script = self.redeem_script, self.witness_script


def origin(wallet, path):
    return {wallet.public_key(path): DerivationPath(wallet.fingerprint, bip32.parse_path(path))}


def single(wallet, path, purpose=None):
    """The script of one key. Its kind is that of the purpose, by default the path's."""
    key, purpose = wallet.public_key(path), purpose or int(path[2:4])
    return Lock(SCRIPTS[purpose](key), origin(wallet, path), script.p2wpkh(key) if purpose == 49 else None)


def cosigner(name):
    """A wallet that only embit has."""
    return Wallet(None, PHRASE, passphrase=name)


@dataclasses.dataclass
class Multisig:
    """A P2WSH wallet of BIP48."""

    signers: list
    threshold: int = 2
    function: str = "sortedmulti"
    account: str = "m/48h/1h/0h/2h"

    def key(self, signer):
        return f"[{signer.fingerprint.hex()}{self.account[1:]}]{signer.key(self.account).to_public().to_base58(TPUB)}"

    @property
    def descriptor(self):
        keys = ",".join(f"{self.key(signer)}/<0;1>/*" for signer in self.signers)
        return f"wsh({self.function}({self.threshold},{keys}))"

    def lock(self, branch, index):
        origins = {}
        for signer in self.signers:
            origins |= origin(signer, f"{self.account}/{branch}/{index}")
        keys = list(origins) if self.function == "multi" else sorted(origins, key=lambda key: key.sec())
        witness_script = script.multisig(self.threshold, keys)
        return Lock(script.p2wsh(witness_script), origins, witness_script=witness_script)


def spend(inputs, outputs, random):
    """A PSBT from pairs of a lock and an amount. Each input has its previous transaction."""
    previous = [Transaction(vin=[TransactionInput(random.randbytes(32), 0)],
                            vout=[TransactionOutput(1, lock.script)] * random.randrange(3)
                            + [TransactionOutput(amount, lock.script)]) for lock, amount in inputs]
    psbt = PSBT(Transaction(random.randint(1, 2), [
        TransactionInput(each.txid(), len(each.vout) - 1, sequence=0xFFFFFFFF - random.randrange(3))
        for each in previous], [TransactionOutput(amount, lock.script) for lock, amount in outputs]))
    for scope, (lock, _) in zip(psbt.inputs + psbt.outputs, inputs + outputs):
        lock.describe(scope)
    for scope, each in zip(psbt.inputs, previous):
        scope.non_witness_utxo = each
        scope.witness_utxo = None if each.vout[-1].script_pubkey.script_type() == "p2pkh" else each.vout[-1]
    return psbt


def effects(answer):
    """The actions of a dry run, as word, address and amount."""
    return [(each["action"], each.get("to"), int(each["amount"])) for each in answer["intent"]["actions"]]
