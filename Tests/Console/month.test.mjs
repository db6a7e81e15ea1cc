// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The console's month passes the same cases as the Swift reader.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { loadPage } from "./page.mjs";

const file = JSON.parse(readFileSync(new URL("../Fixtures/signed-operations.json", import.meta.url), "utf8"));
const actions = (names = []) => names.map((name) => file.actions[name]);

/** A signature as `POST /audit/signatures` returns it. */
function served(signature, number) {
  const intent = { ...file.intent, ...signature.intent, actions: actions(signature.actions) };
  const entry = { ...file.entry, number, time_ms: file.entry.time_ms + number, ...signature.entry, intent };
  return { id: signature.id, entry, earlier_actions: actions(signature.earlier_actions) };
}

for (const { name, signatures, rows, totals } of file.cases) {
  test(name, async () => {
    const page = loadPage();
    // Each signature arrives twice, as it does from two copies of a lost log.
    const responses = {
      "/audit/period": { logs: [{ gateway: "one", cursors: ["first", "second"] }] },
      "/audit/signatures": { signatures: signatures.map(served).reverse(), gaps: false },
    };
    page.call = async (path) => responses[path];
    const { payments, gaps } = await page.loadMonth(file.month, true);
    assert.deepEqual(gaps, []);

    const lines = page.paymentLines(payments);
    const found = page.csvRows(lines, "plain").map((cells) => {
      const { doubts } = payments.find(({ entry }) => entry === cells.entry);
      return { ...cells, doubts: doubts.map(({ kind }) => kind).join(" ") };
    });
    assert.deepEqual(found, rows.map((row, place) => ({ ...found[place], ...row })));
    const sums = page.totalsOf(lines).map(({ label, sum, chain }) => `${label} ${page.moneyWords(sum)} on ${chain}`);
    assert.deepEqual(sums, totals);
  });
}
