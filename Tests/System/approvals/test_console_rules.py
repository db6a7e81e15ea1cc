# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The console's views Rules, Recipients and People, and the words of its everyday views."""

import json
import re

import pytest
from browser import running_console
from calls import payment
from json_servers import HostileGateway

NORTHWIND, STRANGER, USDC = "0x" + "11" * 20, "0x" + "22" * 20, "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"
MARKUP = "<img src=x onerror=alert(1)>"
JARGON = r"(?i)\b(grant|(a|the) run|manifest|key check|level|version|identity|drill|profile|role|derived|journal)"


@pytest.fixture(scope="module")
def company(share, ceremony, chromium):
    """The tool has written rules with three limits: two of a token, and one of a coin. Fay has a passkey."""
    company = share(ceremony)
    url = company.instance.url
    with HostileGateway(company.instance).running() as company.gateway, running_console(
            company, company.gateway.url) as company.console:
        chromium.open(company.console.url)
        company.write("fay.json", chromium.register("fay"))
        company.wallet = company.members.caller(company.instance)
        company.run(url, f"""
            renclave rules new --chain base --token USDC --daily 20000 --no-ceiling --to Northwind={NORTHWIND}
            renclave rules add wallet --name hot --type hot --data 1
            renclave rules add limit --caller agent --chain solana --token USDC --daily 100 --wallet hot --anyone
            renclave rules add limit --caller payouts --chain ethereum --daily 2 --wallet hot --anyone
            renclave rules add approver fay fay.json --passkeys 1""")
        company.members.load_file(company.instance)
        yield company


@pytest.fixture
def gateway(company):
    """It is honest again after the test."""
    yield company.gateway
    company.gateway.changes.clear()


def show(browser, company, view):
    browser.open(company.console.url)
    browser.view(view)


def dollars(amount):
    return payment(0, chainId=8453, to=USDC, data=f"0xa9059cbb{NORTHWIND[2:]:0>64}{amount * 10**6:064x}")


def report_left(gateway, limit, left):
    gateway.changes["/budgets"] = lambda answer: answer | {"budgets": [
        budget | {"left": left} if budget["limit"] == limit else budget for budget in answer["budgets"]]}


def test_three_limits_fit_two_screens_of_a_phone_and_say_what_is_left_open(browser, company):
    with browser.phone():
        show(browser, company, "rules")
        assert browser.script("return document.documentElement.scrollHeight") < 2 * 664
        assert not browser.find(".sentence").is_displayed() and browser.find(".gist").is_displayed()
        assert browser.texts(".gist")[0] == "No approvals"
        assert set(browser.texts(".gist")[1:]) == {"Needs 2 approvals", "No approvals · any recipient"}
        browser.click("summary:has(.sentence)")
        assert "Northwind" in browser.find(".sentence").text


def test_budgets_for_fees_are_folded_until_they_run_low_and_one_that_pays_coins_never_is(browser, company, gateway):
    show(browser, company, "rules")
    assert [text.split()[1] for text in browser.texts(".inner .left")] == ["ETH", "SOL", "ETH"]
    assert "2 ETH left" in browser.find("#view").text and "0.02 ETH left" not in browser.find("#view").text
    report_left(gateway, "0.02 ETH", "0.00100009 ETH")
    show(browser, company, "rules")
    assert "Nearly spent\n0.001 ETH left" in browser.find("#view").text
    assert "0.00100009 ETH" in browser.texts("dd")


def test_recipients_have_their_whole_address_and_their_rules(browser, company):
    show(browser, company, "rules")
    browser.click("a[href='#recipients']")
    assert browser.text(".recipient") == NORTHWIND and browser.text("#view .first", "Northwind")
    assert len(browser.texts(".used .badge")) == 1 and browser.text("#view .notice", "may allow unlisted recipients")


def test_a_long_list_of_recipients_is_searched_and_its_names_stay_text(browser, company, gateway):
    addresses = [{"name": f"{MARKUP} {number}", "chain": "ethereum", "address": f"0x{number:040x}"}
                 for number in range(20)]
    gateway.changes["/rules"] = lambda _: {"document": json.dumps(
        {"addresses": addresses, "rules": [{"name": MARKUP, "chain": "ethereum", "to": [STRANGER]}]})}
    show(browser, company, "recipients")
    assert len(browser.texts(".recipient")) == 21 and browser.text("#view .first", MARKUP) and not browser.texts("img")
    browser.find("#search").send_keys("0x2222")
    assert browser.texts("#view .first") == ["No name · EVM chains"]


def test_people_are_listed_with_what_they_can_do(browser, company):
    show(browser, company, "rules")
    browser.click("a[href='#people']")
    browser.text("#view", "Members")
    people = dict(zip(browser.texts("#view .first"), browser.texts("#view .second"), strict=True))
    assert [*people] == ["alice", "bob", "carol", "fay", "payouts", "agent"]
    assert (people["alice"], people["fay"]) == ("Approves with a key · can freeze", "Approves with a passkey")


def test_everyday_views_have_no_jargon_and_name_the_gateway_only_where_it_matters(browser, company):
    company.wallet.call("/sign", **dollars(1))
    request = company.wallet.refuses("approval_required", "/sign", **dollars(50_000))["request"]
    company.run(company.instance.url, "renclave rules renew --days 200; renclave rules propose --as alice")
    browser.open(company.console.url)
    proposal = browser.find("a[href^='#proposal']").get_attribute("hash")[1:]
    reported = []
    for view in ["inbox", f"request={request}", proposal, "payments", "wallets", "rules", "recipients", "people",
                 "settings", "freeze"]:
        browser.view(view)
        seen = browser.find("main").text
        assert not re.search(JARGON, seen) and "not available" not in seen, view
        reported += [view.split("=")[0]] * seen.lower().count("reported by the gateway")
    assert reported == ["request", "wallets", "settings"]


def test_the_commands_of_the_everyday_views_work_when_pasted(browser, company):
    browser.open(company.console.url)
    commands = set()
    for view in "payments", "wallets", "rules", "settings":
        browser.view(view)
        commands |= {text for text in browser.texts("main code") if text.startswith("renclave ")}
    assert len(commands) == 5
    company.run(company.instance.url, "; ".join(commands))
