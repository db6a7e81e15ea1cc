# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An imported key works wherever a wallet does, under production's rules, and only on its own chain."""

import base64
import json
import pathlib
import re

import cbor2
import pytest
from approvers import Inbox, Office
from budget_trial import ether, left, load
from calls import SMALL, entries, payment
from eth_account import Account
from eth_account.messages import encode_defunct
from evm import typed
from imported_keys import (
    ADDRESSES,
    ETHEREUM,
    SECRET,
    SOLANA,
    TRON,
    WRITTEN,
    Importer,
    key_id,
    open_sealed_key,
    quorum_seed,
    traces,
)
from instances import ROOT
from json_servers import HostileGateway
from member_keys import envelope, open_envelope
from needs import needs_root
from solders.hash import Hash
from solders.keypair import Keypair
from solders.pubkey import Pubkey
from solders.system_program import transfer
from solders.transaction import Transaction
from tron_account import USDT, TronAccount
from tronpy.keys import PrivateKey

KEYS = "--key keys/renclave/trial/alice.secret keys/renclave/trial/carol.secret"
SAMPLES = ROOT / "Tests/Vectors/files/13/keys"
READERS = {"ethereum": lambda text: bytes(Account.from_key(text).key),
           "tron": lambda text: PrivateKey.fromhex(text).to_bytes(),
           "solana": lambda text: bytes(Keypair.from_base58_string(text).secret())}


class KeyOffice(Office):
    """SECRET is imported for each chain, through a gateway that keeps all traffic."""

    def __init__(self, shared, gateway):
        super().__init__(shared.members, shared.instance)
        self.gateway, self.answers = gateway, []
        for path in "/wallets", "/wallets/export", "/derive-address", "/sign":
            gateway.changes[path] = lambda answer: self.answers.append(answer) or answer
        self.importer = Importer(self.trial, gateway.url)
        self.files = {chain: self.importer.wallet(WRITTEN[chain], chain) for chain in ADDRESSES}
        load(self.members, self.instance, *self.rules())

    def rules(self):
        def rule(name, chain, **fields):
            return {"name": name, "callers": ["payouts"], "wallets": [key_id(chain)], "chain": chain} | fields

        return [rule("daily", "ethereum", chain_ids=[1], budgets=["daily"]),
                rule("large", "ethereum", chain_ids=[5], approvals=2),
                rule("small", "ethereum", chain_ids=[10], max_value="100", max_fee=str(10**16)),
                rule("mail", "ethereum", allows=["typed_data"], primary_type="Mail", domain={"name": "Post"},
                     arguments={"text": "any"}),
                *(rule(chain, chain, max_value="100", max_fee=str(10**9)) for chain in ("tron", "solana")),
                *(rule(f"messages on {chain}", chain, allows=["message"]) for chain in ADDRESSES),
                {"name": "export", "callers": ["payouts"], "wallets": [*map(key_id, ADDRESSES)], "allows": ["export"],
                 "recipients": [self.trial.public_key("alice")]}]

    def wallet_on(self, chain):
        return self.members.caller(self.instance, wallet=self.files[chain]["wallet"])

    def run(self, command, code=0):
        return self.trial.run(self.gateway.url, f"renclave {command}", code)

    def export(self, chain, options=""):
        self.run(f"wallet export {self.files[chain]['file']} --caller payouts.pem --recipient alice.pub "
                 "--save-request request >answer")
        return self.run("wallet open answer --key keys/renclave/trial/alice.secret --request request "
                        f"--quorum trial.quorum {options}")


@pytest.fixture(scope="module")
def office(share, ceremony):
    shared = share(ceremony)
    with HostileGateway(shared.instance).running() as gateway:
        yield KeyOffice(shared, gateway)


def signed_by_eth_account(request):
    return ETHEREUM.sign_transaction(request["transaction"] | {"value": int(request["transaction"]["value"])}) \
        .raw_transaction.to_0x_hex()


@pytest.mark.parametrize("chain", ADDRESSES)
def test_a_key_has_its_old_address_and_no_path(office, chain):
    answer = office.wallet_on(chain).call("/derive-address")
    assert (answer["address"], answer["chain"]) == (ADDRESSES[chain], chain) and "path" not in answer


def test_signatures_equal_those_of_eth_account(office):
    wallet, request = office.wallet_on("ethereum"), payment(chainId=10)
    assert wallet.call("/sign", **request)["signed_transaction"] == signed_by_eth_account(request)
    mail = typed("Mail", "string text", {"name": "Post"}, text="hello")
    for content, expected in (({"message": "hello"}, ETHEREUM.sign_message(encode_defunct(text="hello"))),
                              ({"typed_data": mail}, ETHEREUM.sign_typed_data(full_message=mail))):
        assert wallet.call("/sign", chain="ethereum", **content)["signature"].removeprefix("0x") == \
            expected.signature.hex()
    wallet.refuses("not_permitted", "/sign", **payment(101, chainId=10))


def test_signatures_equal_those_of_tronpy(office):
    account = TronAccount()
    account.key, account.address = TRON, ADDRESSES["tron"]
    transaction, wallet = account.payment(USDT, 100), office.wallet_on("tron")
    assert account.answer(transaction).items() <= wallet.call("/sign", chain="tron", transaction=transaction).items()
    wallet.refuses("not_permitted", "/sign", chain="tron", transaction=account.payment(USDT, 101))


def test_signatures_equal_those_of_solders(office):
    pay = transfer({"from_pubkey": SOLANA.pubkey(), "to_pubkey": Pubkey(bytes(range(32))), "lamports": 100})
    expected = Transaction.new_signed_with_payer([pay], SOLANA.pubkey(), [SOLANA], Hash(bytes(range(32))))
    answer = office.wallet_on("solana").call("/sign", chain="solana",
                                           transaction=base64.b64encode(expected.message_data()).decode())
    assert base64.b64decode(answer["signed_transaction"]) == bytes(expected)


def test_a_budget_counts_single_calls_and_batches(office):
    wallet, requests = office.wallet_on("ethereum"), [ether(4, 1), ether(4, 2), ether(1, 3)]
    wallet.call("/sign", **ether(3, 0))
    results = wallet.call("/sign/batch", requests=requests)["results"]
    assert [each.get("signed_transaction") or each["reason"] for each in results] == [
        signed_by_eth_account(requests[0]), "over_budget", signed_by_eth_account(requests[2])]
    assert left(office.instance) == ["2 ETH"]
    office.trial.run(office.instance.url, "renclave audit verify first.jsonl --head")


def test_members_approve_with_files_and_see_that_the_key_is_imported(office):
    wallet, request = office.wallet_on("ethereum"), payment(1, chainId=5)
    approvals = office.members.approvals(wallet.refuses("approval_required", "/sign", **request))
    screen = office.run("approve-operation wanted.json --as alice --yes").stderr
    assert re.search(r"(?m)^Imported ", screen) and "m/44" not in screen, screen
    assert wallet.call("/sign", **request, **approvals)["signed_transaction"] == signed_by_eth_account(request)


def test_members_approve_in_the_inbox_and_see_that_the_key_is_imported(office):
    wallet, request = office.wallet_on("ethereum"), payment(2, chainId=5)
    waiting = wallet.refuses("approval_required", "/sign", **request)["request"]
    assert "Imported" in [line["label"] for line in Inbox(office.instance).text(waiting)["details"]]
    for name in "alice", "bob":
        office.trial.run(office.instance.url, f"renclave inbox approve {waiting} --as {name} --yes")
    signed = wallet.call("/sign", **request)
    assert signed["signed_transaction"] == signed_by_eth_account(request)
    assert entries(office.instance)[-1]["transaction_id"] == signed["transaction_id"]


@pytest.mark.parametrize(("route", "field", "fields"), [
    ("/sign", "chain", {"chain": "tron", "message": "a"}), ("/sign", "chain", {"chain": "xrp", "digest": "00" * 32}),
    ("/sign", "path", {"chain": "ethereum", "message": "a", "path": "m/44'/60'/0'/0/0"}),
    ("/sign", "passphrase", {"chain": "ethereum", "message": "a", "passphrase": "x"}),
    ("/derive-address", "chain", {"chain": "bitcoin"}), ("/derive-address", "chain", {"chain": "solana"}),
    ("/derive-address", "path", {"path": "m/44'/60'/0'/0/1"}), ("/derive-address", "count", {"count": 2}),
    ("/derive-address", "passphrase", {"passphrase": "x"}), ("/derive-account", None, {"chain": "ethereum"})])
def test_a_key_refuses_other_chains_paths_passphrases_and_accounts(office, route, field, fields):
    answer = office.wallet_on("ethereum").refuses("not_supported", route, **fields)
    assert field in (None, answer.get("field"))


def test_a_batch_refuses_the_other_chains_of_a_key(office):
    requests = [{"chain": chain, "message": "a"} for chain in ("ethereum", "tron", "solana")]
    assert [each.get("reason") for each in office.wallet_on("tron").call("/sign/batch", requests=requests)["results"]] \
        == ["not_supported", None, "not_supported"]


def test_a_sealed_key_does_not_open_for_another_chain_or_as_a_phrase(office):
    text = office.files["ethereum"]["wallet"]
    office.wallet_on("ethereum").call("/derive-address")
    for mark, chain in ("rk1_tron_", "tron"), ("rk1_solana_", "solana"), ("rk1_xrp_", "xrp"), ("rw1_", "ethereum"):
        changed = office.members.caller(office.instance, wallet=text.replace("rk1_ethereum_", mark))
        changed.refuses("bad_wallet", "/derive-address", chain=chain)
        office.trial.write("changed.wallet", changed.source["wallet"])
        assert not office.run(f"recover trial.quorum changed.wallet {KEYS}", 1).stdout


def test_a_program_imports_without_the_tool_and_the_enclave_checks_its_key(office):
    wallet = office.members.caller(office.instance, label="own")
    live = cbor2.loads(cbor2.loads(base64.b64decode(entries(office.instance)[0]["document"]))[2])["public_key"]

    def sealed(key, chain):
        return envelope(json.dumps({"private_key": key, "chain": chain}).encode(), live).hex()

    assert wallet.call("/wallets", sealed_key=sealed(SECRET.hex(), "tron"))["wallet_id"] == key_id("tron")
    for key, chain in ("00" * 32, "ethereum"), ("ff" * 32, "tron"), ("11" * 31, "solana"), (SECRET.hex(), "bitcoin"):
        assert wallet.refuses("bad_phrase", "/wallets", sealed_key=sealed(key, chain))["field"] == "sealed_key"


@pytest.mark.parametrize("chain", ADDRESSES)
def test_export_and_recover_give_the_key_as_its_library_and_the_tool_take_it(office, chain):
    exported, as_json = office.export(chain), office.export(chain, "--json").stdout
    recovered = office.trial.run("", f"renclave recover trial.quorum {office.files[chain]['file']} {KEYS}")
    assert READERS[chain](exported.stdout.strip()) == SECRET and recovered.stdout == exported.stdout
    assert ADDRESSES[chain] in exported.stderr and ADDRESSES[chain] in recovered.stderr
    assert json.loads(as_json) == {"private_key": exported.stdout.strip(), "chain": chain, "address": ADDRESSES[chain]}
    for text in exported.stdout, as_json:
        assert office.importer.wallet(text, chain, options="--caller payouts.pem")["wallet_id"] == key_id(chain)
    sealed = bytes.fromhex(json.loads((office.trial.folder / "answer").read_text())["sealed_phrase"])
    assert json.loads(open_envelope(sealed, office.trial.folder / "keys/renclave/trial/alice.secret")) == {
        "private_key": SECRET.hex(), "chain": chain}


def test_a_key_is_exported_only_to_a_recipient_in_the_rules(office):
    office.wallet_on("tron").refuses("not_permitted", "/wallets/export", recipient=office.trial.public_key("bob"))


def test_without_rules_a_trial_exports_a_key_to_the_screen(share, development_ceremony):
    shared = share(development_ceremony)
    file = Importer(shared, shared.instance.url).wallet(WRITTEN["solana"], "solana")["file"]
    assert shared.run(shared.instance.url, f"renclave wallet export {file}").stdout == f"{SOLANA}\n"


def test_every_copy_of_the_rules_is_a_backup_of_the_wallets_that_it_names(office):
    def recover(wallet, code=0):
        return office.trial.run("", f"renclave recover trial.quorum {wallet} {KEYS}", code)

    names = [{"name": chain, "wallet": file["wallet"], "wallet_id": file["wallet_id"]}
             for chain, file in office.files.items()]
    office.trial.write("ended.json", office.members.document(
        SMALL, valid_until="2020-01-01",
        wallets=[*names, {"name": "fees", "seed_type": "hot", "seed_data": "1", "strength": 128}]))
    assert recover("tron --rules ended.json").stdout == f"{SECRET.hex()}\n"
    assert recover("fees --rules ended.json").stdout == recover("--type hot --data 1 --strength 128").stdout
    assert "Available wallets: ethereum, fees, solana, tron" in recover("cold --rules ended.json", 1).stderr
    assert "doesn't match this quorum's key" in recover(f"fees --rules {SAMPLES}/rules.json", 1).stderr


@pytest.mark.parametrize("chain", ADDRESSES)
def test_sealed_keys_of_version_13_have_the_documented_bytes_and_still_open(trial, chain):
    members = SAMPLES / "alice.secret", SAMPLES / "bob.secret"
    file = json.loads((SAMPLES / f"{chain}.wallet").read_text())
    assert open_sealed_key(file["wallet"], quorum_seed(SAMPLES / "trial.quorum", *members), "trial") == (
        chain, SECRET, "sample")
    assert file["wallet_id"] == key_id(chain)
    for wallet in f"{SAMPLES}/{chain}.wallet", f"{chain} --rules {SAMPLES}/rules.json":
        ran = trial.run("", f"renclave recover {SAMPLES}/trial.quorum {wallet} --key {members[0]} {members[1]}")
        assert READERS[chain](ran.stdout.strip()) == SECRET


def test_a_new_sealed_key_has_the_documented_bytes(office):
    folder = office.trial.folder
    seed = quorum_seed(folder / "trial.quorum", *(folder / f"keys/renclave/trial/{n}.secret" for n in ("bob", "carol")))
    for chain, file in office.files.items():
        assert open_sealed_key(file["wallet"], seed, "trial") == (chain, SECRET, "")


@pytest.fixture
def used(office):
    """Each key has been imported and exported, and has signed."""
    for chain, file in office.files.items():
        office.export(chain)
        office.run(f"wallet sign {file['file']} --chain {chain} --message a --caller payouts.pem --yes")
        office.wallet_on(chain).call("/sign/batch", requests=[{"chain": chain, "message": "a"}] * 2)
    return office


def test_no_key_is_in_the_traffic_of_the_gateway_or_in_a_log(used):
    assert any(b"sealed_key" in body for _, body in used.gateway.bodies)
    logs = [file.read_bytes() for file in used.trial.folder.glob("first.[lj]*")]
    texts = [json.dumps(used.answers).encode(), *(body for _, body in used.gateway.bodies), *logs]
    assert not [each for each in traces() for text in texts if each in text]


def regions(process):
    """The writable memory, and for each part whether it is locked."""
    maps = pathlib.Path(f"/proc/{process.pid}/smaps").read_text()
    with open(f"/proc/{process.pid}/mem", "rb", buffering=0) as memory:
        for start, end, flags in re.findall(r"^([0-9a-f]+)-([0-9a-f]+) rw.*?^VmFlags:(.*?)$", maps, re.M | re.S):
            memory.seek(int(start, 16))
            yield memory.read(int(end, 16) - int(start, 16)), "lo" in flags.split()


@needs_root("only root may read the enclave's memory")
def test_no_key_is_in_the_enclaves_ordinary_memory_or_in_the_gateways(used):
    def found(name):
        return {(each, is_locked) for part, is_locked in regions(used.instance.processes[name])
                for each in traces() if each in part}

    in_enclave = found("enclave")
    assert in_enclave == {(SECRET[:16], True), (SECRET[16:], True)}, "only the keys of open wallets may be there"
    assert not found("gateway")
