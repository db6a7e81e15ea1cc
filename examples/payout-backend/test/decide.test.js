// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import assert from "node:assert/strict";
import { test } from "node:test";
import { pathToFileURL } from "node:url";

const { decide, newPayout, nextCall } = await import(pathToFileURL(`${process.env.TEST_FOLDER}/decide.js`));

const event = (id, state, fields) => ({ kind: "event", event: { id, data: { state, final: false, ...fields } } });
const after = (...facts) => facts.reduce(decide, newPayout({ id: "payout-1", to: "Succeeds", amount: "25 USDC" }));

for (const state of ["failed", "cancelled", "replaced"]) {
  test(`a ${state} payment is refunded only when final, and only once`, () => {
    assert.deepEqual(after(event("1", state)).ledger, ["debit"]);
    const twice = after(event("1", state, { final: true }), event("2", "sent"), event("3", state, { final: true }));
    assert.deepEqual(twice.ledger, ["debit", "refund"]);
  });
}

for (const [state, status] of [
  ["mined", "confirming"], ["rejected", "refused"], ["cancelled", "closing"],
  ["stuck", "needs_attention"], ["outcome_unknown", "needs_attention"], ["unheard_of", "needs_attention"],
]) {
  test(`a payment that is ${state} but not final is ${status}, and can still be paid`, () => {
    assert.equal(after(event("1", state)).status, status);
    const paid = after(event("1", state), event("2", "mined", { final: true }));
    assert.deepEqual([paid.status, paid.ledger], ["paid", ["debit"]]);
  });
}

test("a repeated event and a late response don't hide a reorg", () => {
  const payout = after(event("1", "mined"), event("2", "sent"));
  assert.equal(decide(payout, event("1", "mined")), payout);
  assert.equal(decide(payout, { kind: "accepted", payment: { state: "mined", final: false } }), payout);
});

test("after a restored journal, an unfinished payout is sent again, unless it was being cancelled", () => {
  const next = (state, fields) => nextCall(after(event("1", state, fields), { kind: "journal_restored" }));
  assert.deepEqual([next("waiting", { goes_on: true }), next("sent"), next("mined")], ["pay", "pay", "pay"]);
  assert.deepEqual([next("rejected"), next("cancelled")], ["cancel", "cancel"]);
  assert.equal(next("mined", { final: true }), undefined);
});

test("the call is repeated after an error, and if the signer won't continue by itself", () => {
  assert.equal(nextCall(after({ kind: "error", message: "Timed out." })), "pay");
  assert.equal(nextCall(after(event("1", "waiting"))), "pay");
  assert.equal(nextCall(after(event("1", "waiting", { goes_on: true }))), undefined);
});
