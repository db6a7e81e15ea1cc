# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An approver's way from a link to an approval, on a phone; and what members do for it."""

import hashlib
import json
import re
import shlex
import subprocess
import types
import urllib.parse

import pytest
from approvers import Inbox, PasskeyHolder
from browser import hosting
from calls import LARGE
from instances import ask, wait_until
from json_servers import HostileGateway
from mnemonic import Mnemonic
from needs import find_tool, lacks_tool
from terminal import run_at_terminal

QUESTION = "Type yes to confirm: "
APPROVE = "for name in alice bob; do renclave rules approve rules.json --as $name --yes; done"


def words_of(entry):
    """As docs/reference/approvers.md defines them."""
    parts = ["renclave/passkey-words/v1", entry["name"], *map(entry["passkey"].get, ("origin", "id", "public_key"))]
    bits = int.from_bytes(hashlib.sha256("\0".join(parts).encode()).digest()[:11])
    return " ".join(Mnemonic("english").wordlist[bits >> shift & 2047] for shift in range(77, -1, -11))


def shown_words(browser):
    browser.find(".eight li")
    return " ".join(browser.texts(".eight li"))


def fits(browser):
    return browser.script("return document.documentElement.scrollWidth") <= 390


class Desk:
    """A member's file rules.json."""

    def __init__(self, office):
        self.office, self.trial, self.url = office, office.trial, office.instance.url
        self.file = office.trial.folder / "rules.json"

    def write(self, *rules, **fields):
        self.trial.write("rules.json", self.office.members.document(*rules, **fields) | {"version": 500})

    def read(self):
        return json.loads(self.file.read_text())

    def leave(self, *entries):
        for entry in entries:
            assert self.office.inbox.call("/passkeys", entry)[0] == 200

    def run(self, command, code=0, url=None):
        before = self.file.read_bytes()
        ran = self.trial.run(url or self.url, command, code)
        assert code == 0 or self.file.read_bytes() == before
        return ran.stdout + ran.stderr

    def add(self, entry, options="", **more):
        return self.run(f"renclave rules add approver {entry['name']} --words '{words_of(entry)}' {options}", **more)

    def ask(self, arguments, answer, url=None):
        return run_at_terminal(["renclave", "rules", "add", "approver", *arguments.split()],
                               self.trial.environment(url or self.url), self.trial.folder, [(QUESTION, answer)])


@pytest.fixture
def desk(office):
    desk = Desk(office)
    desk.write(LARGE)
    return desk


@pytest.fixture
def phone(browser, stack):
    browser.command("Emulation.setDeviceMetricsOverride", width=390, height=844, deviceScaleFactor=1, mobile=False)
    stack.callback(browser.command, "Emulation.clearDeviceMetricsOverride")
    return browser


def host(browser, office, stack, folder):
    """A hosted page, which no rule knows, and which the browser has not seen."""
    instance = office.instance
    office.trial.run("", f"renclave console --write {folder}/index.html --url http://localhost:{instance.port}")
    origin = stack.enter_context(hosting(folder))
    browser.command("Storage.clearDataForOrigin", origin=origin, storageTypes="all")
    instance.restart("gateway", CONSOLE_URL=origin)
    return origin


@pytest.fixture
def site(phone, office, stack, folder):
    """For a gateway without tokens."""
    origin = host(phone, office, stack, folder)
    link = office.trial.run("", f"renclave inbox invite hana --console {origin}").stdout.strip()
    return types.SimpleNamespace(origin=origin, link=link)


def test_a_link_leads_to_a_first_passkey_whose_approval_counts(phone, own_office, stack, folder):
    office, trial, desk = own_office, own_office.trial, Desk(own_office)
    office.load(LARGE, people=[])
    token = trial.run("", "renclave token create alice --role member --file tokens").stdout.strip()
    origin = host(phone, office, stack, folder)
    link = trial.run("", f"renclave inbox invite fay --console {origin} --tokens tokens").stdout.strip()
    office.instance.restart("gateway", API_TOKENS_FILE=trial.folder / "tokens")
    environment = trial.environment
    trial.environment = lambda url: environment(url) | {"RENCLAVE_TOKEN": token}

    phone.open(link)
    assert phone.text("h2", "Welcome") == "Welcome, fay" and not phone.texts("input") and fits(phone)
    history = phone.command("Page.getNavigationHistory")["entries"]
    assert phone.driver.current_url == f"{origin}/#passkey" and all("rt1_" not in each["url"] for each in history)
    phone.click("#create")
    phone.text("h2", "Waiting for members")
    words = shown_words(phone)
    assert words == words_of(json.loads(phone.text("#entry"))) and fits(phone)

    office.instance.restart("gateway")
    assert "keep it open" in desk.run("renclave rules add approver fay", 1)
    phone.wait("the page has left it again", lambda: phone.poll() or Inbox(
        office.instance, Authorization=f"Bearer {token}").call("/passkeys")[1]["passkeys"])
    code, shown = desk.ask("fay --may-freeze", "yes")
    assert code == 0 and words in shown.split(QUESTION)[0] and origin in shown
    approved = desk.run(f"{APPROVE}; renclave rules load rules.json")
    assert approved.count(f'Confirm these words with "fay", in person or by phone: {words}') >= 1

    phone.wait("it is in force", lambda: phone.poll() or phone.texts("[data-state=inForce]"))
    assert phone.text(".rights", "Approve under “large”Requires 2 approvals in total.Freeze") and fits(phone)
    assert not phone.texts("#entry")
    request = office.payment()
    waiting = office.ask(request)
    phone.open(f"{origin}/#request={waiting}")
    phone.click(".approve")
    phone.text(".outcome", "You approved as fay.")
    desk.run(f"renclave inbox approve {waiting} --as alice --yes")
    office.wallet.call("/sign", **request)

    phone.open(f"{origin}/#invite=fay&token=rt1_revoked")
    phone.text("h2", "Your passkey is active")
    desk.run(f"renclave rules remove approver fay; {APPROVE}; renclave rules load rules.json")
    phone.wait("it is removed", lambda: phone.poll() or phone.texts("[data-state=removed]"))


def test_a_gateway_that_swaps_any_part_of_the_entry_gets_other_words(phone, site, desk):
    phone.open(site.link)
    phone.click("#create")
    phone.text("h2", "Waiting for members")
    words, entry = shown_words(phone), json.loads(phone.text("#entry"))
    with HostileGateway(desk.office.instance).running() as gateway:
        for part, value in PasskeyHolder("hana").entry["passkey"].items():
            swapped = entry | {"passkey": entry["passkey"] | {part: value}}
            gateway.changes["/passkeys"] = lambda _, swapped=swapped: {"passkeys": [swapped]}
            assert "don't match any passkey for \"hana\" at the gateway" in desk.add(entry, code=1, url=gateway.url)
        code, shown = desk.ask("hana", "no", gateway.url)
        assert code == 1 and words not in shown and words_of(swapped) in shown and "approvers" not in desk.read()
        gateway.changes["/passkeys"] = lambda _: {"passkeys": [entry | {"name": "ivan"}]}
        said = desk.run(f"renclave rules add approver ivan --words '{words}'", 1, gateway.url)
        assert "don't match any passkey" in said
    assert words in desk.add(entry)


def test_a_browser_without_the_getters_of_a_public_key_registers(phone, site):
    phone.open(site.link)
    phone.script("""
        const { prototype } = AuthenticatorAttestationResponse, [getKey, create] = [prototype.getPublicKey,
          navigator.credentials.create.bind(navigator.credentials)];
        for (const name of ["getPublicKey", "getPublicKeyAlgorithm", "getAuthenticatorData"]) delete prototype[name];
        navigator.credentials.create = async (options) => {
          const made = await create(options);
          window.key = [...new Uint8Array(getKey.call(made.response))];
          return made;
        };""")
    phone.click("#create")
    entry = json.loads(phone.text("#entry"))
    assert entry["passkey"]["public_key"] == bytes(phone.script("return window.key")[-65:]).hex()


def test_a_device_with_only_rs256_is_told_so_and_leaves_nothing(phone, site, office):
    phone.open(site.link)
    phone.script("""
        const create = navigator.credentials.create.bind(navigator.credentials);
        navigator.credentials.create = ({ publicKey }) => {
          const pubKeyCredParams = publicKey.pubKeyCredParams.filter(({ alg }) => alg === -257);
          return pubKeyCredParams.length ? create({ publicKey: { ...publicKey, pubKeyCredParams } })
            : Promise.reject(new DOMException("", "NotAllowedError"));
        };""")
    phone.click("#create")
    assert "PIN" not in phone.text("[role=alert]", "an RS256 passkey, but only ES256 is accepted")
    assert office.inbox.call("/passkeys")[1] == {"passkeys": []}


def test_a_name_stays_text_in_the_page_and_in_its_command(phone, site, desk):
    name = "<img src=x onerror=alert(1)>'; $(exit) Zoë"
    phone.open(f"{site.origin}/#invite={urllib.parse.quote(name + chr(0x202E))}")
    phone.find("#name")
    phone.open(f"{site.origin}/#invite={urllib.parse.quote(name)}")
    assert phone.text("h2", "Welcome") == f"Welcome, {name}"
    phone.click("#create")
    command = phone.text(".command code", "add approver")
    assert shlex.split(command)[-1] == name and not phone.texts("img") and fits(phone)
    desk.run(f"{command} --words '{shown_words(phone)}'")
    assert desk.read()["approvers"][0]["name"] == name


def test_without_an_answer_the_page_says_so_and_its_entry_is_sent_by_hand(phone, site, desk):
    desk.office.instance.restart("gateway", CONSOLE_URL="https://console.example")
    phone.open(site.link)
    phone.click("#create")
    phone.text("[role=alert]", "Can’t check whether the members have received it")
    desk.trial.write("hana.json", phone.text("details[open] #entry"))
    assert shown_words(phone) in desk.run("renclave rules add approver hana hana.json --passkeys 1")


def test_the_qr_code_holds_the_link(office, folder):
    if not (decoder := find_tool("zbarimg")):
        lacks_tool("zbarimg is not installed")
    command = f"renclave inbox invite fay --console https://console.example.com --tokens {folder}/tokens"
    code, shown = run_at_terminal(command.split(), office.trial.environment(""), folder)
    lines = re.findall(r"\x1b\[38;5;16;48;5;231m([ █▀▄]+)\x1b\[0m", shown)
    rows = [bytes(0 if each in dark else 255 for each in line for _ in range(4)) * 4
            for line in lines for dark in ("█▀", "█▄")]
    (folder / "code.pgm").write_bytes(f"P5 {4 * len(lines[0])} {4 * len(rows)} 255\n".encode() + b"".join(rows))
    read = subprocess.run([decoder, "--raw", "--quiet", "--nodbus", folder / "code.pgm"], capture_output=True,
                          text=True, check=True).stdout.strip()
    address, token = read.split("&token=")
    assert code == 0 and read in shown and address == "https://console.example.com/#invite=fay" and len(lines[0]) <= 80
    assert (folder / "tokens").read_text() == f"fay.console approver {hashlib.sha256(token.encode()).hexdigest()}\n"


@pytest.mark.parametrize(("arguments", "words"), [
    ("fay --console http://console.example", "--console must be"), ("'f&y' --console https://a.example", "The name"),
    (f"{'f' * 57} --console https://a.example", "1 to 56")])
def test_a_bad_invitation_makes_no_token(office, arguments, words):
    assert words in office.trial.run("", f"renclave inbox invite {arguments} --tokens unused", 2).stderr
    assert not (office.trial.folder / "unused").exists()


def test_only_words_choose_among_passkeys_with_one_name_or_replace_the_question(desk):
    first, second = PasskeyHolder("jo").entry, PasskeyHolder("jo").entry
    desk.leave(first, first, second | {"passkey": second["passkey"] | {"public_key": "04" * 65}})
    assert "without a terminal" in desk.run("renclave rules add approver jo", 2)
    desk.leave(second)
    assert "2 new passkeys" in desk.run("renclave rules add approver jo", 1)
    desk.add(first, "--may-freeze")
    assert desk.read()["approvers"] == [first | {"may_freeze": True}]
    assert "already contains this change" in desk.add(first)
    assert "DIFFERENT PASSKEY" in (shown := desk.add(second, "--no-may-freeze")) and words_of(second) in shown
    assert desk.read()["approvers"] == [second] and words_of(second) in desk.run("renclave rules check rules.json")


def test_a_member_gets_a_passkey_only_on_request_and_with_the_fingerprint_of_their_key(desk):
    entry = PasskeyHolder("bob").entry
    desk.leave(entry)
    assert "already contains this change" in desk.run("renclave rules add approver bob")
    assert "has no passkey" in desk.run("renclave rules add approver bob --may-freeze", 1)
    assert desk.ask("bob --new-passkey", "yes")[0] == 0
    member = hashlib.sha256(bytes.fromhex(desk.trial.public_key("bob"))).hexdigest()
    assert desk.read()["approvers"] == [entry | {"member": member}]
    assert desk.read()["rules"] == [LARGE | {"passkeys": 1}]


@pytest.mark.parametrize(("fields", "options", "passkeys"), [
    ({}, "", 1), ({}, "--passkeys 2", 2), ({"passkeys": 2}, "", 2), ({"passkeys": 0}, "", 0),
    ({"approvals": 1}, "", None)])
def test_a_passkey_counts_unasked_only_beside_a_key_and_where_no_rule_forbids_it(desk, fields, options, passkeys):
    entry = PasskeyHolder("kim").entry
    desk.leave(entry)
    desk.write(LARGE | fields)
    assert ("--passkeys 1" in desk.add(entry, options)) == (not passkeys)
    assert desk.read()["rules"][0].get("passkeys") == passkeys


def test_a_second_passkey_counts_only_if_the_member_says_so(desk):
    first, second = PasskeyHolder("lea").entry, PasskeyHolder("max").entry
    desk.leave(first, second)
    desk.add(first)
    before = desk.file.read_bytes()
    assert "renclave rules add approver max --passkeys 2 --rule large" in desk.add(second)
    assert desk.read()["rules"][0]["passkeys"] == 1
    desk.file.write_bytes(before)
    code, shown = run_at_terminal(["renclave", "rules", "add", "approver", "max", "--words", words_of(second)],
                                  desk.trial.environment(desk.url), desk.trial.folder, [("Type yes or no: ", "yes")])
    assert code == 0 and "PERMITS MORE" in shown and desk.read()["rules"][0]["passkeys"] == 2


def test_a_gateway_keeps_the_last_passkeys_and_lists_those_of_its_peers(office, stack):
    fleet = office.instance, office.trial.new_instance("peer", EXPECTED_QUORUM_KEY=office.members.quorum_key)
    fleet[0].restart("gateway", CONSOLE_URL="https://Console.Example:443/path")
    fleet[1].settings["PEERS"] = ",".join(each.url for each in fleet)
    stack.enter_context(fleet[1].running())
    entries = [PasskeyHolder("fay").entry | {"name": f"person {number}"} for number in range(65)]
    for entry in entries:
        Inbox(fleet[0]).call("/passkeys", entry)
    assert Inbox(fleet[0]).call("/passkeys", entries[0] | {"name": "fay\u202e"})[0] == 400
    wait_until("the peer lists them", lambda: Inbox(fleet[1]).call("/passkeys")[1]["passkeys"] == entries[1:])
    for origin, path, status in [("https://console.example", "/overview", 200),
                                 ("https://console.example", "/info", 403),
                                 ("https://console.example:444", "/overview", 403)]:
        assert ask(fleet[0].port, "GET", path, None, {"Origin": origin})[0] == status
