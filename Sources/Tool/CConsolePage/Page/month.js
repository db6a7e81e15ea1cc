// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// A month's payments: reading them from the audit logs of the fleet, and counting each once.

const DAY_MS = 86_400_000;
// A transaction that was first signed this shortly before a month belongs to the earlier one.
const LOOK_BACK_MS = 3 * DAY_MS;
// Instances that begin their logs within this time of the first one were set up with it.
const NEW_FLEET_MS = 3_600_000;
// Each page is 1 MiB of a log.
const MOST_LOG_PAGES = 32;
// The timer reads a month again only if that is cheap.
const MOST_POLLED_PAGES = 4;
const TOKEN_METHODS = Object.values(TOKEN_METHOD);
const NETWORKS_WITH_CANCELLATIONS = ["ethereum"];

// `name` is such as "2027-01"; any other text gives this month. Months are in UTC.
function monthOf(name) {
  const start = new Date(`${/^2\d{3}-(0[1-9]|1[0-2])$/.test(name) ? name : new Date().toISOString().slice(0, 7)}-01`);
  const shifted = (months) => new Date(Date.UTC(start.getUTCFullYear(), start.getUTCMonth() + months));
  const [earlier, own, later] = [-1, 0, 1].map((months) => shifted(months).toISOString().slice(0, 7));
  return { name: own, earlier, later, since: start.getTime(), until: shifted(1).getTime() };
}

function readMovement(action) {
  const digits = asText(action.amount);
  const isNamed = asText(action.symbol) !== "" && isCount(action.decimals) && action.decimals <= 255;
  return {
    action: asText(action.action), to: asText(action.to), owner: asText(action.owner), name: asText(action.name),
    method: asText(action.method ?? action.selector), selector: asText(action.selector),
    asset: asText(action.asset), channel: asText(action.channel),
    amount: /^\d{1,100}$/.test(digits) ? BigInt(digits) : null,
    symbol: isNamed ? asText(action.symbol) : "", decimals: isNamed ? action.decimals : 0,
  };
}

// Change, a memo, and the call of a token, whose transfer follows.
function accompaniesPayment({ action, amount, method }) {
  return action === "call" ? amount === null && TOKEN_METHODS.includes(method) : ["change", "memo"].includes(action);
}

function readSignature(signature) {
  const [entry, intent] = [asObject(signature.entry), asObject(signature.entry?.intent)];
  const actions = [...asObjects(signature.earlier_actions, 1 << 16), ...asObjects(intent.actions)].map(readMovement);
  const movements = actions.filter((movement) => !accompaniesPayment(movement));
  const [chain, from, only] = [asText(intent.chain), asText(intent.from), actions.length === 1 && actions[0]];
  const place = `${asText(entry.run).slice(0, 8)}/${asNumber(entry.number)}`;
  const identity = asText(signature.id) || place;
  const isCancellation = NETWORKS_WITH_CANCELLATIONS.includes(chain) && only.action === "pay" && only.asset === "coin"
    && only.amount === 0n && only.to === from;
  // The earliest releases logged no intent, so any of their signatures might pay.
  const mayPay = !entry.intent || (intent.kind !== "message" && movements.length > 0 && !isCancellation);
  return {
    identity, entry: place, time: isCount(entry.time_ms) ? entry.time_ms : 0,
    kind: asText(intent.kind), type: asText(intent.primary_type), text: asText(entry.text),
    chain, chainID: chainIDText(intent.chain_id), from, movements,
    hasMemo: actions.some(({ action }) => action === "memo"),
    isCancellation, mayPay, fee: readMovement(asObject(intent.fee)),
    statedNonce: asText(entry.replacement_key) || asText(entry.transaction_id) || asText(entry.operation) || identity,
    caller: asText(entry.caller), rule: asText(entry.rule), note: asText(entry.note), id: asText(entry.payment_id),
    walletID: asText(entry.wallet_id), walletName: asText(entry.wallet_name), isImported: entry.imported === true,
    toWallet: { address: asText(entry.to_wallet?.address), name: asText(entry.to_wallet?.wallet_name) },
    approvers: asList(entry.approved_by, 255).map(asText), transaction: asText(entry.transaction_id),
  };
}

// From the newest signature back. `reached` is set if older ones are left: the time up to which they are.
async function readLog(log, month) {
  const cursors = asList(log.cursors).map(asText);
  const found = { signatures: [], pages: 0, hasGaps: false, hasFailed: !asText(log.gateway), reached: null };
  try {
    while (cursors.length && found.pages < MOST_LOG_PAGES) {
      found.pages += 1;
      const page = await call("/audit/signatures", { cursor: cursors.shift() });
      found.signatures.push(...asObjects(page.signatures).map(readSignature));
      found.hasGaps ||= page.gaps !== false;
      if (asText(page.next)) cursors.unshift(asText(page.next));
    }
  } catch {
    return { ...found, hasFailed: true };
  }
  const oldest = found.signatures.at(-1)?.time ?? month.until;
  return cursors.length && oldest >= month.since ? { ...found, reached: oldest } : found;
}

// The copies of files that no instance has any more, as logs of their own.
const copiesIn = (logs) => logs.flatMap((log) => asObjects(log.copies, 256).map((copy) =>
  ({ peer: copy.copy_of, gateway: log.gateway, cursors: [copy.cursor], ends: asNumber(copy.ends_ms) ?? 0 })));

const nameOfLog = (log) => (asText(log.peer) ? `the instance ${shortened(asText(log.peer), 100)}` : "this instance");

// A copy can lack the last seconds of its log. Without one, an instance with a new disk looks like a new instance.
function gapsOfLostLogs(logs, copies, month) {
  const ends = [...groupsBy(copies, nameOfLog)].map(([name, all]) => [name, Math.max(...all.map(({ ends }) => ends))]);
  const first = Math.min(...logs.map((log) => asNumber(log.begins_ms) ?? Infinity));
  const isLate = ({ begins_ms: time, archived }) =>
    time > month.since && (archived === true || time > first + NEW_FLEET_MS);
  const hasNewLog = logs.some(({ begins_ms: time }) => time > month.since);
  return [
    ...ends.filter(([, end]) => (end >= month.since || hasNewLog) && end < month.until).map(([name, end]) =>
      `Only a copy remains of a log from ${name}, and it ends at ${moment(end)}.`),
    ...logs.filter(isLate).map((log) => `The log from ${nameOfLog(log)} only goes back to ${moment(log.begins_ms)}.`),
  ];
}

// Whatever may be missing, as sentences.
function gapsOfLog(log, { hasFailed, hasGaps, reached }) {
  const name = nameOfLog(log);
  return [
    hasFailed && `The log from ${name} couldn’t be read.`,
    hasGaps && `Some entries in the log from ${name} couldn’t be read.`,
    reached !== null && `The log from ${name} is too long, so this page only read it back to ${moment(reached)}.`,
  ].filter(Boolean);
}

// Signatures are one payment if they move the same from the same wallet, and have either the same ID from the same
// caller or the same nonce. This follows `PaymentBook`, and Tests/Fixtures/signed-operations.json tests both. The page
// also shows signatures that pay nothing. `payable` has the first signature for each nonce.
function joinSignatures(signatures) {
  const [nonceOfTransaction, byID, byNonce, payments] = [new Map(), new Map(), new Map(), []];
  for (const signature of signatures.sort((a, b) => a.time - b.time)) {
    const moved = signature.movements.map((one) => [one.action, one.selector, one.to, one.asset, `${one.amount}`]);
    const keyOf = (name) => JSON.stringify(
      [name, signature.walletID, signature.chain, signature.chainID, signature.from, moved]);
    // Earlier releases logged no nonce, and one of their transactions can be signed again.
    const nonce = nonceOfTransaction.get(signature.identity) ?? signature.statedNonce;
    nonceOfTransaction.set(signature.identity, nonce);
    const callersID = signature.id && signature.mayPay && JSON.stringify([signature.caller, signature.id]);
    const withNonce = byNonce.get(keyOf(nonce));
    // Two IDs are two payments, even if only one of them can be mined.
    const known = byID.get(keyOf(callersID)) ?? (callersID && withNonce?.id ? undefined : withNonce);
    const payment = known ?? { ...signature, payable: [], nonces: new Set(), signatures: [] };
    if (!known) payments.push(payment);
    payment.signatures.push(signature);
    payment.id ||= signature.id;
    payment.callersID ||= callersID;
    if (signature.fee.amount > payment.fee.amount) payment.fee = signature.fee;
    if (!payment.nonces.has(nonce)) payment.payable.push(signature);
    for (const each of [nonce, signature.statedNonce]) {
      payment.nonces.add(each);
      if (!byNonce.has(keyOf(each))) byNonce.set(keyOf(each), payment);
    }
    if (callersID) byID.set(keyOf(callersID), payment);
  }
  return payments.map((payment) => ({
    ...payment, transactions: distinctValues(payment, "transaction"), approvers: distinctValues(payment, "approvers"),
  }));
}

// A replacement can have its own caller, rule and note. The oldest comes first.
const distinctValues = (payment, field) =>
  [...new Set(payment.signatures.flatMap((each) => each[field]))].filter(Boolean);

// A payment belongs to each month in which it gets a nonce. Otherwise an old id could hide it in an old month.
function paymentsIn(month, payments) {
  return payments.flatMap((payment) => {
    const payable = payment.payable.filter(({ time }) => time >= month.since && time < month.until);
    if (!payable.length) return [];
    const [{ time, entry, walletName }] = payable;
    return [{ ...payment, time, entry, walletName, payableTimes: payable.length }];
  }).sort((a, b) => a.time - b.time).reverse();
}

/**
 * A map from each key to its members. Those with an empty key are left out.
 * @type {<T>(members: T[], keyOf: (member: T) => any) => Map<any, T[]>}
 */
function groupsBy(members, keyOf) {
  const groups = new Map();
  for (const member of members) {
    const key = keyOf(member);
    if (key && !groups.has(key)) groups.set(key, []);
    groups.get(key)?.push(member);
  }
  return groups;
}

// Adds what only the chain can settle. `doubts` has the names of `SignedPayment.Doubt`, each with its label.
function withDoubts(payments) {
  const byNonce = (all) => groupsBy(
    all.flatMap((payment) => [...payment.nonces].map((nonce) => ({ payment, nonce }))), ({ nonce }) => nonce);
  const rivals = byNonce(payments.filter((payment) => payment.mayPay));
  const cancelling = byNonce(payments.filter((payment) => payment.isCancellation));
  const namesakes = groupsBy(payments, (payment) => payment.callersID);
  return payments.map((payment) => {
    const [nonces, count] = [payment.mayPay ? [...payment.nonces] : [], payment.payable.length];
    const signatures = nonces.flatMap((nonce) => cancelling.get(nonce) ?? [])
      .flatMap((each) => each.payment.signatures).sort((a, b) => a.time - b.time);
    const doubts = [
      count > 1 && ["severalNonces", `May be paid ${count} times`, "it was signed for as many nonces, and counts once"],
      namesakes.get(payment.callersID)?.length > 1
        && ["sharedID", "Same ID as another payment", "it has a different wallet, recipient or amount"],
      nonces.some((nonce) => rivals.get(nonce).length > 1)
        && ["sharedNonce", "Same nonce as another payment", "the chain executes at most one"],
      signatures.length > 0 && ["cancellation", "May be cancelled", "a cancellation was signed for its nonce"],
    ].filter(Boolean).map(([kind, label, reason]) => ({ kind, label, reason }));
    const warning = doubts.map(({ label, reason }) => `${label}: ${reason}.`).join(" ");
    return { ...payment, doubts, warning, cancellations: distinctValues({ signatures }, "transaction") };
  });
}

let lastMonth = null;

// Returns the month's payments, the newest first.
async function loadMonth(name, isAsked) {
  const month = monthOf(name);
  const last = !isAsked && lastMonth?.month.name === month.name ? lastMonth : null;
  if (last?.pages > MOST_POLLED_PAGES) return last;
  const period = await call("/audit/period", { since_ms: month.since - LOOK_BACK_MS, until_ms: month.until });
  const [logs, source] = [asObjects(period.logs, 256), JSON.stringify(period)];
  if (last?.source === source && !last.gaps.length) return last;

  const copies = copiesIn(logs);
  const read = await Promise.all([...logs, ...copies].map((log) => readLog(log, month)));
  const all = withDoubts(joinSignatures(read.flatMap((each) => each.signatures)));
  lastMonth = {
    month, source, pages: Math.max(0, ...read.map((each) => each.pages)),
    payments: paymentsIn(month, all),
    gaps: [...new Set([...logs, ...copies].flatMap((log, place) => gapsOfLog(log, read[place]))),
      ...gapsOfLostLogs(logs, copies, month)],
    begins: copies.length ? Infinity : Math.min(...logs.map((log) => asNumber(log.begins_ms) ?? Infinity)),
  };
  return lastMonth;
}

// Entries of the logs never change, so their number tells whether a month has.
const monthContent = ({ month, payments, gaps, own, reports, failure }) => JSON.stringify([
  month.name, gaps, own?.size, reports, failure,
  payments.map((payment) => payment.signatures.length + payment.warning.length)]);
