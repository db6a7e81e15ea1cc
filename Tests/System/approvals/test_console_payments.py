# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The console's views Payments and Wallets, in Chromium."""

import csv
import io
import json
import re
import time

import named_wallets
import pytest
from approvers import Office
from browser import running_console
from budget_trial import ether
from calls import payment
from fleet_faults import BudgetFleet, custody, lose_disk, wait_for_copies
from instances import ROOT, wait_until
from json_servers import HostileGateway
from selenium.webdriver import Keys
from selenium.webdriver.support.select import Select

NORTHWIND, USDC, ETHER = "0x" + "11" * 20, "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913", 10**18
NOTES = ['=HYPERLINK("http://x","y")', 'a,b;"c"\r\n=2', "<img src=x onerror=alert(1)>"]
COINS = {"name": "coins", "callers": ["payouts"], "wallets": ["hot", "old"], "chain": "ethereum", "chain_ids": [1],
         "max_value": "2 ETH", "max_fee": "0.01 ETH"}
DOLLARS = {"name": "dollars", "callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum", "chain_ids": [8453],
           "contract": "USDC", "method": "transfer(address,uint256)", "approvals": 2, "approvers": ["dora", "erik"]}
SOLANA = {"name": "sol", "callers": ["payouts"], "wallets": ["hot"], "chain": "solana", "approvals": 2}
NAMES = {"addresses": [{"name": "Northwind", "chain": "ethereum", "address": NORTHWIND}], "assets": [
    {"symbol": "ETH", "chain": "ethereum", "chain_id": 1},
    {"symbol": "USDC", "chain": "ethereum", "chain_id": 8453, "contract": USDC, "decimals": 6}]}


@pytest.fixture(scope="module")
def books(share, ceremony):
    """An approved payment of a token, signed twice; three of a coin, one of them replaced; one by an imported key."""
    books = share(ceremony)
    office = Office(books.members, books.instance)
    office.load()
    wallets = [{"name": "hot", "seed_type": "hot", "seed_data": "1"}, named_wallets.create(books, "spare"),
               named_wallets.import_key(books, "old", bytes([7] * 32), "ethereum")]
    office.load(COINS, DOLLARS, SOLANA, people=[office.dora, office.erik], wallets=wallets, **NAMES)
    for nonce, note in enumerate(NOTES):
        office.wallet.call("/sign", note=note, **payment(ETHER // 10 + 1, nonce=nonce))
    office.wallet.call("/sign", note=NOTES[0], **payment(ETHER // 10 + 1, gasPrice=2))
    books.members.caller(books.instance, wallet_name="old").call("/sign", **payment(ETHER, to="0x" + "22" * 20))
    transfer = payment(0, chainId=8453, to=USDC, data=f"0xa9059cbb{NORTHWIND[2:]:0>64}{125_000 * 10**6:064x}")
    transfer |= {"note": "Rent for the warehouse", "payment_id": "invoice-4711"}
    office.inbox.approve(office.ask(transfer), office.dora, office.erik)
    books.signed = [office.wallet.call("/sign", **transfer) for _ in range(2)][0]
    books.period = office.inbox.call("/audit/period", {"since_ms": 0, "until_ms": 1 << 47})[1]
    with (HostileGateway(books.instance).running() as books.gateway,
          running_console(books, books.gateway.url) as books.console):
        yield books


@pytest.fixture
def gateway(books):
    """It is honest again after the test."""
    yield books.gateway
    books.gateway.changes.clear()
    books.gateway.refusals.clear()


def show(browser, books, view="payments"):
    browser.open(books.console.url)
    browser.view(view)


def table(browser, *columns):
    """The texts of these columns, by row."""
    return [*zip(*(browser.texts(f".payments summary .{column}") for column in columns), strict=True)]


def choose(browser, name, label):
    Select(browser.find(f"#filter-{name}")).select_by_visible_text(label)


def download(browser, folder, form="plain", delimiter=","):
    """The file's name, and its rows."""
    browser.command("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
    browser.click(".csv")
    browser.click(f"[data-form={form}]")
    wait_until("the file is saved", lambda: any(path.stat().st_size for path in folder.glob("*.csv")))
    path, = folder.glob("*.csv")
    return path.name, [*csv.DictReader(io.StringIO(path.read_text("utf-8-sig")), delimiter=delimiter)]


def signature(number, *actions, at=None, **entry):
    intent = {"kind": "transaction", "chain": "solana", "actions": actions} | entry.pop("intent", {})
    return {"id": str(number), "earlier_actions": [],
            "entry": {"time_ms": at or int(time.time() * 1000), "intent": intent} | entry}


def pay(amount, **fields):
    money = {"asset": "coin", "amount": str(amount), "symbol": "SOL", "decimals": 0}
    return {"action": "pay", "to": "To"} | money | fields


def report(gateway, *signatures, **page):
    gateway.changes["/audit/signatures"] = lambda _: {"signatures": signatures, "gaps": False} | page


def test_a_row_tells_amount_receiver_and_chain_and_opens_to_the_rest(browser, books):
    show(browser, books)
    assert table(browser, "first", "payer", "money", "asset") == [
        ("Northwind", "hot", "125,000", "USDC on Base"), ("0x222222…222222", "old", "1", "ETH on Ethereum"),
        *[("Northwind", "hot", "0.100000000000000001", "ETH on Ethereum")] * 3]
    browser.click(".payments summary")
    facts, transaction = browser.find(".payments .opened").text, books.signed["transaction_id"]
    for fact in NORTHWIND, "hot", "payouts", "Rent for the warehouse", "invoice-4711", "dora, erik", transaction:
        assert fact in facts
    assert browser.find(".explorer").get_attribute("href") == f"https://basescan.org/tx/{transaction}"
    assert browser.text(".payments .opened", "old Imported key") and browser.text(".payments .second", NOTES[2])


def test_a_signers_report_adds_states_fees_balances_and_what_resumes(browser, books, gateway):
    paid = {"id": "invoice-4711", "state": "mined", "final": True, "chain": "base", "fee": "0.00002 ETH",
            "transaction_id": books.signed["transaction_id"]}
    gateway.changes["/reports"] = lambda _: {"now_ms": 180_000, "reports": [{
        "caller": "payouts", "received_ms": 0, "payments": [paid],
        "balances": [{"wallet": "hot", "chain": "base", "asset": "USDC", "balance": "875000.5"}],
        "open": {"count": 3, "totals": [{"chain": "base", "amount": "1200 USDC"}]}}]}
    show(browser, books)
    assert browser.texts(".payments .state") == ["Paid"] + ["Signed"] * 4
    assert "3 minutes ago, and not verified" in browser.text(".payments .opened", "Fee paid0.00002 ETH")
    browser.view("wallets")
    assert "3 minutes ago, and not verified" in browser.text(".balances", "875,000.50 USDC")
    gateway.changes["/overview"] = lambda answer: answer | {"instances": [{"frozen": True}]}
    browser.view("inbox")
    browser.text(".resuming", "3 payments1,200 USDCon Base")


def test_a_wide_screen_has_columns_with_aligned_decimal_points_and_a_phone_has_none(browser, books):
    show(browser, books)
    points = browser.script(
        "return [...document.querySelectorAll('.units')].map((each) => each.getBoundingClientRect().right)")
    assert len(points) == 5 and max(points) - min(points) < 1 and browser.is_on_screen(".columns")
    with browser.phone():
        assert browser.is_on_screen(".money") and not browser.find(".columns").is_displayed()
        browser.click(".unfold")
        assert browser.is_on_screen("#filter-asset")


def test_filters_narrow_the_rows_and_the_file_and_outlast_a_refresh(browser, books, folder):
    show(browser, books)
    choose(browser, "asset", "ETH on Ethereum")
    assert len(table(browser, "first")) == 4
    choose(browser, "recipient", "Northwind")
    browser.view("payments")
    assert browser.text(".totals", "Totals for these results0.300000000000000003 ETH")
    assert len(download(browser, folder)[1]) == 3
    choose(browser, "wallet", "old")
    browser.text(".empty", "Nothing matches")
    choose(browser, "recipient", "All recipients")
    assert table(browser, "money") == [("1",)]


def test_transfers_between_own_wallets_stand_apart_and_count_only_in_the_overall_total(browser, books, gateway):
    hot = books.members.caller(books.instance).call("/derive-address", chain="solana")["address"]
    report(gateway, signature(1, pay(1, to=hot)), signature(2, pay(2, to="Account", owner=hot)),
           signature(3, pay(4, to="Deposit"), pay(10), to_wallet={"address": "Deposit"}),
           signature(4, pay(20, name="hot")), signature(5, pay(40, to=hot.swapcase())),
           signature(6, pay(80), intent={"from": "To"}))
    show(browser, books)
    assert browser.texts(".totals .amount") == ["150 SOL"] and browser.text(".internal .lead") == "7 SOL on Solana"
    assert browser.text(".overall").endswith("audit show --payments reports: 157 SOL on Solana")
    assert sorted(browser.texts(".internal .first")) == ["Deposit", "hot", "hot"]
    choose(browser, "type", "Outgoing payments")
    assert not browser.texts(".internal") and not browser.texts(".overall")
    gateway.refusals["/wallets/address"] = 409, "older_rules"
    show(browser, books)
    assert browser.text("#view .notice", "may be counted as payments")
    assert browser.texts(".totals .amount") == ["153 SOL"]


def test_the_csv_menu_closes_with_escape_and_offers_decimal_commas(browser, books, folder):
    show(browser, books)
    browser.click(".csv")
    browser.press(Keys.TAB, Keys.ESCAPE)
    assert browser.has_focus(".csv") and not browser.texts(".export[open]")
    assert download(browser, folder, "comma", ";")[1][0]["amount"] == "0,100000000000000001"


def test_totals_are_exact_and_count_a_repeat_and_a_replacement_once(browser, books):
    show(browser, books)
    assert browser.texts(".totals li") == ["1.300000000000000003 ETHSigned on Ethereum · 4 payments",
                                           "125,000 USDCSigned on Base · 1 payment"]
    assert not browser.texts(".gaps")


def test_a_search_narrows_the_rows_the_totals_and_the_file(browser, books, folder):
    show(browser, books)
    browser.find("#search").send_keys("northwind 125000")
    assert len(browser.texts(".payments .first")) == len(browser.texts(".totals li")) == 1
    name, (row,) = download(browser, folder)
    assert name.endswith("-search.csv") and (row["amount"], row["approved_by"]) == ("125000", "dora, erik")
    browser.find("#search").send_keys(" nothing", Keys.ENTER)
    assert browser.text(".empty", "Nothing matches") and browser.texts(".export[inert]")


def test_the_file_has_what_the_tool_writes_and_keeps_notes_text(browser, books, folder):
    show(browser, books)
    _, rows = download(browser, folder)
    written = books.run("", "renclave audit show first.jsonl --payments --csv").stdout
    for row, verified in zip(rows, csv.DictReader(io.StringIO(written)), strict=True):
        assert row | {"note": ""} == {name: verified[name] for name in row} | {"note": ""}
    assert [row["note"] for row in rows[:3]] == ["'" + NOTES[0], 'a,b;"c"[U+000D][U+000A]=2', "'" + NOTES[2]]


def test_a_gateway_gets_no_formula_into_the_file_and_no_link_into_the_page(browser, books, gateway, folder):
    evil = "=1+1,\n@x"
    texts = dict.fromkeys(["caller", "note", "payment_id", "wallet_id", "wallet_name", "transaction_id", "run"], evil)
    action = pay(1) | dict.fromkeys(["to", "owner", "name", "asset", "symbol"], evil)
    report(gateway, signature(1, action, approved_by=[evil], intent={"from": evil}, **texts),
           signature(2, action | {"action": evil}, intent={"chain": evil, "chain_id": evil}))
    show(browser, books)
    _, rows = download(browser, folder)
    assert len(rows) == 2 and not browser.texts(".explorer")
    assert {cell[:5] for row in rows for cell in row.values() if "=" in cell} == {"'=1+1"}


def test_a_transaction_belongs_to_the_month_of_its_first_signature(browser, books, gateway):
    new_year = 1_767_225_600_000
    report(gateway, signature(2, pay(7), at=new_year), signature(1, pay(5), at=new_year + 1),
           signature(1, pay(5), at=new_year - 1))
    gateway.changes["/audit/period"] = lambda _: books.period
    show(browser, books)
    browser.open(f"{books.console.origin}/#payments=2026-01")
    assert browser.text(".month h2") == "January 2026" and browser.texts(".totals .amount") == ["7 SOL"]
    browser.click("[aria-label='Previous month']")
    assert browser.text(".month h2", "December 2025") and browser.texts(".totals .amount") == ["5 SOL"]


def test_a_replacement_adds_its_own_caller_rule_and_note_to_the_row_and_the_search(browser, books, gateway):
    now, first = int(time.time() * 1000), {"caller": "payouts", "rule": "small", "note": "Rent"}
    second = {"caller": "treasury", "rule": "urgent", "note": "Higher fee"}
    report(gateway, signature(4, pay(7)), *(signature(number, pay(5), at=now + number, replacement_key="n", **fields)
                                            for number, fields in enumerate([first, first, second])))
    show(browser, books)
    browser.find("#search").send_keys("treasury urgent higher")
    assert browser.texts(".totals .amount") == ["5 SOL"]
    browser.click(".payments summary")
    assert browser.texts(".payments dt")[3:6] == ["Caller’s notes", "Callers", "Rules"]
    assert browser.texts(".payments dd p")[-6:] == ["Rent", "Higher fee", "payouts", "treasury", "small", "urgent"]


def test_each_receiver_has_a_row_and_doubts_are_marked(browser, books, gateway):
    own = {"chain": "ethereum", "chain_id": 5, "from": "To"}
    report(gateway, signature(1, pay(1, owner="OwneR"), pay(9, action="change")) | {"earlier_actions": [pay(2)]},
           signature(2, pay(3), payment_id="a"), signature(3, pay(3), payment_id="a"),
           signature(4, pay(4), replacement_key="n", intent=own), signature(5, pay(0), replacement_key="n", intent=own))
    show(browser, books)
    assert sorted(table(browser, "money", "asset", "first", "second")) == [
        ("", "on EVM chain 5", "Cancellation", ""), ("1", "SOL on Solana", "OwneR", ""),
        ("2", "SOL on Solana", "To", ""), ("3", "SOL on Solana", "To", "May be paid 2 times · a"),
        ("4", "SOL on EVM chain 5", "To", "May be cancelled")]


@pytest.mark.parametrize("words", ["Some entries in the log from", "is too long"])
def test_a_month_that_was_not_read_whole_says_so(browser, books, gateway, folder, words):
    page = {"next": books.period["logs"][0]["cursors"][0]} if words == "is too long" else {"gaps": True}
    report(gateway, *(signature(number, pay(1)) for number in range(60)), **page)
    show(browser, books)
    assert browser.text(".gaps", words) and browser.text(".totals", "Incomplete totals for the month60 SOL")
    assert len(browser.texts(".payments .first")) == 50
    browser.click(".more")
    name, rows = download(browser, folder)
    assert name.endswith("-incomplete.csv") and len(rows) == len(browser.texts(".payments .first")) == 60


def test_a_peer_that_does_not_answer_is_named(browser, books, gateway):
    gateway.changes["/audit/period"] = lambda answer: {"logs": [*answer["logs"], {"peer": "two", "cursors": []}]}
    show(browser, books)
    assert browser.text(".gaps", "The log from the instance two couldn’t be read") and browser.texts(".payments .first")


@pytest.mark.parametrize("junk", ["__proto__", 1e300, {"constructor": [], "toString": 1}])
def test_bad_answers_do_not_break_the_views(browser, books, gateway, junk):
    def spoil(value):
        if isinstance(value, dict):
            return {name: spoil(each) for name, each in value.items() if name != "next"}
        return [*map(spoil, value), junk, None] if isinstance(value, list) else junk

    def spoil_all_but_times(page):
        return {"signatures": [spoil(each) | {"entry": spoil(each["entry"]) | {"time_ms": each["entry"]["time_ms"]}}
                               for each in page["signatures"]]}

    gateway.changes |= {"/audit/signatures": spoil_all_but_times, "/wallets/address": spoil,
                        "/rules": lambda held: {"document": json.dumps(spoil(json.loads(held["document"])))}}
    show(browser, books)
    assert browser.text(".gaps") and browser.texts(".payments li")
    browser.view("wallets")
    assert browser.texts(".named")


def test_wallets_have_the_addresses_that_the_tool_proves_and_their_rules(browser, books):
    show(browser, books, "wallets")
    proven = json.loads(books.run(books.instance.url, "renclave wallet list --json").stdout)["wallets"]
    assert browser.texts(".named h2") == [wallet["name"] for wallet in proven]
    assert browser.texts(".accounts code") == [text for wallet in proven for text in wallet["addresses"].values()]
    assert browser.texts(".accounts .muted") == ["Ethereum, Base", "Solana", "Ethereum"]
    assert browser.texts(".used") == ["Rules coins dollars sol", "Not used by any rule.", "Rule coins"]
    assert ["Imported key" in card for card in browser.texts(".named")] == [False, False, True]
    assert "renclave wallet list" in browser.text(".proof", "reported by the gateway")


def test_a_wallet_is_shown_without_an_address_that_the_gateway_refuses(browser, books, gateway):
    gateway.refusals["/wallets/address"] = 409, "older_rules"
    show(browser, books, "wallets")
    assert browser.text(".named", "didn’t return this address") and not browser.texts(".accounts code")


def test_without_rules_the_page_does_not_say_that_no_wallet_has_a_name(browser, books, gateway):
    gateway.changes["/rules"] = lambda _: {}
    show(browser, books, "wallets")
    assert browser.text(".empty", "No rules are loaded")


def test_the_page_names_each_evm_chain_as_the_tool_does():
    tool = re.findall(r'EVMChain\(([\d_]+), "(.+?)"', (ROOT / "Sources/Base/Networks/EVMChain.swift").read_text())
    page = re.findall(r'"ethereum (\d+)": \["(.+?)"', (ROOT / "Sources/Tool/CConsolePage/Page/chains.js").read_text())
    assert page == [(str(int(number)), name) for number, name in tool]


def test_the_month_has_the_payments_of_a_lost_log_from_its_copy_and_names_the_gap(trial, stack, browser):
    def month():
        browser.open(console.url)
        browser.view("payments")
        return browser.text("main", "3 ETH")

    fleet = BudgetFleet(trial, stack, 2)
    holder, other = fleet.instances
    for amount in 1, 2:
        fleet.members.caller(holder).call("/sign", **ether(amount, amount))
    wait_for_copies(holder, other)
    other.wait(lambda: custody(other))
    console = stack.enter_context(running_console(trial, other.url))
    assert "may be missing" not in month()
    lose_disk(holder)
    holder.start()
    holder.wait()
    assert re.search("Only a copy remains of a log from .+, and it ends at", month()) and "Incomplete totals" in month()
