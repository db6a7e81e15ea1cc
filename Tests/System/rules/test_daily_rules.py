# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`rules new --daily` writes rules whose exposure is bounded, and under which payments are mined up to the limit."""

import json
import re

import jsonschema
import pytest
from chain_payer import Solana, Tron
from evm import DOLLAR, ETHER, compiled
from evm_chain import unhex
from geth_node import GethNode
from geth_pool import Refusal
from instances import ROOT, wait_until
from payer import ANN, BEN, call_data
from signer_process import running_signer

SCHEMA = json.loads((ROOT / "docs/rules.schema.json").read_text())
BASE, USDC = 8453, "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"
NOBLE, NOBLE_USDC = "--chain cosmos --chain-id noble-1", "--token USDC --contract uusdc --decimals 6"
LOAD = ("for name in alice bob; do renclave rules approve rules.json --as $name --yes; done; "
        "renclave rules load rules.json")


def said(trial, command, code=0, url=""):
    ran = trial.run(url, command, code)
    return " ".join((ran.stdout + ran.stderr).split())


def exposure(trial, file="rules.json"):
    return json.loads(trial.run("", f"renclave rules exposure {file} --json").stdout)["callers"][0]


def new_wallet(trial, instance, members):
    """Write hot.wallet, under first rules that have only a caller. Return it as that caller uses it."""
    members.load(instance)
    trial.run(instance.url, "renclave wallet new hot.wallet --caller payouts.pem; rm rules.json*")
    return members.caller(instance, wallet_name="hot")


@pytest.fixture
def base(monkeypatch):
    """A node with the chain id of Base."""
    for module in "evm_chain", "geth_pool", "geth_node":
        monkeypatch.setattr(f"{module}.CHAIN_ID", BASE)
    with GethNode().running() as node:
        yield node


def fund(node, address):
    node.set_balance(address, 100 * ETHER)
    with node.lock, node.chain.edited() as state:
        state.set_code(unhex(USDC), node.chain.call(USDC, b"", code=unhex(compiled("token")["bytecode"])).output)
        node.chain.call(USDC, call_data("mint(address,uint256)", address, 10**6 * DOLLAR), state=state).raise_if_error()


def send(trial, instance, node, payment):
    with node.mining(0.1, on_demand=True):
        return said(trial, f"renclave send {payment} --node {node.url} --wallet hot.wallet --caller payouts.pem --yes",
                    url=instance.url)


def signer_for(trial, instance, node):
    return running_signer(trial, instance.url, "hot.wallet", "--caller", "payouts.pem", "--node", node.url)


def forecasts(signer, *payments):
    rows = [{"id": f"row {place}", "to": to, "amount": amount} for place, (to, amount) in enumerate(payments)]
    return [row["forecast"] for row in signer.ask("payments/check", {"payments": rows})[1]["payments"]]


def test_usdc_is_mined_up_to_the_limit_and_a_payment_can_be_cancelled(trial, instance, members, base):
    wallet = new_wallet(trial, instance, members)
    shown = said(trial, "renclave rules new --chain base --token USDC --daily 20000 --no-ceiling --wallet hot.wallet")
    for words in ("Chain Base (chain 8453)", "Recipients ANYONE", "up to 0.02 ETH per 24h", "approvals from 2 members",
                  "renclave rules propose rules.json"):
        assert words in shown
    assert exposure(trial)["total"] == ('at most 0.02 ETH per 24h ("daily ETH"), '
                                        'plus 20000 USDC per 24h ("daily USDC")')
    assert "Warning" not in said(trial, LOAD, url=instance.url).replace("Warning: These rules permit MORE", "")
    own = wallet.call("/derive-address", chain="ethereum")["address"]
    fund(base, own)
    assert "put a node in RENCLAVE_NODE" in said(trial, "renclave doctor", 1, instance.url)
    examined = said(trial, f"RENCLAVE_NODE=base={base.url} renclave doctor", 1, instance.url)
    count, = re.findall(r'"daily ETH" .* covers the fees of up to about (\d+) USDC payments a day on Base', examined)
    assert "was mined" in send(trial, instance, base, f"19999 USDC --to {ANN} --id first")
    first, = base.mined()
    assert int(count) == pytest.approx(0.02 * ETHER / (first.gas * first.cap), rel=0.1)
    with signer_for(trial, instance, base) as signer:
        signer.ask("payments", {"id": "last", "to": BEN, "amount": "1 USDC"})
        wait_until("it is sent", base.pooled)
        assert forecasts(signer, (ANN, "0.000001 USDC"), (ANN, "1 ETH")) == ["approval_required"] * 2
        signer.ask("payments/last/cancel", {})
        wait_until("it is outbid", lambda: [each.to for each in base.pooled()] == [own.lower()])
        base.mine()
    assert [int.from_bytes(base.chain.call(USDC, call_data("balanceOf(address)", each)).output)
            for each in (ANN, BEN)] == [19999 * DOLLAR, 0]


def test_approvals_cannot_exceed_a_ceiling_and_an_approved_payment_is_bumped_and_cancelled(
        trial, instance, members, base):
    wallet = new_wallet(trial, instance, members)
    trial.run(instance.url, "renclave rules new --chain base --token USDC --daily 100 --ceiling 1000 "
                            f"--wallet hot.wallet --to Ann={ANN}; {LOAD}")
    assert "1000 USDC per 24h" in exposure(trial)["with_approvals"]["total"]
    assert "1,000 USDC per 24h" in said(trial, "renclave doctor", 1, instance.url)
    own = wallet.call("/derive-address", chain="ethereum")["address"]
    fund(base, own)
    with running_signer(trial, instance.url, "hot", "--caller", "payouts.pem", "--node", base.url,
                        "--bump", "--bump-after", "0", "--max-fee", "0.002 ETH") as signer:
        def pay(name, to, amount):
            return signer.ask("payments", {"id": name, "to": to, "amount": amount})[1]

        assert pay("stranger", BEN, "1 USDC")["reason"] == pay("coin", ANN, "1 ETH")["reason"] == "not_permitted"
        assert pay("above", ANN, "1001 USDC")["reason"] == "over_budget"
        request = pay("all", ANN, "1000 USDC")["request"]
        trial.run(instance.url, f"for name in alice bob; do renclave inbox approve {request} --as $name --yes; done")
        wait_until("it is sent", base.pooled)
        first = base.pooled()[0].hash
        base.pass_blocks()
        wait_until("it is bumped", lambda: base.pooled()[0].hash != first)
        signer.ask("payments/all/cancel", {})
        wait_until("it is outbid", lambda: [each.to for each in base.pooled()] == [own.lower()])


def test_the_coin_is_mined_up_to_the_limit_with_its_fees_and_only_for_listed_receivers(trial, instance, members, base):
    wallet = new_wallet(trial, instance, members)
    trial.run(instance.url, "renclave rules new --chain base --daily 2 --no-ceiling --wallet hot.wallet "
                            f"--to Ann={ANN}; {LOAD}")
    assert exposure(trial)["total"] == (
        'at most 2 ETH per 24h ("daily ETH") and 0.02 ETH in fees per 24h ("daily ETH fees")')
    base.set_balance(wallet.call("/derive-address", chain="ethereum")["address"], 100 * ETHER)
    assert "was mined" in send(trial, instance, base, "1.99 ETH --to Ann --id first")
    assert base.chain.balance(ANN) == 199 * ETHER // 100
    with signer_for(trial, instance, base) as signer:
        for to, amount, forecast in [("Ann", "0.001", "permitted"), ("Ann", "0.01", "approval_required"),
                                     (BEN, "0.001", "approval_required")]:
            assert forecasts(signer, (to, f"{amount} ETH")) == [forecast]


@pytest.mark.parametrize(("first", "added"), [(Solana, Tron), (Tron, Solana)])
def test_new_recipients_on_solana_and_tron_are_paid_up_to_the_limit(trial, instance, members, stack, first, added):
    wallet = new_wallet(trial, instance, members)
    for command, chain in ("new", first(stack)), ("add limit", added(stack)):
        trial.run(instance.url, f"renclave rules {command} --chain {chain.name} --token {chain.token.lower()} "
                                f"--daily 500 --no-ceiling --wallet hot.wallet; {LOAD}")
        chain.address, node = wallet.call("/derive-address", chain=chain.name)["address"], chain.node.url
        chain.fund()
        pay = f"renclave send --to {chain.ann} --node {chain.name}={node} --wallet hot.wallet --caller payouts.pem"
        with chain.node.mining(0.1, on_demand=True):
            trial.run(instance.url, f"{pay} 500 {chain.token} --id {chain.name} --yes")
        assert chain.dollars(chain.ann) == 500 * DOLLAR
        assert "Will wait" in said(trial, f"{pay} 1 {chain.token} --id more --dry-run", url=instance.url)
    assert "would replace them completely" in trial.run(instance.url, "renclave rules new again.json").stderr


def test_the_page_runs(trial, instance, members):
    new_wallet(trial, instance, members)
    assert "30,000 USDC" in trial.follow(instance.url, "docs/guides/everyday-rules.md")
    trial.run(instance.url, LOAD)
    members.caller(instance, "refunds", wallet_name="hot").call("/derive-address", chain="ethereum")


ROWS = re.findall(r"(?m)^\| `([a-z-]+)` \|([\d ]+)\| (\w+) \|([\w, ]+)\| (\S+) \| (\S+) \|$",
                  (ROOT / "docs/reference/chains.md").read_text())


def test_each_known_token_gets_bounded_rules_as_the_page_says(ruled, subtests):
    assert len(ROWS) == 11
    for chain, chain_id, coin, tokens, fee, daily in ROWS:
        for token in re.findall(r"\w+", tokens) or [coin]:
            with subtests.test(chain=chain, token=token):
                file = f"{chain}-{token}.json"
                shown = said(ruled, f"renclave rules new {file} --chain {chain} --token {token} --daily 7 "
                                    f"--no-ceiling; renclave rules check {file}")
                shown = shown.replace("Warning: This quorum already has rules", "")
                assert "Warning" not in shown and "doesn't recognize" not in shown
                assert f"{fee} {coin} per transaction" in shown
                document = json.loads((ruled.folder / file).read_text())
                jsonschema.validate(document, SCHEMA)
                assert document["rules"][0].get("chain_ids", []) == [*map(int, chain_id.split())]
                found = exposure(ruled, file)
                assert found["total"].startswith("at most") and f"7 {token} per 24h" in found["total"]
                assert token == coin or f"{daily} {coin} per 24h" in found["total"]
                assert chain == "tron" or all(each["request"] for each in found["requests"])


@pytest.mark.parametrize("options,total", [
    ("--chain solana", "7 SOL"), ("--chain tron", "7 TRX"), ("--chain bitcoin", "7 BTC"),
    (f"--chain-id 1337 --coin ETH --token EUR --contract {ANN} --decimals 2 --daily-fees 3", "3 ETH")])
def test_coins_and_other_tokens_get_bounded_rules_too(ruled, options, total):
    ruled.run("", f"rm -f other.json; renclave rules new other.json --no-ceiling --daily 7 {options}")
    assert exposure(ruled, "other.json")["total"].startswith(f"at most {total} per 24h")


@pytest.mark.parametrize("options,chain_id", [
    ("--chain cosmos", "cosmoshub-4"), ("--chain aptos --daily 7", 1)])
def test_a_chain_id_has_the_form_of_its_network(ruled, options, chain_id):
    ruled.run("", f"rm -f other.json; renclave rules new other.json --no-ceiling {options} --chain-id {chain_id}")
    rules = json.loads((ruled.folder / "other.json").read_text())["rules"]
    assert [rule["chain_ids"] for rule in rules] == [[chain_id]] * 2


def test_on_noble_the_token_pays_the_fees_within_its_budget(ruled):
    shown = said(ruled, f"renclave rules new noble.json {NOBLE} --daily 7 --no-ceiling {NOBLE_USDC}")
    assert "included; at most 0.1 USDC per transaction" in shown
    text = (ruled.folder / "noble.json").read_text()
    rule = json.loads(text)["rules"][0]
    assert (rule["chain_ids"], rule["max_fee"], rule["budgets"]) == (["noble-1"], "0.1 USDC", ["daily USDC"])
    assert "ATOM" not in text


@pytest.mark.parametrize("options,code,words", [
    ("--chain-id noble-1", 2, "must be a number for ethereum"),
    (NOBLE, 2, "cosmos.md"), (f"{NOBLE} --daily 7", 2, "cosmos.md"),
    (f"{NOBLE} --daily 7 {NOBLE_USDC} --daily-fees 1", 2, "fees are paid in USDC"),
    ("--chain base --token USDT --daily 1", 1, 'recognize the token "USDT" on this chain, only USDC'),
    ("--chain base --token USDC --daily 20,000", 2, "--daily must not contain a comma"),
    ("--chain base --token USDC --daily 0.0000001", 2, "at most 6 decimal places"),
    ("--chain base --daily 1 --to Ann=0x12", 2, "--to "), ("--chain base --token USDC", 2, "require --daily"),
    ("--chain base --ceiling 1", 2, "require --daily"), ("--chain base --daily 1 --ceiling 2,000", 2, "--ceiling must"),
    ("--chain base --daily 1", 2, "add --no-ceiling"), ("--chain base --daily 1 --ceiling 2 --no-ceiling", 2, "either"),
    ("--daily 1", 2, "requires --chain"), ("--chain base --chain-id 1 --daily 1", 2, "only applies to ethereum"),
    ("--chain base --daily 1 --wallet payouts.pem", 1, "not a sealed wallet")])
def test_wrong_options_are_named_and_nothing_is_written(ruled, options, code, words):
    assert words in said(ruled, f"renclave rules new never.json --caller never {options}", code)
    assert not [*ruled.folder.glob("never.*")]


def test_without_the_options_for_a_limit_the_first_document_is_as_it_always_was(ruled):
    ruled.run("", "renclave rules new first.json")
    text = (ruled.folder / "first.json").read_text()
    document = json.loads(text)
    subjects = '"callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum", "chain_ids": [11155111]'
    assert text == f"""{{
  "format": "renclave/rules/v1",
  "quorum_key": "{ruled.members.quorum_key}",
  "namespace": "trial",
  "version": 2,
  "valid_until": "{document["valid_until"]}",
  "callers": [{json.dumps(ruled.members.callers[0], separators=",:")}],
  "assets": [{{"symbol": "ETH", "chain": "ethereum", "chain_id": 11155111}}],
  "addresses": [],
  "rules": [
    {{"name": "small payments", {subjects},
     "max_value": "0.1 ETH", "max_fee": "0.01 ETH"}},
    {{"name": "anything else", {subjects},
     "allows": ["unread", "deploy"], "approvals": 2}}
  ]
}}
"""


@pytest.mark.parametrize("change,words", [
    ({"contract": ANN},
     f"Warning: USDC on Base has a DIFFERENT CONTRACT than its issuer lists: {ANN} instead of {USDC}"),
    ({"symbol": "usdc", "contract": ANN}, "DIFFERENT CONTRACT"), ({"decimals": 18}, "DIFFERENT DECIMALS"),
    ({"symbol": "USD", "decimals": 18}, "DIFFERENT DECIMALS"),
    ({"symbol": "USDT"}, "uses the contract address of USDC"),
    ({"symbol": "ETH"}, "NOT the chain's coin"), ({"contract": None, "decimals": None}, "refers to the chain's coin"),
    ({"chain_id": 56}, "USDC usually has 18"),
    ({"chain_id": 56, "decimals": 18}, "Note: renclave doesn't recognize USDC on BNB Smart Chain")])
def test_members_are_warned_of_a_known_symbol_with_another_meaning(ruled, change, words):
    asset = {"symbol": "USDC", "chain": "ethereum", "chain_id": BASE, "contract": USDC.lower(), "decimals": 6}
    ruled.write("assets.json", ruled.members.document(assets=[asset | change], version=2))
    assert words in said(ruled, "renclave rules check assets.json")
    assert words in said(ruled, "renclave rules approve assets.json --as carol", 2)


def test_a_stablecoin_with_18_decimals_gets_no_warning_on_bnb_smart_chain(ruled):
    ruled.run("", "renclave rules new bsc.json --chain base --daily 1 --no-ceiling")
    assert "Warning" not in said(ruled, "renclave rules add limit --file bsc.json --chain bsc --token USDT --daily 1 "
                                        f"--contract {ANN} --decimals 18; renclave rules check bsc.json")


def test_another_caller_asset_and_chain_get_budgets_of_their_own(trial, instance, members, base):
    wallet = new_wallet(trial, instance, members)
    trial.run(instance.url, "renclave rules new --chain base --token USDC --daily 20000 --no-ceiling "
                            "--wallet hot.wallet")
    assert "only covers fees" in said(trial, "renclave rules budget 0.03 ETH")
    add = "renclave rules add limit --wallet hot"
    shown = said(trial, f"{add} --chain base --daily 1")
    assert 'comes before "anything else"' in shown
    assert "--additional" in said(trial, f"{add} --chain base --token USDC --daily 1", 1)
    assert "agent.pem" in said(trial, f"{add} --caller agent --chain base --token USDC --daily 100")
    trial.run("", f"{add}.wallet --chain solana --token USDC --daily 7")
    assert "already exists" in trial.run("", f"{add} --chain base --daily 2", 1).stderr
    assert "no limit" not in exposure(trial)["total"]
    trial.run(instance.url, LOAD)
    fund(base, wallet.call("/derive-address", chain="ethereum")["address"])
    assert "was mined" in send(trial, instance, base, f"0.01 ETH --to {ANN} --id coin")
    with running_signer(trial, instance.url, "hot", "--caller", "agent.pem", "--node", base.url) as agent:
        assert forecasts(agent, (ANN, "100 USDC"), (ANN, "1 USDC")) == ["permitted", "approval_required"]
        assert forecasts(agent, (ANN, "0.001 ETH")) == ["approval_required"]
    with signer_for(trial, instance, base) as signer:
        assert forecasts(signer, (ANN, "20000 USDC"), (ANN, "1 ETH")) == ["permitted", "approval_required"]


def test_a_signer_with_a_wider_caller_does_not_carry_on_a_payment_that_waits(trial, instance, members, base):
    wallet = new_wallet(trial, instance, members)
    terms = "--chain base --token USDC --wallet hot.wallet"
    assert "--token and --wallet only once" in trial.run(
        "", f"renclave rules new {terms} --daily 1 --token ETH", 2).stderr
    trial.run(instance.url, f"renclave rules new {terms} --daily 20000 --no-ceiling; "
                            f"renclave rules add limit {terms} --daily 100 --caller agent; {LOAD}")
    fund(base, wallet.call("/derive-address", chain="ethereum")["address"])
    with running_signer(trial, instance.url, "hot", "--caller", "agent.pem", "--node", base.url) as agent:
        assert agent.ask("payments", {"id": "big", "to": ANN, "amount": "5000 USDC"})[1]["state"] == "waiting"
    with signer_for(trial, instance, base) as signer:
        # The signer asks again for the oldest payment first, so it has passed the agent's when this one is sent.
        request = signer.ask("payments", {"id": "own", "to": BEN, "amount": "0.001 ETH"})[1]["request"]
        trial.run(instance.url, f"for name in alice bob; do renclave inbox approve {request} --as $name --yes; done")
        wait_until("it is sent", base.pooled)
        assert [each.to for each in base.pooled()] == [BEN.lower()]
        left = signer.ask("payments/big")[1]
        assert left["reason"] == "approval_required" and "goes_on" not in left
        repeated = signer.ask("payments", {"id": "big", "to": ANN, "amount": "5000 USDC"})[1]
        assert repeated["reason"] == "approval_required" and len(base.pooled()) == 1


@pytest.mark.parametrize(("options", "refused", "way"), [
    ("--chain 5042 --coin GAS", f"limit --chain 5042 --token USD --contract 0x36{'0' * 38} --decimals 6", "--coin"),
    ("--chain 4217 --coin USD", "deposits --chain 4217 --to hot", "rules add limit")], ids=["Arc", "Tempo"])
def test_rules_that_would_make_transactions_fail_are_refused_with_the_way_out(ruled, options, refused, way):
    ruled.run("", f"rm -f other.json; renclave rules new other.json --no-ceiling --daily 7 {options}")
    assert way in said(ruled, f"renclave rules add {refused} --file other.json --daily 7", 1)


def test_on_a_known_chain_nothing_is_final_while_the_node_names_no_finalized_block(trial, instance, members, base):
    def block(parameters):
        if parameters[0] == "finalized":
            raise Refusal("finalized block not found")
        return base.honest("eth_getBlockByNumber", parameters)

    wallet = new_wallet(trial, instance, members)
    trial.run(instance.url, f"renclave rules new --chain base --daily 2 --no-ceiling --wallet hot.wallet; {LOAD}")
    base.set_balance(wallet.call("/derive-address", chain="ethereum")["address"], 100 * ETHER)
    base.faults["eth_getBlockByNumber"] = block
    with signer_for(trial, instance, base) as signer:
        signer.ask("payments", {"id": "first", "to": ANN, "amount": "1 ETH"})
        base.mine()
        base.pass_blocks(20)
        wait_until("it is mined", lambda: signer.ask("payments/first")[1]["state"] == "mined")
        assert not signer.ask("payments/first")[1]["final"]
