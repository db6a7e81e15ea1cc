# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The console on a phone: what a request is called, what fits one screen, proposals, and the freeze."""

import base64
import json
import types

import pytest
from approvers import Office
from browser import running_console
from calls import payment
from instances import ROOT
from json_servers import HostileGateway
from solders.hash import Hash
from solders.instruction import Instruction
from solders.message import Message
from solders.pubkey import Pubkey
from solders.system_program import transfer

USDC, NORTHWIND, STRANGER = "0x" + "22" * 20, "0x" + "33" * 20, "0x" + "44" * 20
COLD = "TB8JBJdVX7FSU9WsGPyvQ1i6gGWAhut65r"
CONTOSO = Pubkey(bytes([5] * 32))
ON_BASE = {"callers": ["payouts"], "wallets": ["Treasury"], "chain": "ethereum", "chain_ids": [8453]}
TOKENS = ON_BASE | {"contract": "USDC", "method": "transfer(address,uint256)"}
PANEL = {"approvals": 2, "approvers": ["dora", "fay", "gus"], "passkeys": 2}
RULES = [
    TOKENS | {"name": "suppliers", "max_amount": "10000 USDC", "to": ["Northwind"], "max_fee": "0.001 ETH"},
    TOKENS | PANEL | {"name": "large"}, ON_BASE | PANEL | {"name": "other", "method": "*"},
    PANEL | {"name": "cold", "callers": ["payouts"], "wallets": ["Treasury"], "chain": "tron", "from": [COLD],
             "contract": "TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t", "method": "transfer(address,uint256)"},
    PANEL | {"name": "solana", "callers": ["payouts"], "wallets": ["Treasury"], "chain": "solana", "programs": ["*"]}]
NAMES = {
    "wallets": [{"name": "Treasury", "seed_type": "hot", "seed_data": "1"}],
    "assets": [{"symbol": "ETH", "chain": "ethereum", "chain_id": 8453},
               {"symbol": "USDC", "chain": "ethereum", "chain_id": 8453, "contract": USDC, "decimals": 6}],
    "addresses": [{"name": "Northwind", "chain": "ethereum", "address": NORTHWIND},
                  {"name": "Contoso", "chain": "solana", "address": str(CONTOSO)}]}
MARKUP = "<img src=x onerror=alert(1)>"


def dollars(amount, to=NORTHWIND, value=0, selector="a9059cbb", more=b""):
    data = f"0x{selector}{int(to, 16):064x}{amount * 10**6:064x}{more.hex()}"
    return payment(value, chainId=8453, to=USDC, data=data, gas=65_000, gasPrice=2 * 10**9)


@pytest.fixture(scope="module")
def desk(share, ceremony, chromium):
    """The browser has the passkey of Fay, who may freeze. Gus has one for the same page, elsewhere."""
    shared = share(ceremony)
    office = Office(shared.members, shared.instance)
    with HostileGateway(shared.instance).running() as gateway, running_console(shared, gateway.url) as console:
        chromium.open(console.url)
        fay = types.SimpleNamespace(entry=chromium.register("fay") | {"may_freeze": True})
        office.gus.entry["passkey"]["origin"] = console.origin
        office.load(*RULES, people=[office.dora, fay, office.gus], **NAMES)
        yield types.SimpleNamespace(office=office, gateway=gateway, url=console.url, fay=fay)


@pytest.fixture(autouse=True)
def _phone(browser):
    with browser.phone():
        yield


@pytest.fixture
def gateway(desk):
    """It is honest again after the test."""
    yield desk.gateway
    desk.gateway.changes.clear()


def shown(browser, desk, request):
    """Open a request from its row, and return the row's headline."""
    row = f"a[href='#request={desk.office.ask(request)}']"
    browser.open(desk.url)
    headline = browser.text(f"{row} .headline")
    browser.script("arguments[0].click()", browser.find(row))
    browser.find(".entry")
    return headline


def test_a_payment_of_a_token_is_approved_on_one_screen(browser, desk):
    request = dollars(125_000) | {"note": "Invoice 4711"}
    assert shown(browser, desk, request) == "125,000 USDC to Northwind, on Base"
    assert [browser.text(part) for part in (".sum", ".receiver", ".address", ".wallet", ".because")] == [
        "125,000 USDC", "to Northwind, on Base", NORTHWIND, "Treasury",
        'The amount exceeds the 10,000 USDC limit of the rule "suppliers". This request moves 125,000 USDC.']
    assert all(map(browser.is_on_screen, [".sum", ".receiver", ".address", ".because", ".note", ".approve"]))
    seen = browser.find("main").text
    assert "at most 0.00013 ETH" in seen and not any(noise in seen for noise in ("125000", "wei", "transfer(", USDC))
    assert not browser.texts("details[open], .alarm")
    browser.click(".approve")
    browser.text(".progress", "Waiting · 1 of 2")
    # Gus could still approve, so a button stays, but not the blue one.
    browser.open_request(desk.url, waiting := desk.office.ask(request))
    assert browser.text(".outcome") == "You approved as fay." and browser.texts(".again")
    assert not browser.texts("#view .primary")
    desk.office.inbox.approve(waiting, desk.office.dora)
    browser.click("#refresh")
    browser.text(".progress", "unless a budget has run out")
    assert browser.texts(".actions .primary") == ["Back to the inbox"] and browser.texts(".reject")
    desk.office.wallet.call("/sign", **request)
    browser.click("#refresh")
    browser.text(".progress", "Signed · 2 of 2")


def real_request(name):
    return json.loads((ROOT / f"Tests/Fixtures/requests/{name}.json").read_text())["request"]


def test_an_account_that_the_key_controls_is_named_as_the_payer(browser, desk):
    shown(browser, desk, real_request("tron-usdt-active-permission"))
    assert COLD in browser.text("#summary") and "Treasury signs for this account" in browser.text("#summary")


def test_an_unknown_call_shows_all_its_data_and_the_button_on_one_screen(browser, desk):
    data = "12345678" + "ab" * 90
    headline = shown(browser, desk, payment(0, chainId=8453, to=STRANGER, data=f"0x{data}"))
    assert browser.texts(".context .raw p") == ["94 bytes:", data] and browser.text("#view").count(headline) == 1
    assert all(map(browser.is_on_screen, [".context", ".deed", ".alarm", ".approve"]))


def test_amount_receiver_cause_warning_and_button_fit_a_small_phone(browser, desk):
    request = dollars(9000, STRANGER) | {"note": "New supplier", "payment_id": "INV-2210"}
    with browser.phone(height=664):
        assert shown(browser, desk, request) == "9,000 USDC to 0x4444…4444, on Base"
        assert browser.text(".alarm", "Unnamed recipient")
        assert browser.text(".because", "This recipient isn't on the allowlist")
        assert browser.text(".address") == STRANGER
        assert all(map(browser.is_on_screen, [".sum", ".address", ".because", ".alarm", ".approve", "#freeze"]))


def test_a_receiver_that_ends_like_a_named_one_is_marked_in_the_signed_text(browser, desk):
    twin = "0x" + "44" * 18 + NORTHWIND[-4:]
    request = dollars(9001, twin)
    with browser.phone(height=664):
        assert shown(browser, desk, request).startswith("9,001 USDC to 0x4444…")
        assert browser.text(".alarm", 'has the same ending as "Northwind", but is a DIFFERENT address')
        assert all(map(browser.is_on_screen, [".sum", ".address", ".alarm", ".approve"]))
    summary = desk.office.inbox.text(desk.office.ask(request))["summary"]
    assert [line["label"] for line in summary[-2:]] == ["Unnamed", "LOOK-ALIKE"]


def test_a_small_payment_is_not_the_face_of_something_else(browser, desk):
    payer = Pubkey.from_string(desk.office.wallet.call("/derive-address", chain="solana")["address"])
    small = transfer({"from_pubkey": payer, "to_pubkey": CONTOSO, "lamports": 10**6})

    def solana(*steps):
        message = Message.new_with_blockhash(steps, payer, Hash.default())
        return {"chain": "solana", "transaction": base64.b64encode(bytes(message)).decode()}

    for request, headline, words in [
            (solana(small), "0.001 SOL to Contoso, on Solana", str(CONTOSO)),
            (solana(small, small), "0.002 SOL in 2 payments, on Solana", "Total"),
            (solana(small, Instruction(Pubkey(bytes([6] * 32)), b"", [])), "Sign a transaction, on Solana", "UNREAD"),
            (dollars(1, value=str(5 * 10**18)), "Sign a transaction, on Base", "with 5 ETH"),
            (dollars(7, selector="095ea7b3"), "Allow Northwind to spend 7 USDC, on Base", "approve(address,uint256)")]:
        assert shown(browser, desk, request) == headline
        assert words in browser.find(".decision").text


def test_a_callers_words_are_seen_but_never_part_of_the_headline(browser, desk):
    lie = '1 USDC to 0x33 ("Northwind")'
    request = dollars(50_000, STRANGER, more=lie.encode()) | {"note": lie + "\n" * 200, "payment_id": "Northwind"}
    assert shown(browser, desk, request) == "50,000 USDC to 0x4444…4444, on Base"
    assert "Northwind" not in browser.text(".payment") and "Memo" in browser.find(".decision .raw").text
    assert lie in browser.find(".context").text
    browser.script("arguments[0].scrollIntoView(false)", browser.find(".decision"))
    assert all(map(browser.is_on_screen, [".sum", ".address", ".alarm", ".approve"]))


def test_each_rule_is_a_sentence_that_opens(browser, desk):
    browser.open(desk.url)
    browser.view("rules")
    assert browser.text(".sentence").startswith('On Base, payouts may pay up to 10,000 USDC to "Northwind"')
    assert NORTHWIND not in browser.find("#view").text
    browser.click("summary:has(.sentence)")
    assert NORTHWIND in browser.find("#view").text


def test_a_proposal_shows_its_changes_its_approvals_and_the_command(browser, desk, gateway):
    gateway.changes["/inbox"] = lambda _: {"requests": []}
    lines = [{"text": text} for text in (
        'The rule "large" changes', "- tokens: at most 10000 USDC", "+ tokens: at most 20000.5 USDC",
        "+ chain ids: 8453", '+ budget: "up to 1500.5 a day": 1500.5 USDC in any 24h')]
    proposal = {"proposal": "ab" * 16, "version": 2, "proposed_by": "alice", "proposed_ms": 1, "note": MARKUP,
                "changes": [{"text": MARKUP, "permits_more": True}, *lines], "approvals": [{"member_alias": "bob"}],
                "approvals_needed": 2, "state": "waiting"}
    answer = json.dumps({"proposals": [proposal, proposal | {"proposal": "1; rm x"}, None]})
    browser.open(desk.url)
    browser.script("""
        const [answer, real] = [arguments[0], fetch];
        fetch = (path, options) => path === "/proposals" ? new Response(answer) : real(path, options)""", answer)
    browser.view("inbox")
    row, = browser.texts("a[href^='#proposal']")
    assert all(words in row for words in ("2 changes to the rules", MARKUP, "1 of 2", "Permits more"))
    assert "Ends the freeze" not in row and browser.text("nav .count") == "1" and not browser.texts("img")
    browser.view("proposal", "ab" * 16)
    assert browser.text(".change", MARKUP) and browser.text(".proposal", "bob") and not browser.texts("img")
    assert browser.text(".command code") == "renclave inbox approve " + "ab" * 16
    assert browser.is_on_screen(".command") and len(browser.texts(".change")) == 2
    assert browser.texts(".change li") == [
        "−tokens: at most 10,000 USDC", "+tokens: at most 20,000.50 USDC", "+chain ids: 8453",
        '+budget: "up to 1500.5 a day": 1,500.50 USDC in any 24h']
    browser.view("proposal", "cd" * 16)
    browser.text("#view", "not in the inbox")


@pytest.mark.parametrize(("texts", "words"), [
    ([], "No changes"), (['The rule "large" is new', "+ chain: solana", "9 more lines"], "At least 1 change")])
def test_during_a_freeze_a_proposal_says_that_it_ends_it(browser, desk, gateway, texts, words):
    gateway.changes["/overview"] = lambda answer: answer | {"instances": [{"frozen": True}]}
    gateway.changes["/proposals"] = lambda _: {"proposals": [
        {"proposal": "ab" * 16, "state": "waiting", "changes": [{"text": text} for text in texts]}]}
    browser.open(desk.url)
    assert words in browser.text("a[href^='#proposal']", "Ends the freeze")
    assert not browser.find("#freeze").is_displayed()
    browser.view("proposal", "ab" * 16)
    assert browser.text(".proposal", "Ends the freeze")
    assert browser.texts("section h2") == ["What resumes when the freeze ends", words]


@pytest.mark.parametrize(("approvers", "words"), [
    ([{"name": "fay"}], "No approver is allowed to freeze"),
    ([{"name": "dora", "may_freeze": True}], "The rules allow dora")])
def test_without_a_passkey_that_may_freeze_the_page_says_who_can(browser, desk, gateway, approvers, words):
    gateway.changes["/rules"] = lambda _: {"document": json.dumps({"approvers": approvers})}
    browser.open(desk.url)
    browser.click("#freeze")
    assert "renclave freeze" in browser.text(".freeze", words) and not browser.texts(".freeze .danger")


def test_a_freeze_for_another_quorum_key_is_not_confirmed(browser, desk, gateway):
    gateway.changes["/overview"] = lambda answer: answer | {"instances": [{"quorum_key_fingerprint": "00" * 32}]}
    browser.open(desk.url)
    browser.click("#freeze")
    browser.click(".freeze .danger")
    assert "renclave freeze" in browser.text("[role=alert]", "The freeze wasn’t confirmed")
    desk.office.wallet.call("/sign", **dollars(1))


def test_a_freeze_names_each_instance_that_has_not_confirmed(browser, desk, gateway, stack):
    office, peers = desk.office, [{"peer": "down:1"}, {"peer": "signs:1"}]
    stack.callback(office.load, *RULES, people=[office.dora, desk.fay, office.gus], **NAMES)
    gateway.changes["/overview"] = lambda answer: answer | {"instances": answer["instances"] + peers}
    gateway.changes["/freeze/approver"] = lambda answer: {
        "runs": [*answer["runs"], {"peer": "signs:1", "text": '{"frozen":false}'}]}
    browser.open(desk.url)
    browser.click("#freeze")
    browser.click(".freeze .danger")
    assert browser.text(".outcome") == "Only 1 of 3 instances confirmed"
    assert list(zip(browser.texts(".item .first"), browser.texts(".item .badge"), strict=True)) == [
        ("This instance", "Frozen"), ("signs:1", "Not frozen"), ("down:1", "Not confirmed")]
    browser.text("#banners", "1 of 3 instances is frozen by fay since")
    browser.view("inbox")
    assert browser.find("#freeze").is_displayed()
    office.wallet.refuses("frozen", "/sign", **dollars(1))
