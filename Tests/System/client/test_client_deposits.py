# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Both clients read every page of deposits, and never take a broken list for a complete one."""

import pytest
import renclave_client as client
from client_trial import DEPOSIT
from payer import ANN

SECOND = {name: value for name, value in DEPOSIT.items() if name != "number"} | {"id": "dep_2", "data": "acme"}
LIST = """
    const found = [];
    const error = await failure(async () => {
      for await (const deposit of signer.deposits({ state: "received", highest: 42 })) found.push(deposit);
    });
    return [found, error?.name ?? null];"""


def test_a_list_continues_past_an_empty_page_and_keeps_exact_amounts(typescript, scripted):
    pages = [(200, page) for page in (
        {"deposits": [DEPOSIT], "next": "1-a"}, {"deposits": [], "next": "2-b"}, {"deposits": [SECOND]})]
    python, node = scripted(*pages), scripted(*pages)
    first, second = client.Signer(python.url).deposits(state="received", highest=42)
    assert (first.number, first.quantity, first.senders) == (42, "9007199254.740993", [ANN])
    assert (second.number, second.data) == (None, "acme")
    assert typescript.run(LIST, url=node.url) == [[DEPOSIT, SECOND], None]
    assert python.calls == node.calls == [
        ("GET", f"/deposits?state=received&highest=42{after}", None) for after in ("", "&after=1-a", "&after=2-b")]


@pytest.mark.parametrize(("response", "kind"), [
    ((503, {"reason": "address_in_use", "error": "It is a standby."}), client.OperatorNeeded),
    ((502, "Bad gateway"), client.Unavailable), ((200, {}), client.Unavailable)])
def test_a_page_that_fails_ends_the_list_with_an_error(typescript, scripted, response, kind):
    pages = (200, {"deposits": [DEPOSIT], "next": "1-a"}), response
    deposits = client.Signer(scripted(*pages).url).deposits(state="received", highest=42)
    assert next(deposits).id == "dep_1"
    with pytest.raises(kind):
        next(deposits)
    assert typescript.run(LIST, url=scripted(*pages).url) == [[DEPOSIT], kind.__name__]


def test_unverified_deposits_end_any_list_but_the_queue_with_their_ids_after_all_others(typescript, scripted):
    pages = (200, {"deposits": [], "next": "1-a", "unverified": ["dep_0"]}), (200, {"deposits": [DEPOSIT]})
    assert len([*client.Signer(scripted(*pages).url).deposits(state="received", highest=42)]) == 1
    assert typescript.run(LIST, url=scripted(*pages).url) == [[DEPOSIT], None]
    swept = client.Signer(scripted(*pages).url).deposits(state="swept")
    assert next(swept).id == "dep_1"
    with pytest.raises(client.DepositUnverified) as raised:
        next(swept)
    first, error = typescript.run("""
        const swept = signer.deposits({ state: "swept" });
        return [(await swept.next()).value, await failure(() => swept.next())];""", url=scripted(*pages).url)
    assert (first, error["name"], error["ids"], raised.value.ids) == (
        DEPOSIT, "DepositUnverified", ["dep_0"], ["dep_0"])


def test_a_number_or_an_id_of_another_type_is_never_sent(typescript, scripted):
    server = scripted((200, DEPOSIT))
    calls = [*(("watched_address", "watchedAddress", each) for each in ("042", 4.2, True, None)),
             *((name, name, each) for name in ("deposit", "credit", "hold") for each in ("", None, DEPOSIT))]
    for name, _, argument in calls:
        with pytest.raises(TypeError):
            getattr(client.Signer(server.url), name)(argument)
    errors = typescript.run("""
        return Promise.all([
          ...given.calls.map(([, name, argument]) => () => signer[name](argument)),
          () => signer.credit("dep_1", { dryRun: true }), () => signer.deposits({ customer: 42 }).next(),
        ].map(failure));""", url=server.url, calls=calls)
    assert {error["name"] for error in errors} == {"TypeError"} and server.calls == []
