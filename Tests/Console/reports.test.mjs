// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import assert from "node:assert/strict";
import test from "node:test";
import { loadPage } from "./page.mjs";

const page = loadPage();
const SIGNED = { caller: "payouts", id: "a", transactions: ["0x1", "0x2"], doubts: [], mayPay: true };
const report = (payment, fields) => ({
  caller: "payouts", sender: "one", received_ms: 0, ...fields,
  payments: [{ id: "a", state: "mined", final: true, transaction_id: "0x2", ...payment }],
});

for (const [circumstance, word, reports, signed] of [
  ["without a report", "Signed", []],
  ["that is mined and final", "Paid", [report()]],
  ["that a reorg could undo", "Confirming", [report({ final: false })]],
  ["that reverted", "Failed", [report({ state: "failed" })]],
  ["whose cancellation was mined", "Cancelled", [report({ state: "cancelled", transaction_id: "0x3" })]],
  ["with only a transaction ID", "Paid", [report({ id: undefined })], { id: "" }],
  ["that another caller reports", "Signed", [report({}, { caller: "refunds" })]],
  ["in a report without a caller", "Signed", [report({}, { caller: undefined })]],
  ["whose ID was mined as another transaction", "Signed", [report({ transaction_id: "0x3" })]],
  ["that shares its ID with a waiting one", "Signed", [report({ state: "waiting", transaction_id: undefined })],
    { doubts: [{ kind: "sharedID" }] }],
  ["on which two tokens disagree", "Signed", [report({}, { sender: "two" }), report({ state: "failed" })]],
  ["with a newer and an older report", "Paid", [report(), report({ state: "sent" })]],
  ["in a state from a newer signer", "Unknown", [report({ state: "constructor" })]],
]) {
  test(`a payment ${circumstance} says "${word}"`, () => {
    const [payment] = page.withReports([{ ...SIGNED, ...signed }], reports.map((each) => page.readReport(each, 0)));
    assert.equal(page.stateOf(payment.report)[1], word);
  });
}

test("a report's age is by the gateway's clock, and its balances can be older", async () => {
  page.call = async () => ({ now_ms: 120_000, reports: [report({}, { balances_age_ms: 1_800_000 }), null] });
  const [{ source, balancesSource }, junk] = (await page.loadReports()).reports;
  assert.deepEqual([source, balancesSource, junk.source].map(({ age, isOld }) => [age, isOld]),
    [["2 minutes ago", false], ["32 minutes ago", true], ["at an unknown time", true]]);
});

test("reports that can't be loaded are a failure, not an empty list", async () => {
  page.call = () => Promise.reject(new page.Failure("Not found.", 404));
  assert.equal((await page.loadReports()).failure, "Not found.");
});
