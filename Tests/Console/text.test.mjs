// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import test from "node:test";
import { loadPage } from "./page.mjs";

const page = loadPage();

for (const [amount, shown] of [
  ["999 USDC", "999 USDC"], ["7140.5 USDC", "7,140.50 USDC"], ["7140.509 USDC", "7,140.509 USDC"],
  ["9007199254740993.000000000000000001 ETH", "9,007,199,254,740,993.000000000000000001 ETH"],
]) {
  test(`${amount} is shown as ${shown}, with no digit rounded`, () => assert.equal(page.grouped(amount), shown));
}

test("amounts in a sentence are grouped, but chain IDs and names aren't", () => {
  assert.equal(page.withGroupedAmounts('On chain 8453 it pays 1500.5 USDC to "up to 1500 a day"'),
    'On chain 8453 it pays 1,500.50 USDC to "up to 1500 a day"');
});

test("an amount isn't repeated in its smallest unit", () => {
  assert.equal(page.withoutRepeats("1 ETH (1000000000000000000 wei), 0.1 BTC (10000000 satoshis)"), "1 ETH, 0.1 BTC");
});

test("an address in a sentence is named or shortened, but a long number stays whole", () => {
  const [address, number] = [`0x${"ab".repeat(20)}`, "1".repeat(30)];
  assert.equal(page.withShortAddresses(`${address} ("Northwind"), ${address}, ${number}`),
    `Northwind, 0xabab…abab, ${number}`);
});

test("characters that hide or reorder others are spelled out", () => {
  assert.equal(page.visible("für \u202e\u200b\n\u00a0"), "für [U+202E][U+200B][U+000A][U+00A0]");
});

test("a duration changes its unit at two hours and at two days", () => {
  assert.deepEqual([0, 119, 120, 2880].map((minutes) => page.duration(minutes * 60_000)),
    ["1 minute", "119 minutes", "2 hours", "2 days"]);
});

test("a phrase in a pattern matches only itself", () => {
  const expression = page.pattern`^${["a.", "(b)"]}${/\d|x/}$`;
  assert.deepEqual(["a.1", "(b)x", "ab1", "b1", "x"].filter((text) => expression.test(text)), ["a.1", "(b)x"]);
});

test("the scripts use only phrases that the Swift enums have", () => {
  const folder = new URL("../../Sources/Tool/CConsolePage/Page/", import.meta.url);
  const read = (name) => readFileSync(new URL(name, folder), "utf8");
  const tables = read("phrases.js").match(/(?<=^const )\w+(?= = \{)/gm);
  const uses = readdirSync(folder).flatMap((name) => [...read(name).matchAll(/\b([A-Z_]+)\.(\w+)/g)])
    .filter(([, table]) => tables.includes(table));
  assert.ok(uses.length > 0);
  for (const [use, table, name] of uses) assert.equal(typeof page[table][name], "string", use);
});
