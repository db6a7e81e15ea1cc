# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`renclave wallet import --key-file` reads what other programs write, and says what is wrong with the rest."""

import hashlib
import itertools
import json
import unicodedata

import pytest
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from embit import bip32, bip39, ec
from eth_account import Account
from eth_keys.constants import SECPK1_N
from eth_utils import keccak
from imported_keys import ADDRESSES, SECRET, SOLANA, WRITTEN, Importer, key_id, traces
from instances import ROOT
from json_servers import HostileGateway
from solders.keypair import Keypair
from solders.pubkey import Pubkey
from terminal import run_at_terminal

HEX, BASE58, PHRASE = SECRET.hex(), str(SOLANA), bip39.mnemonic_from_bytes(bytes(range(16)))
VECTORS = json.loads((ROOT / "Tests/Vectors/wallets/keystores.json").read_text())
SCRYPT, PBKDF2 = (Account.encrypt(SECRET, "open up", kdf, 16) for kdf in ("scrypt", "pbkdf2"))


@pytest.fixture(scope="module")
def shared(share, ceremony):
    return share(ceremony)


@pytest.fixture
def importer(shared):
    return Importer(shared, shared.instance.url)


@pytest.fixture
def offline(shared):
    """Without a gateway, so a message about the key shows that nothing was sent before it."""
    return Importer(shared, "http://127.0.0.1:1")


def changed(keystore, **fields):
    """With other fields in its object `crypto`, or in `kdfparams` if they are there."""
    crypto = keystore["crypto"]
    parameters = {name: fields.pop(name) for name in crypto["kdfparams"].keys() & fields.keys()}
    return keystore | {"crypto": crypto | fields | {"kdfparams": crypto["kdfparams"] | parameters}}


def encrypted(plain, iv=bytes(16)):
    """A keystore without an address, for any bytes. Its password is that of PBKDF2."""
    parameters = PBKDF2["crypto"]["kdfparams"]
    derived = hashlib.pbkdf2_hmac("sha256", b"open up", bytes.fromhex(parameters["salt"]), parameters["c"])
    text = Cipher(algorithms.AES(derived[:16]), modes.CTR(iv.rjust(16, b"\0"))).encryptor().update(plain)
    return changed(PBKDF2, cipherparams={"iv": iv.hex()}, ciphertext=text.hex(),
                   mac=keccak(derived[16:] + text).hex()) | {"address": None}


@pytest.mark.parametrize("chain", ADDRESSES)
def test_the_tool_shows_the_address_of_a_key_and_warns_of_its_old_copies(importer, chain):
    ran, file = importer.run(WRITTEN[chain], chain, options="--label old")
    wallet = json.loads(file.read_text())
    assert (wallet["chain"], wallet["address"], wallet["wallet_id"], wallet["label"]) == (
        chain, ADDRESSES[chain], key_id(chain), "old")
    assert wallet["wallet"].startswith(f"rk1_{chain}_") and file.stat().st_mode & 0o777 == 0o600
    assert f"Address    {ADDRESSES[chain]}" in ran.stdout and "can bypass your limits" in ran.stderr


@pytest.mark.parametrize("text", [
    f"0X{HEX.upper()}", f"\ufeff0x{HEX}\r\n", f" '{HEX}' \n\n", f"\u201c{HEX}\u201d", f"\u00a0{HEX}\u200b\r",
    f"PRIVATE_KEY=0x{HEX}\n", f'# payouts\nexport PRIVATE_KEY="0x{HEX}" # old\n', f"$env:KEY = '{HEX}';",
    f"Private key: 0x{HEX}", f'  "privateKey": "0x{HEX}",\n', f"{HEX[:60]}\n{HEX[60:]}\n",
    json.dumps({"address": ADDRESSES["ethereum"], "private_key": HEX}, indent=2), f"00{HEX}", f"0x00{HEX}",
    json.dumps([{"address": ADDRESSES["ethereum"], "private_key": f"0x{HEX}"}], indent=2)])
def test_a_hexadecimal_key_gives_one_wallet_however_it_is_saved(importer, text):
    assert importer.wallet(text)["wallet_id"] == key_id("ethereum")


@pytest.mark.parametrize("text", [
    BASE58, f'\ufeffSOLANA_KEY="{BASE58}"\r\n', f"KEYPAIR='{SOLANA.to_json()}'\n",
    json.dumps([*bytes(SOLANA)], indent=2).replace("\n", "\r\n")])
def test_a_keypair_gives_one_wallet_however_it_is_saved(importer, text):
    assert importer.wallet(text, "solana")["wallet_id"] == key_id("solana")


@pytest.mark.parametrize("text", [str(Pubkey(SECRET)), HEX, str([*SECRET])])
def test_a_solana_secret_of_32_bytes_is_imported_only_on_request(importer, text):
    assert "--secret-seed" in importer.refusal(text, "solana")
    assert importer.wallet(text, "solana", options="--secret-seed")["wallet_id"] == key_id("solana")


def test_a_keystore_may_have_an_empty_salt(importer):
    for kdf in "scrypt", "pbkdf2":
        keystore = changed(Account.encrypt(SECRET, "open up", kdf, 16), salt="")
        cost = keystore["crypto"]["kdfparams"]
        derived = hashlib.pbkdf2_hmac("sha256", b"open up", b"", 16) if kdf == "pbkdf2" else hashlib.scrypt(
            b"open up", salt=b"", n=cost["n"], r=cost["r"], p=cost["p"], dklen=32)
        text = Cipher(algorithms.AES(derived[:16]), modes.CTR(bytes(16))).encryptor().update(SECRET)
        keystore = changed(keystore, cipherparams={"iv": "00" * 16}, ciphertext=text.hex(),
                           mac=keccak(derived[16:] + text).hex())
        assert importer.wallet(keystore, password="open up")["address"] == ADDRESSES["ethereum"]


def test_an_evm_chain_goes_by_its_own_name_and_signs_no_other_chains_transaction(shared, importer):
    wallet, url = importer.wallet(HEX, "base"), shared.instance.url
    assert wallet["wallet_id"] == key_id("ethereum")
    assert wallet["address"] in shared.run(url, f"renclave wallet address {wallet['file']} --chain base").stdout
    file = importer.write({"chainId": 1, "nonce": 0, "gas": 21000, "gasPrice": 1, "to": wallet["address"]})
    command = f"renclave wallet sign {wallet['file']} --chain base --transaction {file} --yes"
    assert "This request is for Ethereum, but --chain is Base" in shared.run(url, command, 1).stderr


def test_zeros_in_front_are_part_of_a_key(importer):
    secret = bytes(2) + SECRET[2:]
    assert importer.wallet(str(Keypair.from_seed(secret)), "solana")["wallet_id"] == key_id("solana", secret)
    # Old versions of geth drop them from the key, and those of eth-keyfile from the counter.
    for content in secret.hex(), encrypted(secret[1:]), encrypted(secret[2:]), encrypted(secret, b"\x07" * 15):
        assert importer.wallet(content, password="open up")["wallet_id"] == key_id("ethereum", secret)


@pytest.mark.parametrize("name", VECTORS)
def test_the_keystores_of_the_standard_give_their_key(importer, name):
    vector = VECTORS[name]
    assert importer.wallet(vector["json"], password=vector["password"])["address"] == \
        Account.from_key(vector["key"]).address


@pytest.mark.parametrize(("keystore", "chain", "password"), [
    (SCRYPT, "ethereum", "open up\n"), (PBKDF2, "ethereum", "\ufeffopen up\r\n\r\n"), (SCRYPT, "tron", "open up"),
    ("\ufeff" + json.dumps(SCRYPT, indent=2).replace('"crypto"', '"Crypto"'), "ethereum", "open up"),
    (f"KEYSTORE='{json.dumps(PBKDF2)}'", "ethereum", "open up"),
    (SCRYPT | {"address": ADDRESSES["tron"]}, "tron", "open up"),
    (SCRYPT | {"address": "41" + SCRYPT["address"]}, "tron", "open up"),
    (Account.encrypt(SECRET, "", "scrypt", 16), "ethereum", ""),
    (Account.encrypt(SECRET, "", "pbkdf2", 16), "ethereum", "\n"),
    (Account.encrypt(SECRET, " 'a' #b ", "scrypt", 16), "ethereum", " 'a' #b \n"),
    *((Account.encrypt(SECRET, unicodedata.normalize(form, "cl\u00e9"), "scrypt", 16), "ethereum", "cle\u0301")
      for form in ("NFD", "NFKC"))], ids=itertools.count())
def test_the_keystores_of_eth_account_give_their_key(importer, keystore, chain, password):
    assert importer.wallet(keystore, chain, password)["address"] == ADDRESSES[chain]


def test_a_key_and_a_password_can_be_typed_and_are_not_shown(shared, importer):
    def typed(name, key_file, question, answer):
        command = ["renclave", "wallet", "import", name, "--key-file", key_file, "--chain", "ethereum"]
        code, shown = run_at_terminal(command, shared.environment(shared.instance.url), shared.folder,
                                      [(f"{question} (not shown): ", answer)])
        assert code == 0 and ADDRESSES["ethereum"] in shown and answer not in shown, shown

    typed("typed.wallet", "-", "key", HEX)
    typed("asked.wallet", importer.write(SCRYPT), "Keystore password", "open up")


def test_a_key_can_come_from_a_variable(shared):
    ran = shared.run(shared.instance.url, f"export KEY={HEX}; printenv KEY | "
                                                "renclave wallet import piped.wallet --key-file - --chain tron --json")
    assert json.loads(ran.stdout)["address"] == ADDRESSES["tron"]


BITCOIN = bip32.HDKey.from_seed(SECRET)
BAD_KEYS = [
    ("00" * 32, "ethereum", "out of range"), (f"{SECPK1_N:x}", "tron", "out of range"),
    (HEX[1:], "ethereum", "64 hexadecimal digits"), (HEX + "00", "ethereum", "64 hexadecimal digits"),
    (HEX[:-1] + "g", "ethereum", "not in a supported format"),
    ("# no key\n", "ethereum", "doesn't contain a key"),
    (f"{HEX}\n{HEX}\n", "ethereum", "several values"), (f"PORT=80\nKEY={HEX}\n", "ethereum", "several values"),
    (f"KEY={HEX}\nOTHER={'11' * 32}", "ethereum", "several values"),
    (f"My keystore:\n```\n{json.dumps(SCRYPT, indent=1)}\n```", "ethereum", "other text besides the key"),
    (HEX.encode("utf-16"), "ethereum", "UTF-16"), (SECRET, "ethereum", "not UTF-8"),
    (str([*SECRET, *bytes(Keypair.from_seed(bytes(32)).pubkey())]), "solana", "doesn't match its secret key"),
    (str([*SECRET, 1]), "solana", "64 numbers"), (str([256, *bytes(SOLANA)[1:]]), "solana", "64 numbers"),
    (SOLANA.to_json()[:-9], "solana", "truncated or damaged"),
    (json.dumps([{"private_key": HEX}] * 2), "tron", "several values"), (f"01{HEX}", "tron", "64 hexadecimal"),
    (BASE58, "ethereum", "--chain solana"), (SOLANA.to_json(), "tron", "--chain solana"),
    *((address, chain, "an address") for chain, address in ADDRESSES.items()),
    (ec.PrivateKey(SECRET).wif(), "ethereum", "Bitcoin key"), (BITCOIN.to_base58(), "ethereum", "Move the funds"),
    (ec.PrivateKey(SECRET, compressed=False).wif(), "tron", "Move the funds"),
    (ec.PrivateKey(SECRET).wif(), "bitcoin", "Move the funds"), (BITCOIN.to_public().to_base58(), "tron", "public key"),
    (PHRASE, "ethereum", "a seed phrase, not a key"), (f'MNEMONIC="{PHRASE}"', "solana", "a seed phrase, not a key"),
    ("".join(f"{n}. {word}\n" for n, word in enumerate(PHRASE.split(), 1)), "tron", "a seed phrase, not a key"),
    ({"wallet": "rk1_tron_AAAA"}, "tron", "don't need to import")]


@pytest.mark.parametrize(("content", "chain", "words"), BAD_KEYS, ids=itertools.count())
def test_a_bad_key_gets_its_own_message(offline, content, chain, words):
    assert words in offline.refusal(content, chain)


@pytest.mark.parametrize(("keystore", "words"), [
    (changed(SCRYPT, n=2**21, r=8), "more than 1 GiB of memory"), (changed(SCRYPT, n=2**63, r=2**63), "of memory"),
    (changed(SCRYPT, n=2**18, r=8, p=9), "too long to decrypt"),
    (changed(SCRYPT, n=2, r=1, p=2**23), "too long to decrypt"),
    (changed(PBKDF2, c=10_000_001), "too long to decrypt"), (changed(SCRYPT, n=1000), '"n" is missing or invalid'),
    (changed(SCRYPT, r=0), '"r"'), (changed(SCRYPT, dklen=16), '"dklen"'), (changed(SCRYPT, mac="00"), '"mac"'),
    (changed(SCRYPT, ciphertext="00" * 80), '"ciphertext"'), (changed(SCRYPT, cipher="aes-128-cbc"), "aes-128-ctr"),
    (changed(PBKDF2, prf="hmac-sha1"), "must use aes-128-ctr"), (SCRYPT | {"version": 4}, "Only version 3"),
    (json.dumps(SCRYPT)[:-20], "truncated or damaged")], ids=itertools.count())
def test_a_keystore_is_checked_before_its_password_is_needed(offline, keystore, words):
    assert words in offline.refusal(keystore)


@pytest.mark.parametrize(("keystore", "password", "words"), [
    (SCRYPT, "open up ", "password is wrong"), (PBKDF2, "", "password is wrong"),
    (SCRYPT | {"address": "11" * 20}, "open up", "doesn't match its key"),
    (changed(SCRYPT, cipherparams={"iv": "11" * 16}), "open up", "doesn't match its key"),
    (encrypted(b"\xff" * 32), "open up", "out of range")], ids=itertools.count())
def test_a_keystore_that_does_not_give_its_key_gets_its_own_message(offline, keystore, password, words):
    refusal = offline.refusal(keystore, password=password)
    assert words in refusal and "open up" not in refusal


def test_options_that_do_not_fit_a_key_are_refused(offline):
    assert "not for solana" in offline.refusal(SCRYPT, "solana")
    assert "--password-file" in offline.refusal(SCRYPT, code=2)
    assert "any EVM chain" in offline.refusal(HEX, "gnosis", code=2)
    assert "--chain solana" in offline.refusal(HEX, options="--secret-seed", code=2)
    for options, words in (("--passphrase-file none", "has no passphrase"),
                           ("--language czech", "only to a seed phrase"),
                           ("--phrase-file none", "only to a seed phrase"),
                           ("--insecure-development", "verified enclave")):
        assert words in offline.refusal(HEX, options=options, code=2)
    for options in f"--key-file {HEX} --chain tron", "--chain tron", "--key-file none":
        assert HEX not in offline.trial.run(offline.url, f"renclave wallet import a.wallet {options}", 2).stderr


def test_a_key_that_is_given_as_a_phrase_is_told_of_the_option_for_keys(shared, importer):
    command, environment = "renclave wallet import no.wallet", shared.environment(shared.instance.url)
    said = [shared.run(shared.instance.url, f"{command} --phrase-file {importer.write(content)}", 1).stderr
            for content in (HEX, f"KEY=0x{HEX}", SCRYPT, BASE58, SOLANA.to_json(), ec.PrivateKey(SECRET).wif())]
    said.append(run_at_terminal(command.split(), environment, shared.folder, [("empty line): ", BASE58)])[1])
    for text in said:
        assert "--key-file" in text and not [each for each in traces() if each in text.encode()], text


def test_nothing_is_saved_that_a_gateway_has_changed(shared, importer, subtests):
    other = importer.wallet("11" * 32)
    with HostileGateway(shared.instance).running() as gateway:
        for path, fields in (("/wallets", {"wallet": other["wallet"]}), ("/wallets", {"wallet_id": other["wallet_id"]}),
                             ("/wallets", {"proof": None}), ("/derive-address", {"address": other["address"]}),
                             ("/derive-address", {"proof": None})):
            with subtests.test(path, fields=[*fields]):
                gateway.changes = {path: lambda answer, fields=fields: answer | fields}
                refusal = Importer(shared, gateway.url).refusal(HEX)
                assert "Can't verify that the response came from the enclave" in refusal
