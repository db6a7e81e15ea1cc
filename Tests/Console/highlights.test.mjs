// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import assert from "node:assert/strict";
import test from "node:test";
import { loadPage } from "./page.mjs";

const page = loadPage();
const row = (note, more = {}) =>
  ({ state: "waiting", approval: { note }, payment: { address: "0x1", name: "" }, ...more });
const found = (entry) => page.highlightsOf(entry).map(({ kind, words }) => `${kind}: ${words}`);

for (const [note, marks, rest] of [
  ["[Corrected: was 2 ETH] Rent", ["corrected: was 2 ETH"], "Rent"],
  ["[Corrected: was 2 ETH] [Check: Like Ac", ["corrected: was 2 ETH", "doubt: Like Ac"], ""],
  ["[Check: Removed.] [Corrected: was 1 ETH]", ["doubt: Removed."], "[Corrected: was 1 ETH]"],
  ["Rent [Corrected: was 2 ETH]", [], "Rent [Corrected: was 2 ETH]"],
]) {
  test(`only the start of "${note}" has marks`, () => {
    assert.deepEqual([found(row(note)), page.markedNote(note).rest], [marks, rest]);
  });
}

test("a list counts each kind of highlight, and a corrected row comes before a new recipient", () => {
  const [plain, fresh] = [row(), row("", { recipientHistory: "never_paid" })];
  const corrected = row("[Corrected: was 2 ETH]", { approvalLoss: "enclave_changed" });
  assert.deepEqual(page.highlightsIn([plain, fresh, fresh, corrected]).map(({ words }) => words),
    ["1 corrected payment", "1 never-paid recipient", "1 repeated request"]);
  assert.deepEqual([plain, fresh, corrected].map(page.prominence), [0, 1, 2]);
  assert.deepEqual(found({ ...corrected, state: "signed" }), []);
});

test("a list is paid only when no row is on its way", () => {
  const words = (state, parts) => page.paidWords(
    { ordinary: [], warned: [], exceptions: [], decided: [{ state: "signed" }, { state }] },
    Object.entries(parts).map(([name, count]) => ({ state: name, count })));
  assert.equal(words("rejected", { paid: 299, rejected: 1 }), "Paid: 299 of 300");
  assert.equal(words("signed", { paid: 299, sent: 1 }), "");
  assert.equal(words("approved", { paid: 300 }), "");
  assert.equal(words("signed", {}), "");
});
