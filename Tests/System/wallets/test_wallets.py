#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test wallets with real instances and the tool, against libraries that others wrote.

    .build/python/bin/python scripts/test-wallets.py [transactions for each chain, by default 1000]
"""

import contextlib
import hashlib
import http.server
import json
import pathlib
import random
import re
import sys
import tempfile
import threading

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
import wallet_chains
from embit import bip39
from embit.descriptor import Descriptor, checksum
from eth_account import Account
from eth_keys import keys
from instances import ROOT, ask
from solders.pubkey import Pubkey
from solders.signature import Signature
from wallet_trial import Trial, Wallet, check

PHRASE = bip39.mnemonic_from_bytes(hashlib.sha256(b"test-wallets").digest())
FIRST = "m/44'/60'/0'/0/0"


def sealed(instance, phrase=PHRASE, **more):
    return Wallet(instance, phrase, wallet=Wallet(instance).call("/wallets", seed_phrase=phrase)["wallet"], **more)


def test_sources(trial, instance):
    """every source gives the addresses of its phrase, also on another enclave with the same key"""
    origin = {"seed_type": "hot", "seed_data": "1"}
    derived = [Wallet(instance, Wallet(instance).call("/generate-seed", **each)["seed_phrase"], **each) for each in (
        origin, origin | {"strength": 128}, origin | {"passphrase": "x"}, {"seed_type": "ho", "seed_data": "t1"})]
    own = sealed(instance)
    wallets = [*derived, own, *(Wallet(instance, PHRASE, passphrase=each, **own.source) for each in "ab"),
               Wallet(instance, PHRASE, seed_phrase=PHRASE),
               Wallet(instance, PHRASE, encrypted_seed_phrase=own.source["wallet"])]
    with trial.instance("second").running() as second:
        Wallet(second, **own.source).refuses("wrong_state", "/derive-address", chain="ethereum")
        Wallet(second).call("/derive-address", chain="ethereum", seed_phrase=PHRASE)
        trial.run(second.url, f"renclave unlock trial.quorum --from {instance.url}")
        for wallet in wallets:
            for wallet.instance in instance, second, instance:
                answer = wallet.call("/derive-address", path=FIRST, curve="CURVE_SECP256K1")
                assert (answer["address"], answer["path"], answer["curve"]) == (
                    Account.from_key(wallet.key(FIRST).secret).address, FIRST, "CURVE_SECP256K1")
    assert Wallet(instance).call("/wallets", seed_phrase=PHRASE)["wallet_id"] == \
        hashlib.sha256(b"renclave/wallet-id/v1\0" + own.public_key("m").sec()).hexdigest()


def test_accounts(_, instance):
    """the descriptors of an account give the enclave's addresses, and digests have valid signatures"""
    wallet = sealed(instance)
    for purpose in wallet_chains.SCRIPTS:
        account = wallet.call("/derive-account", path=f"m/{purpose}h/0h/0h")
        for branch, text in enumerate((account["descriptor"], account["change_descriptor"])):
            assert checksum.add_checksum(text.partition("#")[0]) == text
            assert wallet.call("/derive-address", path=f"m/{purpose}h/0h/0h/{branch}/0", count=100)["addresses"][::33] \
                == [Descriptor.from_string(text).derive(index).address() for index in range(0, 100, 33)]
    digest = bytes(range(32))
    for chain in "litecoin", "dogecoin", "tron", "cosmos", "osmosis", "xrp", "stellar", "sui":
        key = bytes.fromhex(wallet.call("/derive-address", chain=chain)["public_key"])
        signature = bytes.fromhex(wallet.call("/sign", chain=chain, digest=digest.hex())["signature"])
        assert Signature(signature).verify(Pubkey(key), digest) if len(key) == 32 else \
            keys.Signature(signature).recover_public_key_from_msg_hash(digest).to_compressed_bytes() == key


def test_refusals(_, instance):
    """bad requests get their reason and their field"""
    wallet = sealed(instance)
    for reason, field, fields in (
            ("unknown_chain", "chain", {"chain": "polygon"}), ("missing_field", "chain", {"chain": None}),
            ("bad_curve", "curve", {"curve": "ed25519"}), ("bad_path", "path", {"path": "0/1"}),
            ("path_too_deep", "path", {"path": "m" + "/0" * 11}), ("out_of_range", "count", {"count": 101}),
            ("path_not_hardened", "path", {"chain": "solana", "path": "m/0"}), ("wrong_type", "path", {"path": 1}),
            ("unknown_field", "chian", {"chian": 1}), ("unknown_field", "strength", {"strength": 128}),
            ("unknown_field", "seed_phrase", {"seed_phrase": PHRASE}), ("missing_field", "wallet", {"wallet": None}),
            ("missing_field", "seed_data", {"wallet": None, "seed_type": "a"}),
            ("bad_wallet", "wallet", {"wallet": wallet.source["wallet"][:-2]}),
            ("bad_phrase", "seed_phrase", {"wallet": None, "seed_phrase": "abandon " * 12})):
        assert wallet.refuses(reason, "/derive-address", **{"chain": "ethereum"} | fields)["field"] == field
    assert "cannot sign" in wallet.call("/derive-address", chain="bitcoin", path="m/84h/1h/0h/0/0")["hint"]
    wallet.refuses("not_supported", "/derive-account", chain="solana")
    wallet.refuses("unknown_field", "/sign", chain="ethereum", message="a", digest="00")
    assert "/sign" in wallet.refuses("not_found", "/derive-key")["hint"]
    Wallet(instance).refuses("bad_phrase", "/wallets", sealed_phrase="00" * 200)
    for size in 129_000, 130_500, 131_100, 500_000:
        wallet.call("/sign", chain="ethereum", message="a" * size)
    wallet.call("/sign", chain="ethereum", message="a" * 129_000, passphrase="x")
    wallet.refuses("body_too_large", "/sign", chain="ethereum", message="a" * 131_100, passphrase="x")


def test_tool(trial, instance):
    """the tool imports a phrase, shows what it signs, and exports the same phrase"""
    def run(command, code=0):
        return trial.run(instance.url, f"renclave {command}", code)

    wallet = sealed(instance)
    trial.write("phrase", "\ufeff" + "\r\n".join(f"{n}. {word}" for n, word in enumerate(PHRASE.split(), 1)))
    assert wallet.fingerprint.hex() in run("wallet import old.wallet --phrase-file phrase").stdout
    assert "already exists" in run("wallet new old.wallet", 1).stderr
    assert "not a sealed wallet" in run("wallet address phrase --chain tron", 1).stderr
    assert run("wallet address old.wallet --chain tron").stdout.strip() == \
        wallet.call("/derive-address", chain="tron")["address"]
    assert wallet.call("/derive-account", chain="bitcoin")["descriptor"] in \
        run("wallet account old.wallet --chain bitcoin").stdout
    psbt = wallet_chains.psbt_of(wallet, random.Random(1), [84])
    (trial.folder / "psbt").write_bytes(psbt.serialize())
    assert not run("wallet sign old.wallet --chain bitcoin --transaction psbt", 2).stdout
    shown = " ".join(run("wallet sign old.wallet --chain bitcoin --transaction psbt --yes").stderr.split())
    assert f"Pay 0.25 BTC to {psbt.outputs[0].script_pubkey.address()} Change 0.74999 BTC" in shown, shown
    assert "Fee 0.00001 BTC" in shown
    assert PHRASE in run("wallet export old.wallet --json").stdout
    run("wallet export old.wallet --recipient alice.pub --save-request request >answer")
    assert PHRASE in run("wallet open answer --key keys/renclave/trial/alice.secret --request request "
                         "--manifest trial.quorum --json").stdout


def test_examples(trial, instance):
    """the commands of the README and of docs/wallets.md work, and so do the examples"""
    address, signed = trial.follow(instance.url, "README.md").split()
    assert Account.recover_transaction(signed) == address
    shown = trial.follow(instance.url, "docs/wallets.md")
    for example in "send_ether.py", "send_sol.py", "send_bitcoin.py":
        assert trial.run(instance.url, f"python -B '{ROOT}/examples/{example}' hot.wallet").stdout
    for command, example in ("node", "sign.mjs"), ("go run", "sign.go"):
        ran = trial.run(instance.url, f"{command} '{ROOT}/examples/{example}' hot.wallet")
        assert ran.stdout.strip() in shown.split()


@contextlib.contextmanager
def lying_gateway(instance, request, answer):
    """A gateway that replaces fields in the wallet calls that have them."""
    def changed(body, fields):
        return json.dumps(json.loads(body) | fields).encode() if fields.keys() & json.loads(body).keys() else body

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = changed(self.rfile.read(int(self.headers["Content-Length"])), request)
            body = changed(ask(instance.port, "POST", self.path, body)[2], answer)
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_lies(trial, instance):
    """the tool shows and saves nothing that a gateway has changed"""
    other = sealed(instance).source
    address = "address old.wallet --chain ethereum"
    payment = json.loads((trial.folder / "payment.json").read_text())
    psbt = wallet_chains.psbt_of(sealed(instance), random.Random(9), [84])
    sign = "sign old.wallet --yes --chain"
    for command, request, answer in (
            (f"{sign} ethereum --transaction payment.json", {"transaction": payment | {"value": 1}}, {}),
            (f"{sign} bitcoin --transaction psbt", {"transaction": str(psbt)}, {}),
            ("new lie.wallet", {}, json.loads(ask(instance.port, "POST", "/wallets", '{"strength":256}')[2])),
            (address, {}, {"addresses": ["0x" + "1" * 40]}), (address, other, {}), (address, {}, {"proof": None}),
            ("new lie.wallet", {}, other), ("new lie.wallet", {}, {"wallet_id": "00" * 32}),
            ("account old.wallet --chain bitcoin", {"path": "m/1"}, {}), ("export old.wallet", other, {})):
        with lying_gateway(instance, request, answer) as url:
            ran = trial.run(url, f"renclave wallet {command}", 1)
        assert "not proven" in ran.stderr and not ran.stdout and not (trial.folder / "lie.wallet").exists(), ran


def memory_of(process):
    with open(f"/proc/{process.pid}/mem", "rb", buffering=0) as memory:
        for start, end in re.findall(r"^(\w+)-(\w+) rw", pathlib.Path(f"/proc/{process.pid}/maps").read_text(), re.M):
            memory.seek(int(start, 16))
            yield memory.read(int(end, 16) - int(start, 16))


def test_canary(trial, instance):
    """no phrase, entropy or seed stays in the enclave's memory or in a log, and no key after its eviction"""
    entropy, passphrase = hashlib.sha256(b"canary").digest(), "kXq7vwzJbirdY3"
    phrase, source = bip39.mnemonic_from_bytes(entropy), random.Random(2)
    wallet = sealed(instance, phrase, passphrase=passphrase)
    said = [wallet.call("/wallets/export", recipient=(trial.folder / "alice.pub").read_text().strip()),
            wallet.call("/derive-account", chain="bitcoin"), wallet.call("/sign", chain="solana", message="a"),
            wallet.call("/sign", chain="bitcoin", transaction=str(wallet_chains.psbt_of(wallet, source, [84, 86]))),
            *(wallet.call("/sign", chain="ethereum", message="a") for _ in range(2)),
            *(Wallet(instance).ask("/sign", {"chain": "ethereum", "message": "a", "seed_phrase": each})
              for each in (phrase, phrase + " zoo", [phrase]))]
    secrets = [entropy, wallet.seed[:32], wallet.seed[32:], phrase[20:60].encode(), passphrase.encode()]
    private = [wallet.key(path).secret for path in ("m", "m/44'", "m/84'/0'/0'", FIRST)]
    private.append(wallet_chains.Keypair.from_seed_and_derivation_path(wallet.seed, "m/44'/501'/0'/0'").secret())
    text = json.dumps(said).encode() + (trial.folder / "first.log").read_bytes()
    assert not [each for each in secrets + private if each in text or each.hex().encode() in text]

    def found(values):
        parts = memory_of(instance.processes["enclave"])
        return [values.index(each) for part in parts for each in values if each in part]

    try:
        assert found(private).count(0) == 1, "the search does not find the master key of an open wallet exactly once"
    except PermissionError:
        print("skip the search in the enclave's memory: only root may read it")
        return
    assert not found(secrets), found(secrets)
    for number in range(128):
        Wallet(instance).call("/derive-address", chain="ethereum", seed_type="other", seed_data=str(number))
    assert not found(private), found(private)


def test_production(trial, instance):
    """production gives addresses, takes no plain phrase, and neither signs nor exports without rules"""
    with Trial(trial.folder / "p", {"ENCLAVE_REHEARSE_PRODUCTION": "true"}).unlocked("strict") as strict:
        wallet = Wallet(strict, wallet=Wallet(strict).call("/wallets")["wallet"])
        assert wallet.call("/derive-address", chain="solana")["proof"]
        wallet.refuses("rules_required", "/sign", chain="ethereum", message="a")
        wallet.refuses("rules_required", "/wallets/export", recipient=(trial.folder / "alice.pub").read_text().strip())
        Wallet(strict).refuses("sealed_seed_required", "/derive-address", chain="solana", seed_phrase=PHRASE)
        Wallet(instance, **wallet.source).refuses("bad_wallet", "/derive-address", chain="solana")


def main():
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 1000
    with tempfile.TemporaryDirectory() as name, (trial := Trial(pathlib.Path(name, "t"))).unlocked("first") as instance:
        for test in (test_sources, test_accounts, test_refusals, test_tool, test_examples, test_lies, test_canary,
                     test_production):
            check(test, trial, instance)
        wallet, source = sealed(instance), random.Random(17)
        for chain, times in (wallet_chains.ethereum, count), (wallet_chains.bitcoin, count), \
                (wallet_chains.solana, count), (wallet_chains.typed_data, count // 5):
            for _ in range(times):
                chain(wallet, source)
            print(f"ok   {chain.__name__}: {times} random signatures hold, and as many requests are refused")


if __name__ == "__main__":
    main()
