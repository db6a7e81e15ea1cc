# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The console in Chromium, with a virtual authenticator. Fay has registered a passkey there."""

import contextlib
import hashlib
import json
import socket
import types

import pytest
from approvers import KeyHolder, Office
from browser import hosting, running_console
from calls import SMALL, entries, payment
from evm import ETHER, Chain, Treasury
from instances import find_executables, free_port
from json_servers import HostileGateway
from selenium.webdriver import Keys

MARKUP = "<img src=x onerror=alert(1)></script>"
RULES = [
    SMALL, Office.RULE | {"name": "keys only", "seed_types": ["cold"], "passkeys": 0,
                          "approvers": ["alice", "dora", "fay"]},
    {name: value for name, value in Office.RULE.items() if name != "chain_ids"}
    | {"approvers": ["dora", "fay", MARKUP], "passkey_lists": True}]


class LyingGateway(HostileGateway):
    """It also changes the bodies of calls, by `rewrite`."""

    rewrite = None

    def answer(self, method, path, headers, body):
        return super().answer(method, path, headers, self.rewrite(body) if self.rewrite else body)


def card(request):
    return f"[data-request='{request}']"


def row(request):
    return f"a[href='#request={request}']"


def identifier(text):
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:32]


def person(entry):
    return types.SimpleNamespace(entry=entry)


@pytest.fixture(scope="module")
def desk(share, ceremony, chromium):
    """`renclave console`, which calls an instance through a gateway that can lie."""
    shared = share(ceremony)
    office = Office(shared.members, shared.instance)
    with LyingGateway(shared.instance).running() as gateway, running_console(shared, gateway.url) as console:
        chromium.open(console.url)
        office.load(*RULES, people=[office.dora, person(chromium.register("fay")), KeyHolder(MARKUP)])
        yield types.SimpleNamespace(office=office, gateway=gateway, console=console)


@pytest.fixture
def office(desk):
    return desk.office


@pytest.fixture
def console(desk):
    return desk.console


@pytest.fixture
def gateway(desk):
    """It is honest again after the test."""
    desk.gateway.bodies.clear()
    yield desk.gateway
    desk.gateway.changes.clear()
    desk.gateway.refusals.clear()
    desk.gateway.rewrite = None


def test_a_payment_approved_by_a_touch_is_mined_after_another_took_its_nonce(browser, office, console):
    chain = Chain(office.wallet.call("/derive-address", chain="ethereum")["address"])

    def order(value):
        return {"chain": "ethereum", "transaction": chain.transaction(Treasury.ANN, value=value)}

    terms = {"flexible": {"id": "invoice-4711", "max_fee": str(ETHER // 50)}, "note": "rent",
             "payment_id": "order-17"}
    waiting = office.ask(order(5 * ETHER) | terms)
    browser.open(console.url)
    assert "secret" not in browser.driver.current_url
    browser.click(row(waiting))
    assert browser.text(".sum") == "5 of the chain's coin" and browser.text(".address") == Treasury.ANN
    assert browser.text(".decision", "at most 0.02") and "wei" not in browser.text(".decision")
    assert browser.text(".because", 'exceeds the limit of the rule "small"')
    assert browser.text("#view").count("Reported by the gateway") == 1
    assert "rent" in browser.text(".words", "invoice-4711") and browser.text(".words", "order-17")
    browser.click(".approve")
    assert browser.text(".outcome") == "You approved as fay."
    assert browser.text(".progress", "1 of 2") and not browser.texts(".approve")
    chain.send(office.wallet.call("/sign", **order(1)))
    office.inbox.approve(waiting, office.dora)
    signed = office.wallet.call("/sign", **order(5 * ETHER) | terms)
    chain.send(signed)
    assert chain.eth.get_balance(Treasury.ANN) == 5 * ETHER + 1
    assert "fay approved with a passkey" in [entry["text"] for entry in entries(office.instance)]
    browser.click("#back")
    browser.text(row(waiting), "Signed")
    browser.view("payments")
    assert "order-17" in browser.text(".payments li", signed["transaction_id"])


def test_one_touch_decides_on_exactly_the_rows_on_the_screen_and_can_be_sent_again(browser, office, console, gateway):
    def touches():
        passkeys = browser.command("WebAuthn.getCredentials", authenticatorId=browser.device)["credentials"]
        return sum(passkey["signCount"] for passkey in passkeys)

    rows = [payment(2 * ETHER, nonce=number) | {"list": "May", "payment_id": f"may-{number}"} for number in range(31)]
    first, *_ = map(office.ask, rows[:30])
    browser.open(console.url)
    assert browser.text("a[href^='#list']", "30 payments60 ETH") and not browser.texts(row(first))
    browser.click("a[href^='#list']")
    browser.find(".search input").send_keys("may-29")
    browser.click(".mark input")
    browser.click("#refresh")
    browser.settle()
    late, before = office.ask(rows[30]), touches()
    browser.poll()
    browser.text("#refresh", "Update")
    assert (browser.text(".sums .amount"), browser.text(".approve")) == ("58 ETH", "Approve 29, reject 1")
    browser.find(".pay-run .field input").send_keys("Duplicate invoice")
    gateway.refusals["/inbox/decisions"] = (503, "busy")
    browser.click(".approve")
    browser.text(".outcome", "Not confirmed: 1 rejection and 29 approvals")
    gateway.refusals.clear()
    browser.click(".resend")
    browser.text(".outcome", "Saved 1 rejection and 29 approvals as fay.")
    assert touches() == before + 1 and not office.inbox[late]["approvals"]
    assert office.wallet.refuses("rejected", "/sign", **rows[29])["rejection_reason"] == "Duplicate invoice"
    browser.click("#refresh")
    browser.text(".approve", "Approve 1 payment")
    browser.click(".approve")
    browser.text(".outcome", "Saved 1 approval as fay.")
    for waiting, request in (first, rows[0]), (late, rows[30]):
        office.inbox.approve(waiting, office.dora)
        office.wallet.call("/sign", **request)


def test_the_link_of_a_notice_shows_only_its_request_or_says_that_it_does_not_wait(browser, office, console):
    rejected, waiting = (office.ask(office.payment()) for _ in range(2))
    office.inbox.reject(rejected, office.dora, "no")
    browser.open_request(console.url, waiting)
    assert browser.texts(".entry") == [browser.text(card(waiting), "Approve")]
    for request, words in (rejected, "dora rejected it"), ("0" * 32, "is not in the inbox"):
        browser.view("request", request)
        assert browser.text("#view", words) and not browser.texts(".approve")


def test_a_person_approves_and_rejects_with_the_keyboard_alone(browser, office, console):
    request = office.payment()
    approved, rejected = office.ask(office.payment()), office.ask(request)
    browser.open(console.url)
    for place in row(approved), ".approve":
        browser.find(place)
        browser.tab_to(place)
        browser.press(Keys.ENTER)
    assert browser.text(".outcome") == "You approved as fay."
    assert browser.has_focus(".outcome")
    browser.view("request", rejected)
    browser.tab_to(".reject")
    browser.press(Keys.SPACE, Keys.ESCAPE)
    assert browser.has_focus(".reject")
    browser.press(Keys.ENTER)
    assert browser.driver.switch_to.active_element.accessible_name == "Why are you rejecting this request?"
    browser.press("the wrong <b>café</b>", Keys.ENTER)
    assert browser.text(".outcome") == "You rejected it as fay."
    answer = office.wallet.refuses("rejected", "/sign", **request)
    assert (answer["rejected_by"], answer["rejection_reason"]) == ("fay", "the wrong <b>café</b>")


def test_news_join_the_list_but_change_no_open_request(browser, office, console):
    browser.open(console.url)
    waiting = office.ask(office.payment())
    browser.poll()
    browser.click(row(waiting))
    browser.click(".reject")
    browser.press("not yet")
    field = browser.find("#reason")
    place = field.rect
    office.inbox.approve(waiting, office.dora)
    browser.poll()
    browser.text("#refresh", "Update")
    assert (field.rect, field.get_property("value")) == (place, "not yet") and browser.has_focus("input")
    browser.click("#refresh")
    browser.text(".progress", "Approved by dora")


def test_the_page_says_when_no_passkey_counts(browser, office, console):
    waiting = office.ask(office.payment(), office.members.caller(office.instance, seed_type="cold", seed_data="1"))
    browser.open_request(console.url, waiting)
    assert f"renclave inbox approve {waiting}" in browser.text(".actions", "Passkeys do not count")
    assert not browser.texts(".approve")


def test_a_gateway_that_lies_gets_an_approval_that_fits_nothing(browser, office, console, gateway):
    request = office.payment()
    waiting = office.ask(request)
    entry = office.inbox.approve(waiting, office.dora)
    text = entry["text"].replace("0x" + "11" * 20, "0x" + "22" * 20)
    gateway.changes["/inbox"] = lambda _: {"requests": [entry | {"text": text}]}
    browser.open(console.url)
    assert browser.text("#view", "whose ID doesn’t match") and not browser.texts(".headline")
    gateway.changes["/inbox"] = lambda _: {"requests": [entry | {"text": text, "request": identifier(text)}]}
    gateway.rewrite = lambda body: body.replace(identifier(text).encode(), waiting.encode())
    browser.open_request(console.url, identifier(text))
    browser.text(".summary", "0x" + "22" * 20)
    browser.click(".approve")
    assert "was created for a different message" in browser.text(".outcome")
    signed, = (json.loads(body) for path, body in gateway.bodies if path == "/inbox/approve")
    del signed["request"]
    # Nor does it count if the gateway keeps it without asking the enclave.
    office.inbox.call("/inbox/copies", {"requests": [entry | {"approvals": [signed | {"time_ms": 1}]}]})
    assert office.inbox[waiting]["state"] == "approved" and office.ask(request) == waiting


def test_other_peoples_texts_stay_text(browser, office, console, gateway):
    waiting = office.ask(office.payment() | {"note": MARKUP})
    browser.open_request(console.url, waiting)
    assert browser.text(".note") == f"“{MARKUP}”" and browser.text(".progress", MARKUP)
    hostile = f"{MARKUP}\u202e\u200b\n\u3164"
    text = json.dumps(office.inbox.text(waiting) | {
        "caller": hostile, "rule": hostile, "note": hostile,
        "details": [{"label": "Pay", "text": f"1 ETH {hostile}"}]})
    gateway.changes["/inbox"] = lambda _: {"requests": [
        office.inbox[waiting] | {"text": text, "request": identifier(text), "warning": hostile * 99,
                                 "because": {"text": hostile * 99}}]}
    browser.open_request(console.url, identifier(text))
    for part in ".about", ".note", ".raw", ".warning", ".because":
        browser.text(part, f"{MARKUP}[U+202E][U+200B][U+000A][U+3164]")
    assert "\u202e" not in browser.text("body") and MARKUP not in browser.text(".payment")
    assert not browser.texts("img, .raw strong") and len(browser.text(".warning")) < 600
    for view in "people", "rules":
        browser.view(view)
        assert browser.text("#view", MARKUP) and not browser.texts("img")
    assert browser.text(".sentence", "payouts may pay up to")


@pytest.mark.parametrize("junk", ["__proto__", 1e300, {"constructor": [], "toString": 1}])
def test_bad_answers_do_not_break_the_page(browser, office, console, gateway, junk):
    def spoil(value, name=""):
        if isinstance(value, dict):
            return {name: spoil(each, name) for name, each in value.items()}
        if isinstance(value, list):
            return [*map(spoil, value), junk, None]
        return value if name in ("text", "request") or value == "waiting" else junk

    waiting = office.ask(office.payment())
    office.inbox.approve(waiting, office.dora)
    office.wallet.call("/sign", **payment())
    gateway.changes.update(dict.fromkeys(["/inbox", "/overview", "/activity", "/budgets"], spoil))
    browser.open_request(console.url, waiting)
    browser.find(card(waiting))
    for view in "payments", "settings", "rules", "recipients", "people":
        browser.view(view)
        assert browser.texts("#view .card") and not browser.texts("#view [role=alert]")
    browser.view("freeze")
    browser.text(".freeze", "renclave freeze")
    gateway.changes["/inbox"] = lambda _: junk
    browser.view("inbox")
    browser.text("[role=alert]", "couldn’t read")
    gateway.changes.clear()
    browser.click("#refresh")
    browser.click(row(waiting))
    browser.find(".approve")


def test_an_authenticator_that_verifies_no_one_neither_registers_nor_approves(browser, office, console, gateway):
    waiting = office.ask(office.payment())
    browser.open_request(console.url, waiting)
    with browser.other_device(hasUserVerification=False, isUserVerified=False):
        browser.click(".approve")
        assert "Nothing was signed" in browser.text(".outcome")
        browser.create_passkey("gus")
        browser.text("[role=alert]", "No passkey was created")
    assert "/inbox/approve" not in dict(gateway.bodies)


def test_budgets_instances_and_rules_fit_a_phone(browser, office, console, gateway, stack):
    budget = {"name": "daily", "limit": "10 ETH", "window": "24h", "left": "1.5 ETH"}
    gateway.changes["/budgets"] = lambda answer: answer | {"budgets": [budget]}
    waiting = office.ask(office.payment() | {"note": "w" * 200})
    stack.enter_context(browser.phone())
    browser.open_request(console.url, waiting)
    assert browser.text("#view", "www") and browser.script("return document.documentElement.scrollWidth") <= 390
    browser.click("#back")
    for view, words in [("inbox", "Waiting"), ("settings", "Ready"), ("rules", "Nearly spent")]:
        browser.click(f"nav a[href='#{view}']")
        browser.text("#view", words)
        assert browser.script("return document.documentElement.scrollWidth") <= 390
    assert browser.text("#view", "keys only") and not browser.texts("#view details[open]")
    assert browser.find("[role=meter]").get_attribute("aria-valuenow") == "15"


def test_the_hosted_page_registers_without_a_gateway_and_then_calls_it_with_a_token(browser, own_office, stack):
    office, trial, instance = own_office, own_office.trial, own_office.instance
    trial.run("", f"mkdir site; renclave console --write site/index.html --url http://localhost:{instance.port}; "
                  "renclave token create alice --role approver --file tokens >alice.token")
    origin = stack.enter_context(hosting(trial.folder / "site"))
    browser.open(origin)
    assert browser.text("#view", "Welcome") and not browser.texts("[role=alert]")
    assert "CONSOLE_URL" in browser.text("#view details", f"it may not allow {origin} because its rules have no")
    instance.stop("gateway")
    entry = browser.register("alice") | {"member": hashlib.sha256(bytes.fromhex(trial.public_key("alice"))).hexdigest()}
    assert entry["passkey"]["origin"] == origin
    instance.start("gateway")
    instance.wait()
    office.load(Office.RULE | {"approvers": ["alice"], "approvals": 1}, people=[person(entry)])
    request = office.payment()
    waiting = office.ask(request)
    instance.restart("gateway", API_TOKENS_FILE=trial.folder / "tokens")
    browser.wait("the gateway admits the page", lambda: browser.open(origin) or browser.texts("#token"))
    browser.find("#token").send_keys("wrong", Keys.ENTER)
    browser.text("[role=alert]", "rejected this token")
    browser.find("#token").send_keys((trial.folder / "alice.token").read_text().strip(), Keys.ENTER)
    browser.click(row(waiting))
    browser.click(".approve")
    assert browser.text(".outcome") == "You approved as alice."
    office.wallet.call("/sign", **request)
    browser.view("settings")
    browser.click(".forget")
    browser.find("#token")


def test_the_written_page_runs_in_no_frame_and_with_no_other_script_or_server(browser, office, gateway, folder):
    office.trial.run("", f"renclave console --write {folder}/index.html --url http://localhost:{gateway.server_port}")
    (folder / "frame.html").write_text('<iframe src="index.html"></iframe>')
    (folder / "changed.html").write_text((folder / "index.html").read_text().replace("10_000", "10_001"))
    with hosting(folder) as origin:
        browser.open(f"{origin}/frame.html")
        assert browser.script("return frames[0].document.body.innerText").endswith("be embedded in another page.")
        browser.open(f"{origin}/changed.html")
        assert browser.text("h1") == "Console"
        browser.open(origin)
        assert browser.script("return fetch('/frame.html').then(() => 'read', () => 'refused')") == "refused"
    assert all("Content Security Policy" in error for error in browser.errors())


@pytest.mark.parametrize(("method", "path", "fields", "status"), [
    ("GET", "/inbox", {"Authorization": None}, 401), ("GET", "/inbox", {"Authorization": "Bearer " + "0" * 32}, 401),
    ("GET", "/", {"Host": "evil.example"}, 403), ("GET", "/inbox", {"Host": "localhost:1"}, 403),
    ("POST", "/inbox/approve", {"Origin": "http://localhost:1"}, 403), ("GET", "/inbox", {"Origin": "null"}, 403),
    ("POST", "/sign", {}, 404), ("GET", "/rules/offers", {}, 404), ("POST", "/inbox/copies", {}, 404),
    ("GET", "/inbox/../rules/offers", {}, 404), ("POST", "/inbox", {}, 404), ("OPTIONS", "/inbox", {}, 404)])
def test_the_local_server_passes_on_only_the_calls_of_its_page(console, gateway, method, path, fields, status):
    answer = console.ask(method, path, "marker", **fields)
    assert answer[0] == status and "Access-Control-Allow-Origin" not in answer[1]
    assert all(body != b"marker" and seen != "/rules/offers" for seen, body in gateway.bodies)


def test_a_gateway_cannot_serve_a_page_on_the_consoles_origin(console, gateway):
    gateway.changes["/overview"] = lambda _: MARKUP
    status, fields, body = console.ask("GET", "/overview")
    assert (status, fields["Content-Type"], fields["X-Content-Type-Options"]) == (200, "application/json", "nosniff")
    assert json.loads(body) == MARKUP
    status, fields, page = console.ask("GET", "/", Authorization=None)
    assert (status, fields["Content-Security-Policy"]) == (200, "frame-ancestors 'none'")
    assert b"default-src 'none'" in page and console.secret.encode() not in page
    assert console.ask("POST", "/inbox/approve", " " * 620_000)[0] == 413
    assert b"navigator.credentials" not in (find_executables() / "renclave-host").read_bytes()


def test_the_tool_sends_its_own_token_and_says_when_the_gateway_is_down(trial, instance):
    trial.run("", "renclave token create fay --role approver --file tokens >fay.token")
    instance.restart("gateway", API_TOKENS_FILE=trial.folder / "tokens")
    with running_console(trial, instance.url, RENCLAVE_TOKEN_FILE="fay.token") as console:
        assert [console.ask("GET", path)[0] for path in ("/inbox", "/overview", "/activity", "/budgets")] == [200] * 4
        instance.stop("gateway")
        status, _, answer = console.ask("GET", "/inbox")
        assert status == 502 and instance.url in json.loads(answer)["error"]
    assert console.process.returncode == 0


@pytest.mark.parametrize(("family", "address"), [(socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")])
def test_the_console_does_not_share_its_origin_with_another_program(office, family, address):
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(socket.create_server((address, port := free_port()), family=family))
        except OSError:
            pytest.skip(f"this machine has no {address}")
        assert "cannot listen" in office.trial.run(office.instance.url, f"renclave console --port {port}", 1).stderr


@pytest.mark.parametrize(("options", "words"), [
    ("--port 0", "from 1"), ("--port 1 --write page.html", "either"), ("--force", "requires --write"),
    ("--write page.html --url http://[::1]:3000", "IPv6")])
def test_wrong_usage_is_explained(office, options, words):
    assert words in office.trial.run(office.instance.url, f"set -f; renclave console {options}", 2).stderr
