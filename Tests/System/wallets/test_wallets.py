# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test wallets with real instances and the tool, against libraries that others wrote."""

import contextlib
import hashlib
import http.server
import json
import pathlib
import random
import re
import threading

import pytest
import wallet_chains
from calls import Wallet
from embit import bip39
from embit.descriptor import Descriptor, checksum
from eth_account import Account
from eth_keys import keys
from instances import ask
from run_length import TRANSACTIONS
from signer_process import run_example
from solders.pubkey import Pubkey
from solders.signature import Signature

PHRASE = bip39.mnemonic_from_bytes(hashlib.sha256(b"test-wallets").digest())
FIRST = "m/44'/60'/0'/0/0"
CACHE = 16


def sealed(instance, phrase=PHRASE, **more):
    return Wallet(instance, phrase, wallet=Wallet(instance).call("/wallets", seed_phrase=phrase)["wallet"], **more)


@pytest.fixture
def trial(folder, development_ceremony):
    return development_ceremony.copy(folder / "t")


@pytest.fixture
def instance(trial):
    """It has neither rules nor an audit log, and a small cache."""
    with trial.unlocked("first", WALLET_CACHE=str(CACHE)) as instance:
        yield instance


@pytest.fixture(scope="module")
def shared(share, development_ceremony):
    """Its folder has PHRASE as old.wallet."""
    shared = share(development_ceremony, has_audit_log=False)
    shared.run(shared.instance.url, f"echo {PHRASE} | renclave wallet import old.wallet --phrase-file -")
    return shared


@pytest.fixture
def wallet(shared):
    return sealed(shared.instance)


def test_every_source_gives_the_addresses_of_its_phrase_on_every_enclave_with_the_key(trial, instance):
    origin = {"seed_type": "hot", "seed_data": "1"}
    derived = [Wallet(instance, Wallet(instance).call("/generate-seed", **each)["seed_phrase"], **each) for each in (
        origin, origin | {"strength": 128}, origin | {"passphrase": "x"}, {"seed_type": "ho", "seed_data": "t1"})]
    own = sealed(instance)
    wallets = [*derived, own, *(Wallet(instance, PHRASE, passphrase=each, **own.source) for each in "ab"),
               Wallet(instance, PHRASE, seed_phrase=PHRASE),
               Wallet(instance, PHRASE, encrypted_seed_phrase=own.source["wallet"])]
    with trial.new_instance("second").running() as second:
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


@pytest.mark.parametrize("purpose", wallet_chains.SCRIPTS)
def test_the_descriptors_of_an_account_give_the_enclaves_addresses(wallet, purpose):
    account = wallet.call("/derive-account", path=f"m/{purpose}h/0h/0h")
    for branch, text in enumerate((account["descriptor"], account["change_descriptor"])):
        assert checksum.add_checksum(text.partition("#")[0]) == text
        assert wallet.call("/derive-address", path=f"m/{purpose}h/0h/0h/{branch}/0", count=100)["addresses"][::33] \
            == [Descriptor.from_string(text).derive(index).address() for index in range(0, 100, 33)]


@pytest.mark.parametrize("chain", ["litecoin", "dogecoin", "tron", "cosmos", "osmosis", "xrp", "stellar", "sui"])
def test_a_digest_has_a_valid_signature(wallet, chain):
    digest = bytes(range(32))
    key = bytes.fromhex(wallet.call("/derive-address", chain=chain)["public_key"])
    signature = bytes.fromhex(wallet.call("/sign", chain=chain, digest=digest.hex())["signature"])
    assert Signature(signature).verify(Pubkey(key), digest) if len(key) == 32 else \
        keys.Signature(signature).recover_public_key_from_msg_hash(digest).to_compressed_bytes() == key


@pytest.mark.parametrize("chain", [wallet_chains.ethereum, wallet_chains.bitcoin, wallet_chains.solana,
                                   wallet_chains.typed_data])
@pytest.mark.random
def test_random_signatures_hold_and_spoiled_requests_are_refused(wallet, chain):
    count, source = TRANSACTIONS, random.Random(17)
    for _ in range(count // 5 if chain is wallet_chains.typed_data else count):
        chain(wallet, source)


def test_a_bad_request_for_an_address_gets_its_reason_and_its_field(wallet, subtests):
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
        with subtests.test(reason=reason, field=field):
            assert wallet.refuses(reason, "/derive-address", **{"chain": "ethereum"} | fields)["field"] == field


def test_an_address_with_another_chains_coin_type_has_a_warning(wallet):
    assert "can't sign" in wallet.call("/derive-address", chain="bitcoin", path="m/84h/1h/0h/0/0")["hint"]


def test_calls_that_mean_nothing_are_refused(wallet):
    wallet.refuses("not_supported", "/derive-account", chain="solana")
    wallet.refuses("unknown_field", "/sign", chain="ethereum", message="a", digest="00")
    assert "/sign" in wallet.refuses("not_found", "/derive-key")["hint"]
    Wallet(wallet.instance).refuses("bad_phrase", "/wallets", sealed_phrase="00" * 200)


def test_large_messages_are_signed_up_to_the_limit_of_a_body_with_a_secret(wallet):
    for size in 129_000, 130_500, 131_100, 500_000:
        wallet.call("/sign", chain="ethereum", message="a" * size)
    wallet.call("/sign", chain="ethereum", message="a" * 129_000, passphrase="x")
    wallet.refuses("body_too_large", "/sign", chain="ethereum", message="a" * 131_100, passphrase="x")


def test_the_tool_imports_a_phrase_and_shows_its_addresses(trial, instance):
    def run(command, code=0):
        return trial.run(instance.url, f"renclave {command}", code)

    wallet = sealed(instance)
    trial.write("phrase", "\ufeff" + "\r\n".join(f"{n}. {word}" for n, word in enumerate(PHRASE.split(), 1)))
    imported = run("wallet import old.wallet --phrase-file phrase --chain solana")
    assert wallet.fingerprint.hex() in imported.stdout
    assert wallet.call("/derive-address", chain="solana")["address"] in imported.stderr
    trial.write("electrum", "true flame title cute mind divert fix enter garlic impulse crowd pig")
    assert "Electrum" in run("wallet import other.wallet --phrase-file electrum", 1).stderr
    assert "already exists" in run("wallet new old.wallet", 1).stderr
    assert "not a sealed wallet" in run("wallet address phrase --chain tron", 1).stderr
    assert run("wallet address old.wallet --chain tron").stdout.strip() == \
        wallet.call("/derive-address", chain="tron")["address"]
    assert wallet.call("/derive-account", chain="bitcoin")["descriptor"] in \
        run("wallet account old.wallet --chain bitcoin").stdout


@pytest.fixture
def run(shared):
    return lambda command, code=0: shared.run(shared.instance.url, f"renclave {command}", code)


def test_the_tool_shows_what_it_signs(shared, wallet, run):
    psbt = wallet_chains.psbt_of(wallet, random.Random(1), [84])
    (shared.folder / "psbt").write_bytes(psbt.serialize())
    assert not run("wallet sign old.wallet --chain bitcoin --transaction psbt", 2).stdout
    shown = " ".join(run("wallet sign old.wallet --chain bitcoin --transaction psbt --yes").stderr.split())
    assert f"Pay 0.25 BTC to {psbt.outputs[0].script_pubkey.address()} Change 0.74999 BTC" in shown, shown
    assert "Fee 0.00001 BTC" in shown


def test_the_tool_exports_the_phrase_that_it_imported(run):
    assert PHRASE in run("wallet export old.wallet --json").stdout
    run("wallet export old.wallet --recipient alice.pub --save-request request >answer")
    assert PHRASE in run("wallet open answer --key keys/renclave/trial/alice.secret --request request "
                         "--manifest trial.quorum --json").stdout


def test_an_export_opens_with_the_quorum_file_of_the_environment(shared, run):
    run("wallet export old.wallet --recipient alice.pub --save-request request >answer")
    command = "renclave wallet open answer --key keys/renclave/trial/alice.secret --request request --json"
    assert PHRASE in shared.run(shared.instance.url, f"RENCLAVE_QUORUM=trial.quorum {command}").stdout


def test_the_commands_of_the_trial_work(trial, instance):
    address, signed = trial.follow(instance.url, "docs/start/trial.md").split()
    assert Account.recover_transaction(signed) == address


def test_the_commands_of_the_page_on_wallets_and_the_examples_work(trial, instance, subtests):
    for page in "wallets", "signing":
        trial.follow(instance.url, f"docs/guides/{page}.md")
    trial.run(instance.url, "renclave wallet export hot.wallet")
    for example in "send_sol.py", "send_bitcoin.py":
        with subtests.test(example):
            assert run_example(trial, instance.url, example)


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


def test_the_tool_shows_and_saves_nothing_that_a_gateway_has_changed(shared, subtests):
    trial, instance = shared, shared.instance
    other = sealed(instance).source
    address = "address old.wallet --chain ethereum"
    payment = {"chainId": 1, "nonce": 0, "to": "0x" + "11" * 20, "value": 2, "gas": 21000, "gasPrice": 1}
    trial.write("payment.json", payment)
    (trial.folder / "psbt").write_bytes(wallet_chains.psbt_of(sealed(instance), random.Random(1), [84]).serialize())
    psbt = wallet_chains.psbt_of(sealed(instance), random.Random(9), [84])
    sign = "sign old.wallet --yes --chain"
    for command, request, answer in (
            (f"{sign} ethereum --transaction payment.json", {"transaction": payment | {"value": 1}}, {}),
            (f"{sign} bitcoin --transaction psbt", {"transaction": str(psbt)}, {}),
            ("new lie.wallet", {}, json.loads(ask(instance.port, "POST", "/wallets", '{"strength":256}')[2])),
            (address, {}, {"addresses": ["0x" + "1" * 40]}), (address, other, {}), (address, {}, {"proof": None}),
            ("new lie.wallet", {}, other), ("new lie.wallet", {}, {"wallet_id": "00" * 32}),
            ("account old.wallet --chain bitcoin", {"path": "m/1"}, {}), ("export old.wallet", other, {})):
        with subtests.test(command), lying_gateway(instance, request, answer) as url:
            ran = trial.run(url, f"renclave wallet {command}", 1)
            assert "Can't verify that the response came from the enclave" in ran.stderr, ran
            assert not ran.stdout and not (trial.folder / "lie.wallet").exists(), ran


def memory_of(process):
    with open(f"/proc/{process.pid}/mem", "rb", buffering=0) as memory:
        for start, end in re.findall(r"^(\w+)-(\w+) rw", pathlib.Path(f"/proc/{process.pid}/maps").read_text(), re.M):
            memory.seek(int(start, 16))
            yield memory.read(int(end, 16) - int(start, 16))


@pytest.fixture
def canary(trial, instance):
    """Use a wallet in every way. Gives the answers, its phrase and seed, and its keys, the master key first."""
    entropy, passphrase = hashlib.sha256(b"canary").digest(), "kXq7vwzJbirdY3"
    phrase, source = bip39.mnemonic_from_bytes(entropy), random.Random(2)
    wallet = sealed(instance, phrase, passphrase=passphrase)
    said = [wallet.call("/wallets/export", recipient=(trial.folder / "alice.pub").read_text().strip()),
            wallet.call("/derive-account", chain="bitcoin"), wallet.call("/sign", chain="solana", message="a"),
            wallet.call("/sign", chain="bitcoin", transaction=str(wallet_chains.psbt_of(wallet, source, [84, 86]))),
            *(wallet.call("/sign", chain="ethereum", message="a") for _ in range(2)),
            wallet.call("/sign/batch", requests=[{"chain": "ethereum", "message": "a"} | source for source in (
                {}, wallet.source, {"seed_phrase": phrase}, {"seed_phrase": phrase + " zoo"})]),
            *(Wallet(instance).ask("/sign", {"chain": "ethereum", "message": "a", "seed_phrase": each})
              for each in (phrase, phrase + " zoo", [phrase]))]
    secrets = [entropy, wallet.seed[:32], wallet.seed[32:], phrase[20:60].encode(), passphrase.encode()]
    private = [wallet.key(path).secret for path in ("m", "m/44'", "m/84'/0'/0'", FIRST)]
    private.append(wallet_chains.Keypair.from_seed_and_derivation_path(wallet.seed, "m/44'/501'/0'/0'").secret())
    return said, secrets, private


def test_no_phrase_entropy_seed_or_key_is_in_an_answer_or_a_log(trial, canary):
    said, secrets, private = canary
    text = json.dumps(said).encode() + (trial.folder / "first.log").read_bytes()
    assert not [each for each in secrets + private if each in text or each.hex().encode() in text]


def test_no_phrase_entropy_or_seed_stays_in_memory_and_no_key_after_its_eviction(instance, canary):
    _, secrets, private = canary

    def found(values):
        parts = memory_of(instance.processes["enclave"])
        return [values.index(each) for part in parts for each in values if each in part]

    try:
        assert found(private).count(0) == 1, "the search does not find the master key of an open wallet exactly once"
    except PermissionError:
        pytest.skip("only root may read the enclave's memory")
    assert not found(secrets), found(secrets)
    for number in range(2 * CACHE):  # as many are in use as are on the shelf
        Wallet(instance).call("/derive-address", chain="ethereum", seed_type="other", seed_data=str(number))
    assert not found(private), found(private)


def test_production_takes_no_plain_phrase_and_neither_signs_nor_exports_without_rules(trial, instance, ceremony):
    with ceremony.copy(trial.folder / "p").unlocked("strict") as strict:
        wallet = Wallet(strict, wallet=Wallet(strict).call("/wallets")["wallet"])
        assert wallet.call("/derive-address", chain="solana")["proof"]
        wallet.refuses("rules_required", "/sign", chain="ethereum", message="a")
        wallet.refuses("rules_required", "/wallets/export", recipient=(trial.folder / "alice.pub").read_text().strip())
        Wallet(strict).refuses("sealed_seed_required", "/derive-address", chain="solana", seed_phrase=PHRASE)
        Wallet(instance, **wallet.source).refuses("bad_wallet", "/derive-address", chain="solana")
