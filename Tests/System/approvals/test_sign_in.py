# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A passkey in the rules stands in for an approver's token."""

import json
import types

from approvers import Inbox
from browser import hosting
from calls import SMALL


def test_a_phone_that_has_lost_its_token_signs_in_with_its_passkey_and_freezes(browser, own_office, stack):
    office, instance, trial = own_office, own_office.instance, own_office.trial
    trial.run("", f"renclave token create alice --role member --file tokens >alice.token; mkdir site; "
                  f"renclave console --write site/index.html --url http://localhost:{instance.port}")
    origin = stack.enter_context(hosting(trial.folder / "site"))
    browser.open(origin)
    office.load(SMALL, people=[types.SimpleNamespace(entry=browser.register("fay") | {"may_freeze": True})])
    instance.restart("gateway", API_TOKENS_FILE=trial.folder / "tokens")
    browser.script("localStorage.clear(); sessionStorage.clear()")
    browser.wait("the gateway admits the page", lambda: browser.open(origin) or browser.texts(".sign-in"))
    browser.click(".sign-in")
    browser.wait("the inbox opens", lambda: not browser.texts(".sign-in"))
    token, signed = (browser.script(f"return localStorage['renclave {name} http://localhost:{instance.port}']")
                     for name in ("token", "sign-in"))
    inbox, signed = Inbox(instance, Authorization=f"Bearer {token}"), json.loads(signed)
    assert inbox.call("/overview")[0] == 200 and inbox.call("/budgets/offers")[1]["reason"] == "wrong_role"
    for change, reason in [({"token_hash": "00" * 32}, "bad_approval"), ({"passkey_id": "AAAA"}, "unknown_member"),
                           ({"valid_until_ms": 1}, "out_of_range"), ({"valid_until_ms": 2**46}, "out_of_range")]:
        assert Inbox(instance).call("/passkeys/sign-in", signed | change)[1]["reason"] == reason
    instance.restart("gateway")
    browser.wait("the gateway admits the page", lambda: browser.open(origin) or browser.texts("#freeze:not([hidden])"))
    browser.click("#freeze")
    browser.click(".freeze .danger")
    assert browser.text("h2.outcome") == "Signing is frozen"

    office.members.version += 1
    trial.write("rules.json", office.members.document(SMALL))
    trial.run(instance.url, "export RENCLAVE_TOKEN_FILE=alice.token; for name in alice bob; do renclave rules approve "
                            "rules.json --as $name --yes; done; renclave rules load rules.json")
    assert inbox.call("/overview")[1]["reason"] == "bad_token"
    assert Inbox(instance).call("/passkeys/sign-in", signed)[1]["reason"] == "unknown_member"
