# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Wallets have names in the rules: the enclave checks them, and the tool takes them. Under production's rules."""

import csv
import io
import json

import pytest
from approvers import Inbox, KeyHolder
from calls import Wallet, entries, payment
from eth_account import Account
from eth_account.messages import encode_defunct
from instances import ROOT
from json_servers import HostileGateway
from named_wallets import caller, create, import_key
from solders.keypair import Keypair

OLD, SOL, DORA = Account.from_key(b"\x11" * 32), Keypair.from_seed(b"\x22" * 32), KeyHolder("dora")
FEES = {"name": "fees", "seed_type": "hot", "seed_data": "1"}
SPARE = {"name": "spare", "seed_type": "cold", "seed_data": "1", "strength": 128}
NAMED = {"callers": ["payouts"], "wallets": ["hot", "fees", "old"], "chain": "ethereum"}
RULES = [NAMED | {"name": "small", "allows": ["transaction", "message"], "max_value": "100", "max_fee": str(10**16)},
         NAMED | {"name": "large", "chain_ids": [1], "approvals": 1, "approvers": ["dora"]},
         NAMED | {"name": "solana", "wallets": ["hot", "sol"], "chain": "solana", "allows": ["message"]},
         {"name": "backup", "callers": ["payouts"], "wallets": ["hot"], "allows": ["export"], "approvals": 2,
          "recipients": [DORA.entry["public_key"]]}]
HELLO = {"chain": "ethereum", "message": "hello"}


@pytest.fixture(scope="module")
def company(share, ceremony):
    company = share(ceremony)
    company.members.load(company.instance)
    company.hot, company.other = create(company, "hot"), create(company, "other")
    company.old = import_key(company, "old", OLD.key, "ethereum")
    company.sol = import_key(company, "sol", SOL.secret(), "solana")
    company.wallets = [company.hot, FEES, company.old, company.sol, SPARE]
    company.load = lambda wallets: company.members.load(company.instance, *RULES, wallets=wallets,
                                                        approvers=[DORA.entry])
    company.load(company.wallets)
    company.api = caller(company)
    company.tool = lambda words, code=0, url=company.instance.url: company.run(url, f"renclave {words}", code)
    return company


@pytest.fixture
def gateway(company):
    with HostileGateway(company.instance).running() as gateway:
        yield gateway


def address(company, chain="ethereum", **source):
    return company.api.call("/derive-address", chain=chain, **source)["address"]


def signer_of(signature):
    return Account.recover_message(encode_defunct(text="hello"), signature=bytes.fromhex(signature.removeprefix("0x")))


# The enclave

def test_rules_with_a_false_entry_are_refused_and_change_nothing(company, development_ceremony, folder, subtests):
    with development_ceremony.copy(folder / "t").unlocked("foreign") as instance:
        foreign = {name: Wallet(instance).call("/wallets")[name] for name in ("wallet", "wallet_id")}
    extra = company.other | {"name": "extra"}
    cases = {
        "wrong id": (extra | {"wallet_id": "11" * 32}, "wallets[5].wallet_id"),
        "foreign text": (extra | foreign, "wallets[5].wallet"),
        "other chain": (extra | {"wallet": company.old["wallet"].replace("ethereum", "tron")}, "wallets[5].wallet"),
        "passphrase": (create(company, "extra", passphrase="secret"), "wallets[5].wallet_id"),
        "same wallet": (company.hot | {"name": "extra"}, "wallets[5]"),
        "same derived wallet": (FEES | {"name": "extra", "strength": 256}, "wallets[5]"),
        "same name": (company.other | {"name": "hot"}, "wallets[5]"),
        "name of a file": (company.other | {"name": "hot.wallet"}, "wallets[5].name"),
    }
    before = address(company, wallet_name="hot")
    for name, (entry, field) in cases.items():
        with subtests.test(name):
            document = company.members.document(*RULES, wallets=[*company.wallets, entry], approvers=[DORA.entry])
            body = company.members.approved(document | {"version": company.members.version + 1})
            assert Wallet(company.instance).refuses("bad_rules", "/rules", **body)["field"] == field
    assert json.loads(company.tool("wallet list --json").stdout)["rules_version"] == company.members.version
    assert address(company, wallet_name="hot") == before
    company.api.refuses("bad_wallet", "/derive-address", chain="ethereum", wallet_name="extra")


def test_a_rule_with_a_name_is_for_that_wallet_however_a_request_gives_it(company):
    for name, source in (("hot", {"wallet": company.hot["wallet"]}), ("old", {"wallet": company.old["wallet"]}),
                         ("fees", {"seed_type": "hot", "seed_data": "1"})):
        by_name = company.api.call("/sign", wallet_name=name, **HELLO)["signature"]
        assert company.api.call("/sign", **source, **HELLO)["signature"] == by_name
        assert signer_of(by_name) == address(company, **source)
        assert [entry["wallet_name"] for entry in entries(company.instance)[-2:]] == [name] * 2


def test_it_is_for_no_sibling_strength_or_passphrase(company):
    fees = {"seed_type": "hot", "seed_data": "1"}
    for source in (fees | {"seed_data": "2"}, fees | {"strength": 128}, fees | {"passphrase": "x"},
                   {"wallet": company.hot["wallet"], "passphrase": "x"}, {"wallet": company.other["wallet"]},
                   {"wallet_name": "spare"}):
        company.api.refuses("not_permitted", "/sign", **source, **HELLO)


def test_a_name_must_be_known_and_stand_alone(company):
    for name in "cold", "HOT":
        assert company.api.refuses("bad_wallet", "/sign", wallet_name=name, **HELLO)["field"] == "wallet_name"
    for more in {"passphrase": "x"}, {"wallet": company.other["wallet"]}, {"strength": 128}:
        company.api.refuses("unknown_field", "/sign", wallet_name="hot", **more, **HELLO)
    for name in "hot", "fees":
        company.api.refuses("bad_wallet", "/sign", wallet_name=name, wallet_id=company.other["wallet_id"], **HELLO)
    company.api.call("/sign", wallet_name="hot", wallet_id=company.hot["wallet_id"], **HELLO)


def test_a_batch_and_its_requests_take_names(company):
    requests = [HELLO, *(HELLO | {"wallet_name": name} for name in ("old", "cold", "spare"))]
    first, second, *refused = company.api.call("/sign/batch", wallet_name="fees", requests=requests)["results"]
    assert signer_of(first["signature"]) == address(company, wallet_name="fees")
    assert signer_of(second["signature"]) == OLD.address
    assert [each["reason"] for each in refused] == ["bad_wallet", "not_permitted"]


def test_without_a_caller_only_the_first_address_of_a_name_is_given(company):
    anyone = Wallet(company.instance, wallet_name="hot", chain="ethereum")
    assert anyone.call("/wallets/address")["address"] == address(company, wallet_name="hot")
    anyone.refuses("caller_required", "/derive-address")
    anyone.refuses("older_rules", "/wallets/address", rules_hash="00" * 32)
    for more in {"path": "m/44'/60'/0'/0/1"}, {"count": 2}, {"seed_type": "hot"}:
        anyone.refuses("unknown_field", "/wallets/address", **more)


# The tool

def test_a_member_without_a_callers_key_lists_the_wallets(company):
    listed = json.loads(company.tool("wallet list --json").stdout)["wallets"]
    hot = {chain: address(company, chain, wallet=company.hot["wallet"]) for chain in ("ethereum", "solana")}
    assert listed == [
        {"name": "hot", "kind": "sealed", "wallet_id": company.hot["wallet_id"], "addresses": hot},
        FEES | {"kind": "derived", "strength": 256, "addresses": {"ethereum": address(company, wallet_name="fees")}},
        {"name": "old", "kind": "imported", "wallet_id": company.old["wallet_id"],
         "addresses": {"ethereum": OLD.address}},
        {"name": "sol", "kind": "imported", "wallet_id": company.sol["wallet_id"],
         "addresses": {"solana": str(SOL.pubkey())}},
        SPARE | {"kind": "derived", "addresses": {}}]
    words = " ".join(company.tool("wallet list").stdout.split())
    assert f"hot sealed wallet id {company.hot['wallet_id']} ethereum {hot['ethereum']} solana {hot['solana']}" in words
    assert "old IMPORTED key for ethereum" in words and "128 bits not used by any rule" in words
    assert "original key" not in words
    doctor = company.run(company.instance.url, "renclave doctor", 1).stdout
    assert 'The wallet "old" is IMPORTED: anyone with the original key' in doctor and '"hot" is IMPORTED' not in doctor
    on_tron = json.loads(company.tool("wallet list --chain tron --json").stdout)["wallets"]
    assert [list(each["addresses"]) for each in on_tron] == [["tron"], ["tron"], [], [], ["tron"]]
    assert company.tool("wallet address hot --chain solana").stdout == hot["solana"] + "\n"
    assert json.loads(company.tool("wallet address old --json").stdout) == {"address": OLD.address, "chain": "ethereum"}


def test_the_list_says_how_to_name_a_wallet(instance, members, trial):
    assert "Run renclave status" in trial.run(instance.url, "renclave wallet list", 1).stderr
    members.load(instance)
    ran = trial.run(instance.url, "renclave wallet list")
    assert not ran.stdout and "renclave rules add wallet" in ran.stderr


def test_a_gateway_cannot_change_or_replay_an_address(company, gateway):
    seen = []
    gateway.changes["/wallets/address"] = lambda answer: seen.append(answer) or answer
    company.tool("wallet address hot --chain ethereum", url=gateway.url)
    for change in lambda answer: answer | {"address": OLD.address}, lambda _: seen[0]:
        gateway.changes["/wallets/address"] = change
        for command in "wallet address hot --chain ethereum", "wallet list":
            ran = company.tool(command, 1, gateway.url)
            assert not ran.stdout and "Can't verify that the response came from the enclave" in ran.stderr


def test_a_gateway_cannot_choose_the_rules_that_give_a_name(company, gateway):
    earlier = company.load([company.other | {"name": "hot"}, *company.wallets[1:]])
    company.load(company.wallets)
    unapproved = earlier | {"document": earlier["document"].replace('"version": ', '"version": 9')}
    for held, words in (earlier, "have replaced it"), (unapproved, "haven't been approved by the members"):
        gateway.changes["/rules"] = lambda _, held=held: held
        for command in "wallet list", "wallet sign hot --chain ethereum --message hello --yes --caller payouts.pem":
            assert words in company.tool(command, 1, gateway.url).stderr
    assert not [path for path, _ in gateway.bodies if path in ("/sign", "/wallets/address")]


def test_a_file_wins_over_a_name_and_a_mistyped_one_is_not_sent(company, gateway):
    company.run("", "mkdir -p here/old; cp other.wallet here/hot")
    def shown(word):
        return company.run(company.instance.url, f"cd here; renclave wallet address {word} --chain ethereum "
                                                 "--caller ../payouts.pem").stdout.strip()

    assert (shown("hot"), shown("old")) == (address(company, wallet=company.other["wallet"]), OLD.address)
    errors = company.tool("wallet address hto --chain ethereum", 1, gateway.url).stderr
    assert "no such wallet file" in errors and "The wallets in the rules are: hot, fees, old, sol, spare." in errors
    assert "hto" not in errors + repr(gateway.bodies)
    gateway.bodies.clear()
    for word, said in [("hot.walet", "No wallet file has this name."), ("./old", 'Did you mean "./old.wallet"?'),
                       ("hto.wallet", 'No wallet file is named "hto.wallet".')]:
        assert said in company.tool(f"wallet address {word} --chain ethereum", 1, gateway.url).stderr
    assert not gateway.bodies


@pytest.mark.parametrize("wallet", ["old", "old.wallet"])
def test_an_imported_key_signs_without_a_chain_and_shows_no_path(company, wallet):
    ran = company.tool(f"wallet sign {wallet} --message hello --yes --caller payouts.pem")
    assert ran.stdout.strip().removeprefix("0x") == OLD.sign_message(encode_defunct(text="hello")).signature.hex()
    company.write("batch.json", [HELLO, {"wallet_name": "sol", "chain": "solana", "message": "hello"}])
    batch = company.tool(f"wallet sign-batch {wallet} --requests batch.json --yes --caller payouts.pem")
    assert batch.stdout.startswith(ran.stdout) and len(batch.stdout.split()) == 2
    for screen in ran.stderr, batch.stderr:
        assert "Imported" in screen and "m/44" not in screen
    assert ("Wallet old" in " ".join(ran.stderr.split())) == (wallet == "old")


@pytest.mark.parametrize(("command", "code", "words"), [
    ("wallet address old --chain tron", 1, "imported for ethereum"),
    ("wallet address old.wallet --path m/44h/60h/0h/0/0", 1, "has no derivation paths"),
    ("wallet address old --count 2", 1, "only one address"),
    ("wallet account old", 1, "no account or extended public key"),
    ("bitcoin-signer old enumerate", 1, "no account or extended public key"),
    ("wallet address old.wallet --passphrase-file phrase", 2, "imported key can't have a passphrase"),
    ("wallet address hot --chain tron --passphrase-file phrase", 2, "named wallet can't have a passphrase"),
    ("wallet address hot", 2, "--chain"),
    (f"wallet address hot --chain tron --wallet-id {'00' * 32}", 1, "doesn't match its wallet_id"),
])
def test_what_a_wallet_does_not_have_is_refused(company, command, code, words):
    company.write("phrase", "secret")
    assert words in company.tool(f"{command} --caller payouts.pem", code).stderr


def test_the_other_commands_take_a_name_as_they_take_the_file(company):
    for command in ("wallet address {} --chain bitcoin --count 2", "wallet account {} --chain bitcoin",
                    "bitcoin-signer {} enumerate"):
        by_name, by_file = (company.tool(f"{command.format(word)} --caller payouts.pem")
                            for word in ("hot", "hot.wallet"))
        assert by_name.stdout == by_file.stdout
    company.write("dora.pub", DORA.entry["public_key"])
    company.tool("wallet export hot --recipient dora.pub --approvals export --caller payouts.pem", 1)
    operation = json.loads((company.folder / "export/operation.json").read_text())["operation"]
    assert (operation["kind"], operation["wallet_id"]) == ("export", company.hot["wallet_id"])


def test_approvers_and_the_books_see_the_name_and_the_mark(company):
    large = payment(101, nonce=7) | {"wallet_name": "old", "payment_id": "marked"}
    waiting = company.api.refuses("approval_required", "/sign", **large)
    company.write("wanted.json", waiting)
    overview = company.tool("inbox").stdout
    whole = company.tool("approve-operation wanted.json --as alice --yes").stderr
    for screen, name in (overview, '(wallet "old")'), (whole, "Wallet old"):
        words = " ".join(screen.split())
        assert name in words and "Imported anyone with the original key" in words and "m/44" not in words
    Inbox(company.instance).approve(waiting["request"], DORA)
    company.api.call("/sign", **large)
    company.api.call("/sign", wallet_name="hot", **payment())
    company.tool("audit verify first.jsonl --head")
    shown = company.tool("audit show first.jsonl --wallet old").stdout
    assert 'wallet "old", IMPORTED key' in shown and 'wallet "hot"' not in shown
    assert '("old"), IMPORTED key' in company.tool("audit show first.jsonl --payments").stdout
    rows = csv.DictReader(io.StringIO(company.tool("audit show first.jsonl --payments --csv").stdout))
    assert [(row["wallet_name"], row["imported"]) for row in rows] == [("old", "yes"), ("hot", "")]


def test_rules_and_a_log_of_version_13_still_open(trial):
    old = f"cd '{ROOT}/Tests/Vectors/files/13/names'; renclave"
    checked = " ".join(trial.run("", f"{old} rules check rules.json --quorum trial.quorum").stdout.split())
    assert all(f'Wallet "{name}" is' in checked for name in ("hot", "fees", "old", "sol", "spare"))
    table = trial.run("", f"{old} audit show audit.jsonl --quorum trial.quorum --payments --csv").stdout
    row = next(csv.DictReader(io.StringIO(table)))
    assert (row["wallet_name"], row["imported"], row["from"]) == ("old", "yes", OLD.address)
