// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import assert from "node:assert/strict";
import { createHash, webcrypto } from "node:crypto";
import { readFileSync } from "node:fs";
import test from "node:test";
import { loadPage } from "./page.mjs";
import { recorded } from "./recorded.mjs";

const shared = JSON.parse(readFileSync(new URL("lists.json", import.meta.url), "utf8"));
const page = loadPage({ crypto: webcrypto, showCount: () => {} });
const hash = (...parts) => createHash("sha256").update(Buffer.concat(parts.map((part) => Buffer.from(part)))).digest();
const words = (money) => `${page.wholeUnitsOf(money)} ${money.symbol}`;
const many = (count) => Array.from({ length: count }, (_, number) => ({ id: `row-${number}` }));

function served({ text: name = "token", id, note, replace = ["", ""], fields, ...entry }) {
  const text = JSON.stringify({ ...recorded.approvals[name], payment_id: id, note, ...fields }).replaceAll(...replace);
  return { text, request: hash(text).toString("hex").slice(0, 32), state: "waiting", list: "May", ...entry };
}

function inboxOf(rows) {
  page.call = async () => ({ requests: rows.map(served) });
  return page.loadInbox(Promise.resolve(null));
}

/** The first rows are rejected. Returns the decisions, and each message that the passkey signed. */
async function decide(count, rejections) {
  const [{ ordinary }] = (await inboxOf(many(count))).lists;
  const touches = [];
  page.signWithPasskey = async (message) => touches.push(Buffer.from(message)) && { name: "fay" };
  const choice = { rejected: ordinary.slice(0, rejections), approved: ordinary.slice(rejections) };
  return { decisions: await page.signDecisions(choice, "twice", []), touches };
}

/** As the enclave computes it. */
function listMessage(message, path) {
  const siblings = (path.match(/.{64}/g) ?? []).map((digits) => Buffer.from(digits, "hex"));
  const root = siblings.reduce((node, other) => hash([1], ...[node, other].sort(Buffer.compare)), hash([0], message));
  return Buffer.concat([Buffer.from("renclave/list/v1\0"), root]);
}

for (const { reads, ...row } of shared.payments) {
  test(`"${row.text}"${row.replace ? ` with "${row.replace[1]}"` : ""} ${reads ? "is" : "isn't"} plain`, async () => {
    const [{ payment: read }] = (await inboxOf([row])).entries;
    assert.equal(
      read && `${words(read.money)}, ${words(read.fee)}, ${read.address}${read.isUnnamed ? ", unnamed" : ""}`,
      reads ?? null);
  });
}

test("a list has the same groups and exact totals as in the terminal", async () => {
  const [{ id, ordinary, warned, exceptions }] = (await inboxOf(shared.rows)).lists;
  const totals = (...given) => page.listTotals(...given).map(words);
  assert.deepEqual({
    id: [id], totals: totals(ordinary), fees: totals(ordinary, "fee"), unnamed: totals(page.toUnnamed(ordinary)),
    largest: page.largestRecipients(ordinary, 1).map(({ money }) => words(money)), warned: totals(warned),
    exceptions: exceptions.map(({ exception }) => exception),
  }, shared.list);
  const hashes = ordinary.map(({ approval }) => hash(approval.text)).sort(Buffer.compare);
  assert.equal(await page.groupID(ordinary), hash("renclave/list-rows/v1\0", ...hashes).toString("hex").slice(0, 32));
});

test("two callers with one list name have two lists", async () => {
  assert.equal((await inboxOf([{}, { fields: { caller: "refunds" } }])).lists.length, 2);
});

test("a payment that has waited through two restarts is listed once", async () => {
  const shown = async (...states) => {
    const { waiting, decided } = await inboxOf(
      states.map((state, run) =>
        ({ state, list: "", transaction_id: "0x1", fields: { flexible: { id: "a", run: `${run}` } } })));
    return [...waiting, ...decided].map(({ approval }) => approval.flexible.run);
  };
  assert.deepEqual(await shown("stale", "stale", "waiting"), ["2"]);
  assert.deepEqual(await shown("stale", "stale"), ["1"]);
  assert.deepEqual(await shown("signed", "signed", "signed"), ["2"]);
  assert.deepEqual(await shown("signed", "stale", "waiting"), ["2", "0"]);
});

test("rows that a passkey can't approve together are outside the button's totals", async () => {
  const open = { fields: { passkeys: 2 }, passkey_lists: true, approvers: ["fay", "gus"] };
  const [{ ordinary }] = (await inboxOf([{ ...open, id: "a" }, { ...open, id: "b", passkey_lists: false },
    { ...open, id: "c", approvals: [{ name: "gus" }] }, { ...open, id: "d", approvers: ["gus"] }])).lists;
  const cards = page.cardsOf(ordinary, [{ name: "fay" }, { name: "gus" }]);
  assert.deepEqual(cards.map((rows) => rows.map(({ approval }) => approval.payment_id).join("")), ["ac", "b", "d"]);
});

for (const [count, rejections] of [[1, 0], [1, 1], [2, 1], [7, 2], [4200, 3]]) {
  test(`one touch covers ${count} decisions, and no approval of the ${rejections} rejected rows`, async () => {
    const { decisions, touches } = await decide(count, rejections);
    assert.deepEqual([touches.length, decisions.length], [1, count]);
    for (const [place, { approval: { text }, body }] of decisions.entries()) {
      const isCovered = (message) => listMessage(message, body.list_path).equals(touches[0]);
      assert.equal(isCovered(`renclave/approval/v1\0${text}`), place >= rejections);
      if (place < rejections) assert.ok(isCovered(`renclave/rejection/v1\0${text}\0${body.reason}`));
    }
  });
}

const stored = ({ request, reason }) => ({ request, state: reason ? "rejected" : "waiting" });

test("rejections go first, and what follows a failed call is kept to send again", async () => {
  const [{ decisions }, calls] = [await decide(253, 3), []];
  page.call = async (_, body) => {
    if (calls.push(body.decisions.length) === 3) throw new page.Failure("It's down.");
    return { results: body.decisions.map(stored) };
  };
  const { failed } = await page.sendDecisions(decisions.reverse(), () => {});
  assert.deepEqual([calls, failed.length, failed[0].problem], [[3, 100, 100], 150, "It's down."]);
  assert.deepEqual((await page.sendDecisions(failed, () => {})).failed, []);
});

test("a refusal, a missing result, a late rejection and a silent peer are all reported", async () => {
  const { decisions } = await decide(4, 4);
  page.call = async (_, { decisions: [first, second] }) => ({
    results: [stored(first), { ...second, state: "signed" }, { error: "No." }], peers: 1, stored_by_peers: 0,
  });
  const { failed, missesPeers } = await page.sendDecisions(decisions, () => {});
  assert.deepEqual([missesPeers, ...failed.map(({ problem }) => problem)],
    [true, "The request is signed.", "The gateway reports: “No.”", "The gateway didn’t confirm it."]);
});
