# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The installed TypeScript package pays once on Node, by itself and for viem, ethers and @solana/kit."""

import base64
import functools
import json
import os
import re
import shutil
import tomllib

import pytest
import renclave_client
from client_trial import PACKAGE, Canned, Relay, hang_up
from evm import DOLLAR
from geth_pool import Refusal
from instances import ROOT
from json_servers import HostileGateway
from payer import ANN, raising, transfer
from sandbox import run_in_sandbox
from solana_cluster import ANN as SOLANA_ANN
from solana_cluster import SOL
from solders import system_program as system
from solders.litesvm import LiteSVM
from solders.message import MessageV0, to_bytes_versioned
from solders.pubkey import Pubkey
from solders.signature import Signature
from solders.transaction import VersionedTransaction
from solders.transaction_metadata import TransactionMetadata

PAGE = (ROOT / "docs/guides/typescript.md").read_text()
TERMS = {"id": "a", "to": ANN, "amount": "1 USDC"}
FOLLOWER = """
import { type PaymentEvent, Signer } from "renclave-client";
export async function follow(after: string | null, handle: (event: PaymentEvent) => void) {
  for await (const event of new Signer().followEvents({ after })) handle(event);
}
"""
# What viem's `custom`, ethers' `BrowserProvider` and @solana/kit require of their arguments.
LIBRARY_TYPES = """
import { Signer } from "renclave-client";
type Mark<Key extends string, Value> = { readonly [Name in `__${Key}:@solana/kit`]: Value };
type Address = string & Mark<"brand", "Address"> & Mark<"stringEncoding", "base58">;
type Signatures = Readonly<Record<Address, Uint8Array & Mark<"brand", "SignatureBytes">>>;
type Transaction = { readonly messageBytes: Omit<Uint8Array, "set" | "fill">; readonly signatures: object };
export const kit: { address: Address; signTransactions: (
  all: readonly Transaction[], config?: { abortSignal?: AbortSignal; minContextSlot?: bigint },
) => Promise<readonly Signatures[]> } = await new Signer().solanaSigner();
export const viem: { request: (...values: any) => Promise<any> } = new Signer().provider();
export const ethers: { request: (call: { method: string; params?: any[] | object }) => Promise<any> } =
  new Signer().provider();
// @ts-expect-error A payment requires an id.
await new Signer().pay({ to: "Ann", amount: "1 USDC" });
"""
SEND = """
    const send = (provider, fields) => provider.request(
      { method: "eth_sendTransaction", params: [{ ...given.transaction, ...fields }] });"""
SIGN = """
    const sign = async (options, ...messages) => {
      const wallet = await signer.solanaSigner(options);
      const transactions = messages.map((each) => ({ messageBytes: Buffer.from(each, "base64") }));
      return (await wallet.signTransactions(transactions)).map((signatures) => [...signatures[wallet.address]]);
    };"""


@pytest.fixture
def solana(payer, office, stack):
    """A chain, and a function for the message of a payment on it."""
    # The payer's gateway reads each signed transaction as Ethereum's, so it must only pass the calls on.
    payer.gateway.answer = functools.partial(HostileGateway.answer, payer.gateway)
    stack.callback(office.load)
    office.load({"name": "sol", "callers": ["payouts"], "seed_types": ["hot"], "chain": "solana",
                 "to": [str(SOLANA_ANN)], "max_value": "1 SOL", "max_fee": "0.001 SOL"})
    svm, wallet = LiteSVM(), Pubkey.from_string(renclave_client.Signer(payer.signer.url).address("solana"))
    svm.airdrop(wallet, 10 * SOL)

    def message(lamports):
        pay = system.transfer({"from_pubkey": wallet, "to_pubkey": SOLANA_ANN, "lamports": lamports})
        return MessageV0.try_compile(wallet, [pay], [], svm.latest_blockhash())

    return svm, message


def in_base64(message):
    return base64.b64encode(to_bytes_versioned(message)).decode()


def test_it_installs_alone_with_the_version_and_the_licence_of_the_product(typescript):
    assert [each.name for each in typescript.package.parent.glob("[!.]*")] == ["renclave-client"]
    manifest = json.loads((typescript.package / "package.json").read_text())
    assert manifest["version"] == tomllib.loads((PACKAGE / "pyproject.toml").read_text())["project"]["version"]
    assert (typescript.package / "LICENSE").read_text() == (ROOT / "LICENSE").read_text()


def test_require_and_import_load_the_same_classes_and_functions(typescript):
    is_es_module, same = typescript.run("""
        const required = (await import("node:module")).createRequire(`${process.cwd()}/`)("renclave-client");
        return [(await import("node:util")).types.isModuleNamespaceObject(required),
                Object.fromEntries(Object.keys(required).map((name) => [name, required[name] === client[name]]))];""")
    # Only recent releases of Node can require an ES module.
    assert not is_es_module and same["PaymentClosed"] and all(same.values())


def test_the_page_compiles_in_strict_mode_and_pays_once_however_often_it_runs(typescript, folder):
    project = type(typescript)(shutil.copytree(typescript.folder, folder / "project"))
    for mark, name in ("run", "page.ts"), ("compile", "more.ts"):
        code = "".join(re.findall(rf"(?s)<!-- {mark} -->\n```ts\n(.*?)```", PAGE))
        (project.folder / name).write_text(code)
    (project.folder / "follower.ts").write_text(FOLLOWER)
    (project.folder / "libraries.ts").write_text(LIBRARY_TYPES)
    (project.folder / "required.cts").write_text('import { Signer } from "renclave-client";\nnew Signer();')
    project.command("tsc", "--strict", "--target", "es2022", "--module", "node16", "--skipDefaultLibCheck",
                    "page.ts", "more.ts", "follower.ts", "libraries.ts", "required.cts")
    commands = "cd project; node page.js; node page.js; renclave balance"
    printed = run_in_sandbox(folder, commands, PATH=os.environ["PATH"])
    first, second, balances = printed.split("\n", 2)
    assert first == second and first.startswith("0x") and "999,975 USDC" in balances


def test_it_has_the_errors_of_the_python_client(typescript):
    kinds = {name: kind for name, kind in vars(renclave_client).items()
             if isinstance(kind, type) and issubclass(kind, renclave_client.RenclaveError)}
    assert typescript.run("""
        return Object.fromEntries(Object.values(client)
          .filter((Kind) => Kind === client.RenclaveError || Kind.prototype instanceof client.RenclaveError)
          .map((Kind) => [new Kind("").name, [Object.getPrototypeOf(Kind).name, Kind.reasons, new Kind("").nextStep]]));
        """) == {name: [kind.__base__.__name__.replace("Exception", "Error"), [*kind.reasons], kind.next_step]
                 for name, kind in kinds.items()}


def test_each_refusal_throws_its_error(typescript, payer):
    errors = typescript.run("""
        const pay = (id, amount, to = given.ann) => signer.pay({ id, amount, to });
        await pay("first", "30 USDC", "Ben");
        const errors = {};
        for (const [name, call] of Object.entries({
          OverBudget: () => pay("second", "30 USDC", "Ben"),
          IdConflict: () => pay("first", "31 USDC", "Ben"),
          OutcomeUnknown: () => pay("first", "31 USDC", "Nobody"),
          NotPermitted: () => pay("stranger", "1 USDC", "0x" + "11".repeat(20)),
          InvalidRequest: () => pay("float", `${0.1 + 0.2} USDC`),
          InsufficientFunds: () => pay("coins", "1000000 ETH"),
          UnknownPayment: () => signer.wait("../upcheck?"),
          StillPending: () => signer.wait("first", { timeoutMs: 0 }),
          NotAuthorized: () => new client.Signer(given.url.slice(0, -2)).budgets(),
        })) errors[name] = await failure(call);
        return { ...errors, budgets: await signer.budgets() };""", url=payer.signer.url, ann=ANN)
    assert [(each["name"], each["left"]) for each in errors.pop("budgets")] == [("daily", "20 USDC")]
    assert [error["name"] for error in errors.values()] == [*errors]
    over = errors["OverBudget"]
    assert (over["budget"], over["left"]) == ("daily", "20 USDC") and over["retryAfterMs"] > 0
    assert len(payer.settle()) == 1


def test_a_lost_response_has_an_unknown_outcome_and_the_repeat_pays_once(typescript, payer, front):
    front.losses = 1
    lost, repeat = typescript.run("return [await failure(() => signer.pay(given.terms)), "
                                  "await signer.pay(given.terms)];", url=front.url, terms=TERMS)
    assert (lost["name"], repeat["state"]) == ("OutcomeUnknown", "sent")
    payer.node.mine()
    payer.reaches("a", "mined")
    waits = 'return [await signer.wait("a"), await failure(() => signer.wait("a", { final: true, timeoutMs: 0 }))];'
    mined, pending = typescript.run(waits, url=front.url)
    assert (mined["final"], pending["name"]) == (False, "StillPending")
    with pytest.raises(renclave_client.StillPending):
        renclave_client.Signer(front.url).wait("a", final=True, timeout=0)
    assert len(payer.settle()) == 1
    assert typescript.run('return signer.wait("a", { final: true });', url=front.url)["final"]


def test_it_checks_lists_and_cancels_payments_whose_ids_look_like_paths(typescript, payer):
    ids = ["check", ".", "..", "ü/..?"]
    small, large, listed, cancelled, closed = typescript.run("""
        const large = { ...given.terms, amount: "2000 USDC" };
        const checks = [await signer.check({ to: large.to, amount: "1 USDC" }),
                        await signer.check({ ...large, amount: "2000000 USDC" })];
        for (const id of given.ids) await signer.pay({ ...large, id });
        const listed = await signer.payments({ state: "waiting", limit: 3 });
        for (const id of given.ids) await signer.cancel(id);
        return [...checks, listed, await Promise.all(given.ids.map((id) => signer.payment(id))),
                await failure(() => signer.pay({ ...large, id: "." }))];""", url=payer.signer.url, terms=TERMS, ids=ids)
    assert (small["forecast"], small["has_funds"], small["balance"]) == ("permitted", True, "1000000 USDC")
    assert (large["forecast"], large["has_funds"]) == ("approval_required", False)
    assert [each["id"] for each in listed] == ids[:0:-1]
    assert [(each["id"], each["state"]) for each in cancelled] == [(name, "cancelled") for name in ids]
    assert closed["name"] == "PaymentClosed" and payer.node.offered == []


def test_bad_input_is_never_sent(typescript, stack):
    server = stack.enter_context(Canned(200, {}).running())
    changes = [{"id": None}, {"id": ""}, {"id": 7}, {"amount": 0.1}, {"dryRun": True}]
    errors = typescript.run("""
        return Promise.all([
          ...given.changes.map((change) => () => signer.pay({ ...given.terms, ...change })), () => signer.payment(""),
          () => signer.provider({ paymentId: "" }), () => signer.solanaSigner({ paymentId: 7 }),
          () => signer.sign({ chain: "ethereum", transaction: { value: 1e18 } }),
        ].map(failure));""", url=server.url, terms=TERMS, changes=changes)
    assert {error["name"] for error in errors} == {"TypeError"} and server.bodies == []


def test_no_error_and_no_log_of_a_signer_has_the_token(typescript, stack):
    servers = [stack.enter_context(Canned(*each).running()) for each in ((502, "Bad gateway"), (200, {}), (302, {}))]
    servers.append(stack.enter_context(Canned(200, {}).running()))
    servers[-1].answer = lambda *_: hang_up()
    bad = ["", "127.0.0.1:8550/secret/", "ftp://127.0.0.1/secret/", "http://127.0.0.1:secret/", "http:///secret",
           "http://127.0.0.1/secret x/", "http://secret@127.0.0.1/", "http://[::1/secret"]
    shown = typescript.run("""
        const { inspect } = await import("node:util");
        const show = (...values) => inspect(values, { depth: 9, showHidden: true });
        const errors = given.bad.map((url) => { try { new client.Signer(url); } catch (error) { return error; } });
        const signers = given.urls.map((url) => new client.Signer(url));
        for (const each of signers) errors.push(await each.budgets().catch((error) => error));
        return [errors.map((error) => error.name), show(errors, signers, signers[0].provider())];
        """, bad=bad, urls=[f"{server.url}/secret/\n" for server in servers])
    assert shown[0] == ["TypeError"] * len(bad) + ["Unavailable"] * len(servers) and "secret" not in shown[1]


def test_a_provider_pays_once_for_its_id_and_refuses_a_second_payment(typescript, payer, stack):
    relay = stack.enter_context(Relay(payer.signer).running())
    relay.fault = hang_up
    lost, hashes, errors = typescript.run(SEND + """
        const provider = signer.provider({ paymentId: "a", note: "March" });
        const lost = await failure(() => send(provider));
        const hashes = [await send(provider), await send(signer.provider({ paymentId: "a" }), { gas: "0x30000" }),
                        await send(signer.provider(), { payment_id: "a" })];
        return [lost, hashes, await Promise.all([
          () => send(provider, { value: "0x2" }), () => send(provider, { payment_id: "b" }),
          () => send(signer.provider()), ...["eth_sendRawTransaction", "eth_signTransaction", "wallet_sendTransaction"]
            .map((method) => () => provider.request({ method, params: [given.transaction] })),
        ].map(failure))];""", url=relay.url, transaction={"from": payer.address, "to": ANN, "value": "0x1"})
    assert (lost["name"], lost["code"], lost["data"]["reason"]) == ("OutcomeUnknown", -32603, "outcome_unknown")
    payment = payer.payment("a")
    assert (hashes, payment["note"], payer.paid()) == ([payment["transaction_id"]] * 3, "March", [1])
    assert [(error["name"], error["code"]) for error in errors] == [
        ("IdConflict", -32000), ("IdConflict", -32000), ("InvalidRequest", -32602), ("InvalidRequest", -32601),
        ("InvalidRequest", -32601), ("Error", -32601)]


def test_a_failing_estimate_stops_a_new_payment_but_not_the_repeat_of_a_signed_one(typescript, payer):
    transaction = {"from": payer.address} | transfer(ANN, DOLLAR)
    first = payer.pay("a", **transaction)
    payer.node.faults["eth_estimateGas"] = raising(Refusal("execution reverted: balance", 3))
    repeat, new = typescript.run(SEND + """
        const likeEthers = async (provider) =>
          send(provider, { gas: await provider.request({ method: "eth_estimateGas", params: [given.transaction] }) });
        return [await likeEthers(signer.provider({ paymentId: "a" })),
                await failure(() => likeEthers(signer.provider({ paymentId: "b" })))];
        """, url=payer.signer.url, transaction=transaction)
    assert (repeat, new["code"], new["message"]) == (first, 3, "execution reverted: balance")
    assert len(payer.settle()) == 1


def test_a_refusal_is_found_inside_the_errors_of_viem_and_ethers(typescript, payer):
    found = typescript.run(SEND + """
        const error = await send(signer.provider({ paymentId: "a" })).catch((error) => error);
        const copy = { code: error.code, message: error.message, data: error.data };
        const cycle = new Error();
        cycle.cause = cycle;
        return [new Error("viem", { cause: new Error("RPC", { cause: error }) }), { error: copy },
                { info: { error: copy } }, cycle, null].map((each) => client.findRefusal(each)?.name);
        """, url=payer.signer.url, transaction={"from": payer.address, "to": "0x" + "11" * 20, "value": "0x1"})
    assert found == ["NotPermitted"] * 3 + [None] * 2


def test_the_signatures_for_solana_kit_are_executed(typescript, payer, solana):
    svm, message = solana
    messages = [message(SOL // 2), message(SOL // 4)]
    signatures, refused, two = typescript.run(SIGN + """
        return [await sign({}, ...given.messages), await failure(() => sign({ paymentId: "a" }, given.large)),
                await failure(() => sign({ paymentId: "b" }, ...given.messages))];
        """, url=payer.signer.url, messages=[*map(in_base64, messages)], large=in_base64(message(2 * SOL)))
    for each, signature in zip(messages, signatures, strict=True):
        outcome = svm.send_transaction(VersionedTransaction.populate(each, [Signature(bytes(signature))]))
        assert isinstance(outcome, TransactionMetadata), outcome
    assert (svm.get_balance(SOLANA_ANN), refused["name"], two["name"]) == (3 * SOL // 4, "NotPermitted", "TypeError")


def test_a_second_solana_transaction_for_an_id_must_name_the_expired_one(typescript, payer, solana):
    svm, message = solana
    first = in_base64(message(SOL))
    svm.expire_blockhash()
    second, third = in_base64(message(SOL)), in_base64(message(SOL - 1))
    error, signatures = typescript.run(SIGN + """
        const replacesExpired = { messageBytes: Buffer.from(given.first, "base64") };
        await sign({ paymentId: "a" }, given.first);
        return [await failure(() => sign({ paymentId: "a" }, given.second)),
                await sign({ paymentId: "a", replacesExpired }, given.third)];
        """, url=payer.signer.url, first=first, second=second, third=third)
    assert (error["name"], len(signatures)) == ("IdConflict", 1)
