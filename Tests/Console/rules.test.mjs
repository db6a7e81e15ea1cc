// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import assert from "node:assert/strict";
import test from "node:test";
import { loadPage } from "./page.mjs";
import { recorded } from "./recorded.mjs";

const page = loadPage();
const written = [{ name: "suppliers", budgets: ["fees", "shared"] }, { name: "coins", budgets: ["shared"] }];
const { rules } = page.readRules({ words: recorded.rules, fields: { rules: written } });
const namesOf = (some) => some.map(({ name }) => name);

test("the enclave's description is split into rules, with their conditions", () => {
  assert.deepEqual(namesOf(rules), ["suppliers", "coins", "calls", "safe", "orders", "noble", "solana"]);
  assert.equal(page.conditionOf(rules[0], page.RULE_LABEL.chainIDs), "8453");
});

test("rules for any recipient are told apart from those with broad permissions", () => {
  assert.deepEqual(namesOf(rules.filter(page.paysAnyone)), ["coins", "safe", "noble"]);
  assert.deepEqual(namesOf(rules.filter(page.isWideOpen)), ["calls", "orders"]);
});

test("a recipient's name is never taken for a mark", () => {
  const sentence = rules[0].sentence.replace("Northwind", Object.values(page.RULE_MARK).join(" "));
  assert.deepEqual(page.marksOf({ sentence }), []);
});

test("a rule's sentence names its chain for people", () => {
  const place = (rule) => page.sentenceOf(rule).split(",")[0];
  assert.deepEqual([rules[0], rules[1], rules[6]].map(place), ["On Base", "On any EVM chain", "On Solana"]);
  assert.equal(place({ sentence: "On ethereum chain 1 or 999, payouts may pay" }), "On Ethereum or EVM chain 999");
});

test("a budget is for fees only if it is in a coin that none of its rules can pay", () => {
  const isForFees = (name, limit) => page.paysOnlyFees({ name, limit }, rules, [{ symbol: "USDC", contract: "0x11" }]);
  assert.equal(isForFees("fees", "1 ETH"), true);
  assert.equal(isForFees("fees", "1 USDC"), false);
  assert.equal(isForFees("shared", "1 ETH"), false);
  assert.equal(isForFees("unused", "1 ETH"), false);
});

test("a budget that the document marks as counting only fees is for fees, although its rule pays coins", () => {
  const isForFees = (marked) => page.readBudget({ name: "shared", limit: "1 ETH" }, rules, [], marked).isForFees;
  assert.deepEqual([["shared"], ["other"]].map(isForFees), [true, false]);
});

test("the share that is left of a budget stays between 0 and 1", () => {
  const share = (left) => page.readBudget({ limit: "10 ETH", left }, [], []).share;
  assert.deepEqual(["1.5 ETH", "11 ETH", "-1 ETH", "junk", undefined].map(share), [0.15, 1, 0, 0, 0]);
});

for (const [left, shown] of [
  ["0.019998034608", "0.01999"], ["1.999999", "1.999"], ["19999.999", "19,999.99"], ["100.001", "100"],
  ["0.000000000000000001", "0.000000000000000001"], ["0", "0"],
]) {
  test(`${left} left in a budget is rounded down to ${shown}`, () => {
    assert.equal(page.grouped(page.roundedDown(`${left} ETH`)), `${shown} ETH`);
  });
}

test("a recipient is listed once, whether a rule has its name or another spelling of its address", () => {
  const recipients = page.readRecipients({
    addresses: [{ name: "Northwind", chain: "ethereum", address: "0xAB" }],
    rules: [{ name: "a", chain: "ethereum", to: ["Northwind"] },
      { name: "b", chain: "ethereum", to: ["0xab", "0xcd"] }],
  });
  assert.deepEqual(recipients.map((each) => [each.address, each.rules]), [["0xAB", ["a", "b"]], ["0xcd", ["b"]]]);
});

test("a wallet has the rules that list its name or its type", () => {
  const all = [{ name: "a", wallets: ["Treasury"] }, { name: "b", seed_types: ["hot"] }, { name: "c", wallets: ["x"] }];
  assert.deepEqual(page.readNamedWallet({ name: "Treasury", seed_type: "hot" }, all).rules, ["a", "b"]);
});

test("a proposal's lines belong to the change above them, and a cut list has at least its changes", () => {
  const lines = [{ text: "A rule changes" }, { text: "- to: a" }, { text: "+ to: b", permits_more: true }];
  const changes = page.readChanges(lines);
  assert.deepEqual(changes.map((change) => [change.lines.length, change.permitsMore]), [[2, true]]);
  assert.equal(page.countOfChanges(changes), "1 change");
  assert.equal(page.countOfChanges(page.readChanges([...lines, { text: "9 more lines" }])), "At least 1 change");
});
