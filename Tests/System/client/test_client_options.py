# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""No option that could decide a payment is dropped, and an option that is null is absent."""

import renclave_client as client

TERMS = {"id": "a", "to": "Acme", "amount": "1 USDC"}


def test_an_unknown_or_misplaced_option_is_named_and_nothing_is_sent(typescript, scripted):
    server = scripted((200, {}))
    errors = typescript.run("""
        const calls = [
          ["walletName", () => new client.Signer(given.url, { walletName: "refunds" })],
          ["wallet", () => new client.Signer(given.url, "refunds")],
          ["URL", () => new client.Signer({ wallet: "refunds" })],
          ["dryRun", () => signer.pay({ ...given.terms, dryRun: true })],
          ["dryRun", () => signer.pay(given.terms, { dryRun: true })],
          ["dryRun", () => signer.cancel("a", { dryRun: true })],
          ["dryRun", () => signer.sign({ chain: "ethereum", message: "Hello" }, { dryRun: true })],
          ["payment_id", () => signer.sign({ chain: "ethereum", message: "Hello", payment_id: "a" })],
          ["network", () => signer.check({ ...given.terms, network: "base" })],
          ["finalized", () => signer.wait("a", { finalized: true })],
          ["confirmations", () => signer.wait("a", 12)],
          ["status", () => signer.payments({ status: "failed" })],
          ["cursor", () => signer.events({ cursor: "1" })],
          ["after", () => signer.followEvents("1").next()],
          ["seedData", () => signer.address("ethereum", { seedData: "42" })],
          ["chain", () => signer.provider({ paymentId: "a", chain: "base" })],
          ["paymentID", () => signer.solanaSigner({ paymentID: "a" })],
        ];
        return Promise.all(calls.map(async ([name, call]) => [name, await failure(call)]));
        """, url=server.url, terms=TERMS)
    assert [name for name, error in errors if error["name"] != "TypeError" or name not in error["message"]] == []
    assert server.calls == []


def test_pay_works_as_the_callback_of_map(typescript, scripted):
    server = scripted((200, {"state": "sent"}))
    typescript.run("await Promise.all([given.terms].map(signer.pay, signer));", url=server.url, terms=TERMS)
    assert server.calls == [("POST", "/payments", TERMS)]


def test_a_provider_lists_only_the_chosen_wallet(typescript, scripted):
    server = scripted((200, {"address": "refunds", "jsonrpc": "2.0", "result": ["hot", "refunds"]}))
    assert typescript.run("""
        const named = new client.Signer(given.url, { wallet: "refunds" });
        const providers = [named.provider({ paymentId: "a" }), named.provider(), signer.provider()];
        return Promise.all(providers.flatMap((provider) =>
          ["eth_accounts", "eth_requestAccounts", "account_list"].map((method) => provider.request({ method }))));
        """, url=server.url) == 6 * [["refunds"]] + 3 * [["hot", "refunds"]]


def test_null_options_have_their_defaults(typescript, scripted):
    server = scripted((200, {"events": []}), (200, {"events": [{"id": "1"}], "payments": []}))
    client.Signer(server.url).events(after=None, limit=None, wait=None)
    assert typescript.run("""
        const plain = new client.Signer(given.url, { wallet: null, timeoutMs: null });
        await plain.payments({ state: null, before: null, limit: null });
        await plain.events({ after: null, limit: null, waitSeconds: null, signal: null });
        return (await plain.followEvents({ after: null }).next()).value.id;""", url=server.url) == "1"
    assert [path for _, path, _ in server.calls] == ["/events", "/payments", "/events?wait=0", "/events?wait=30"]
