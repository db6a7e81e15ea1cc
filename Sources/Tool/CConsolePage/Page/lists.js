// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Sorts a list's requests by how people may approve them, and adds them up. This follows Sources/Web/InboxLists.
//
// Only the gateway says which requests belong to a list. That is safe because a person approves exactly the rows whose
// totals they see, and those totals come from the texts that they sign.

/**
 * @typedef {ReturnType<typeof readProgress> & {approval: any, payment: PlainPayment | null}} InboxEntry
 * @typedef {InboxEntry & {payment: PlainPayment}} ListRow
 * @typedef {InboxEntry & {exception: keyof typeof EXCEPTION_BADGES}} ListException
 * @typedef {Awaited<ReturnType<typeof readList>>} InboxList
 */

/** @type {(...parts: ArrayLike<number>[]) => Promise<Uint8Array>} */
async function hashOfBytes(...parts) {
  const bytes = new Uint8Array(parts.reduce((count, part) => count + part.length, 0));
  let place = 0;
  for (const part of parts) {
    bytes.set(part, place);
    place += part.length;
  }
  return new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
}

/** @type {(one: Uint8Array, other: Uint8Array) => number} Orders two hashes. */
function compareHashes(one, other) {
  const place = one.findIndex((byte, index) => byte !== other[index]);
  return place < 0 ? 0 : one[place] - other[place];
}

/** @param {ListRow[]} rows The ID by which `renclave inbox` knows exactly these texts. */
async function groupID(rows) {
  const hashes = await Promise.all(rows.map(({ approval }) => hashOfBytes(utf8(approval.text))));
  return hex(await hashOfBytes(utf8("renclave/list-rows/v1\0"), ...hashes.sort(compareHashes))).slice(0, 32);
}

/** @param {InboxEntry} entry */
const callersPaymentID = ({ approval }) => approval.payment_id && `${approval.caller}\0${approval.payment_id}`;

/**
 * @param {InboxEntry[]} entries one caller's, with one list name, and each text once
 * @param {Map<string, InboxEntry[]>} byID all requests, in any list or in none
 */
async function readList(entries, byID) {
  const [{ list: name, approval: { caller } }] = entries;
  const waiting = entries.filter(({ state }) => state === "waiting");
  /** @type {[ListRow[], ListException[]]} */
  const [rows, exceptions] = [[], []];
  for (const entry of waiting) {
    const { approval, payment } = entry;
    // A row that was rejected with its whole list can come again with that list.
    const states = (byID.get(callersPaymentID(entry)) ?? [])
      .filter(({ state, isRejectedWithList }) => state !== "rejected" || !isRejectedWithList).map(({ state }) => state);
    const wasApproved = states.includes("approved") || states.includes("signed");
    if (!payment) {
      exceptions.push({ ...entry, exception: textOf(approval.summary, SUMMARY.lookAlike) ? "lookAlike" : "notPlain" });
    } else if (highlightsOf(entry).some(({ kind }) => kind === "doubt")) {
      exceptions.push({ ...entry, exception: "doubt" });
    } else if (states.includes("rejected")) {
      exceptions.push({ ...entry, exception: "rejectedBefore" });
    } else if (states.filter((state) => state === "waiting").length > 1 || (wasApproved && !entry.warning)) {
      exceptions.push({ ...entry, exception: "repeatedID" });
    } else {
      rows.push({ ...entry, payment });
    }
  }
  return {
    id: hex(await sha256(`renclave/list-name/v1\0${caller}\0${name}`)).slice(0, 32), caller, name, exceptions,
    ordinary: rows.filter(({ warning }) => !warning), warned: rows.filter(({ warning }) => warning),
    decided: entries.filter(({ state }) => state !== "waiting"),
  };
}

/** @param {InboxEntry[]} entries */
function listsIn(entries) {
  const lists = groupsBy(entries, ({ list, approval }) => list && JSON.stringify([approval.caller, list]));
  const byID = groupsBy(entries, callersPaymentID);
  return Promise.all([...lists.values()].map((own) => readList(own, byID)));
}

/** @param {Money} money */
const assetKey = ({ symbol, chain }) => `${symbol}\0${chain}`;
/** @param {Money} money */
const moneyOnChain = (money) => `${moneyWords(money)} on ${money.chain}`;
/** @type {(one: {money: Money}, other: {money: Money}) => number} */
const largestFirst = (one, other) => Number(other.money.amount - one.money.amount);

/** @type {(rows: ListRow[], part?: "money" | "fee") => (Money & {count: number})[]} The sum for each asset. */
const listTotals = (rows, part = "money") =>
  [...groupsBy(rows.map(({ payment }) => payment[part]), assetKey).values()].map((moneys) =>
    ({ ...moneys[0], amount: moneys.reduce((sum, { amount }) => sum + amount, 0n), count: moneys.length }));

/** @param {ListRow[]} rows */
const byRecipient = (rows) => [...groupsBy(rows, ({ payment }) => `${payment.address} ${payment.name}`).values()];
/** @param {ListRow[]} rows */
const toUnnamed = (rows) => rows.filter(({ payment }) => payment.isUnnamed);

/**
 * Who gets the most of each asset. A recipient's rows are added up, so that many small ones can't hide a large sum.
 * @type {(rows: ListRow[], count: number) => PlainPayment[]}
 */
const largestRecipients = (rows, count) =>
  [...groupsBy(rows, ({ payment }) => assetKey(payment.money)).values()].flatMap((ofAsset) =>
    byRecipient(ofAsset).map((own) => ({ ...own[0].payment, money: listTotals(own)[0] }))
      .sort((one, other) => largestFirst(one, other) || (one.address < other.address ? -1 : 1)).slice(0, count));
