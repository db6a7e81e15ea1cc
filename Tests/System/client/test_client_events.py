# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Both clients read every event once and in order, and verify webhooks."""

import base64
import concurrent.futures
import dataclasses
import datetime
import json
import queue

import pytest
import renclave_client as client
from client_trial import Canned
from http_double import JSONServer
from instances import PATIENCE
from payer import ANN, Payer
from standardwebhooks import Webhook

SECRET, OTHER_SECRET = (f"whsec_{base64.b64encode(bytes([byte]) * 32).decode()}" for byte in (0xfb, 2))
EVENT = {"id": "17-9f3a", "type": "payment.mined", "timestamp": "2026-01-01T00:00:00Z", "data": {
    "note": "März", "state": "mined", "chain_id": "1", "from": ANN, "confirmations": 1}}
VERIFY = """
    const verify = ({ body, headers, secret, options }) => client.verifyWebhook(body, headers, secret, options);
    return Promise.all(given.requests.map((each) => verify(each).catch((error) => error.name)));"""


class Backend(JSONServer):
    def __init__(self):
        super().__init__()
        self.requests = queue.Queue()

    def answer(self, _method, _path, headers, body):
        self.requests.put({"body": body.decode(), "headers": dict(headers), "secret": SECRET})
        return 200, b"{}"


def until_final(events):
    seen = []
    for event in events:
        seen.append(event)
        if event.data.final:
            break
    return seen


def signed(age=0, secret=SECRET):
    body = json.dumps(EVENT, ensure_ascii=False)
    time = datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=age)
    return {"body": body, "secret": SECRET, "headers": {
        "webhook-id": EVENT["id"], "webhook-timestamp": str(int(time.timestamp())),
        "webhook-signature": Webhook(secret).sign(EVENT["id"], time, body)}}


def verified(typescript, requests):
    """Each request's event or the name of its error, on which both clients must agree."""
    def in_python(body, headers, secret, options=None):
        tolerance = {"tolerance": options["toleranceSeconds"]} if options else {}
        try:
            return client.verify_webhook(body, headers, secret, **tolerance)
        except (client.InvalidWebhook, TypeError) as error:
            return type(error).__name__

    results = typescript.run(VERIFY, requests=requests)
    assert [in_python(**each) for each in requests] == [
        each if isinstance(each, str) else client.Event.read(each) for each in results]
    return results


def test_python_follows_events_across_a_restart_and_a_lost_response(payer, front):
    signer = client.Signer(front.url)
    assert signer.events() == client.EventPage(events=[], cursor=None)
    signer.pay("1 USDC", to=ANN, id="a")
    events = signer.follow_events(max_outage=PATIENCE)
    first = next(events)
    payer.restart()
    front.losses = 1
    payer.settle()
    seen = [first, *until_final(events)]
    # An event has the confirmations of its own moment.
    final = dataclasses.replace(signer.wait("a", final=True), confirmations=seen[-1].data.confirmations)
    assert (seen[-1].type, seen[-1].data) == ("payment.mined", final)
    assert "payment.sent" in [event.type for event in seen] and front.losses == 0
    assert signer.events() == client.EventPage(events=seen, cursor=seen[-1].id)
    assert signer.events(after=first.id, limit=1).events == seen[1:2]
    assert signer.events(after=seen[-1].id) == client.EventPage(events=[], cursor=seen[-1].id)


def test_typescript_waits_for_events_and_follows_them_across_a_restart(typescript, payer, front):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        follower = pool.submit(typescript.run, """
            const seen = [];
            for await (const event of signer.followEvents()) if (seen.push(event) && event.data.final) break;
            return [seen, await signer.events({ after: seen[0].id, limit: 1 })];""", url=front.url)
        payer.until("the client waits for events", lambda: front.calls)
        payer.order("a", "1 USDC", ANN)
        payer.restart()
        payer.settle()
        seen, page = follower.result()
    assert seen == payer.signer.ask("events")[1]["events"] and seen[-1]["type"] == "payment.mined"
    assert page == {"events": seen[1:2], "cursor": seen[1]["id"]}


def test_a_cursor_of_a_lost_journal_ends_the_iterators(typescript, payer, office, folder, stack):
    payer.order("a", "1 USDC", ANN)
    cursor = client.Signer(payer.signer.url).events().cursor
    url = Payer(office, folder / "other", stack).start().signer.url
    with pytest.raises(client.UnknownCursor):
        next(client.Signer(url).follow_events(after=cursor))
    assert typescript.run("return failure(() => signer.followEvents({ after: given.cursor }).next());",
                          url=url, cursor=cursor)["name"] == "UnknownCursor"


def test_a_long_outage_or_an_abort_ends_the_iterators(typescript, stack):
    url = stack.enter_context(Canned(502, "Bad gateway").running()).url
    with pytest.raises(client.Unavailable):
        next(client.Signer(url).follow_events(max_outage=0))
    assert typescript.run("""
        const controller = new AbortController();
        const ends = [{ maxOutageMs: 0 }, { signal: controller.signal }].map(
          (options) => failure(() => signer.followEvents(options).next()));
        controller.abort();
        return (await Promise.all(ends)).map((error) => error.name);""", url=url) == ["Unavailable", "AbortError"]


def test_both_verify_the_signers_webhook_during_a_rotation(typescript, office, folder, stack):
    backend = stack.enter_context(Backend().running())
    (folder / "webhook.secret").write_text(secrets := f"{SECRET}\n{OTHER_SECRET}\n")
    (folder / "webhook.secret").chmod(0o600)
    payer = Payer(office, folder, stack).start(
        "--webhook", backend.url, "--webhook-secret-file", str(folder / "webhook.secret"))
    payer.order("a", "0.5 ETH", ANN)
    payer.time.run("webhook")
    request = backend.requests.get_nowait()
    event, *others = verified(typescript, [request | {"secret": each} for each in (secrets, SECRET, OTHER_SECRET)])
    assert others == [event, event]
    assert event == Webhook(SECRET).verify(request["body"], request["headers"]) and event["data"]["id"] == "a"


def test_both_accept_what_standardwebhooks_signs(typescript):
    good, rotated = signed(), signed()
    rotated["headers"]["webhook-signature"] = (
        f"v1a,AAAA v1,? {signed(secret=OTHER_SECRET)['headers']['webhook-signature']} "
        f"{rotated['headers']['webhook-signature']}")
    requests = [good, rotated, good | {"secret": f"{SECRET}\n"},
                good | {"headers": {name.title(): value for name, value in good["headers"].items()}},
                signed(age=3600) | {"options": {"toleranceSeconds": 7200}}]
    assert verified(typescript, requests) == [EVENT] * len(requests)
    assert typescript.run("return client.verifyWebhook(Buffer.from(given.body), new Headers(given.headers), "
                          "given.secret);", **good) == EVENT
    assert client.verify_webhook(good["body"].encode(), good["headers"], SECRET) == client.Event.read(EVENT)


def test_either_line_of_a_secret_file_verifies_however_it_was_saved(typescript):
    files = [f"{SECRET}\n{OTHER_SECRET}", f"\ufeff{SECRET}\r\n\r\n{OTHER_SECRET} \r\n", f"{SECRET} {OTHER_SECRET[6:]}"]
    requests = [signed(secret=secret) | {"secret": file} for file in files for secret in (SECRET, OTHER_SECRET)]
    assert verified(typescript, requests) == [EVENT] * len(requests)


def test_both_refuse_a_changed_old_or_incomplete_webhook(typescript):
    good = signed()
    headers = good["headers"]
    changes = [{"webhook-id": "18-9f3a"}, {"webhook-timestamp": str(int(headers["webhook-timestamp"]) + 1)},
               {"webhook-timestamp": "soon"}, {"webhook-signature": "v1,"},
               {"webhook-signature": headers["webhook-signature"].replace("v1,", "v2,")},
               *({name: None} for name in headers)]
    forged = [signed(age=3600), signed(age=-3600), signed(secret=OTHER_SECRET), good | {"body": good["body"] + " "},
              *(good | {"headers": headers | change} for change in changes)]
    secrets = "", "whsec_", "whsec_?", None, f"{SECRET}\nwhsec_", f"old\n{SECRET}"
    misused = [good | {"body": EVENT}, *(good | {"secret": secret} for secret in secrets)]
    assert verified(typescript, forged + misused) == (
        ["InvalidWebhook"] * len(forged) + ["TypeError"] * len(misused))
