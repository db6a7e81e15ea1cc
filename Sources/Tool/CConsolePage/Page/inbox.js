// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Reads the inbox: its requests, its lists, and the proposals that wait.

// The tone, the word and the icon.
const STATES = {
  waiting: ["wait", "Waiting", "clock"], approved: ["good", "Approved", "check"], signed: ["good", "Signed", "check"],
  rejected: ["bad", "Rejected", "cross"], stale: ["plain", "Stale", "clock"],
};
// A longer text of the gateway could push the request off the screen.
const MOST_WARNING_CHARACTERS = 512;
// A Merkle path has at most 14 hashes.
const MOST_REQUESTS = 1 << 14;
// The name under which this browser has last signed. It only chooses what the page offers.
const OWN_NAME = `renclave name ${GATEWAY}`;

// All that the gateway says about an entry, beside its text.
function readProgress(entry) {
  const [rejection, because] = [asObject(entry.rejection), asObject(entry.because)];
  const bounded = (text) => visible(asText(text)).slice(0, MOST_WARNING_CHARACTERS);
  return {
    state: lookUp(STATES, entry.state) ? entry.state : "stale",
    asked: asNumber(entry.asked_ms),
    approvers: asList(entry.approvers, 512).map(asText),
    approvals: asObjects(entry.approvals, 512).filter((each) => !each.void)
      .map((each) => ({ name: asText(each.name), isByPasskey: "authenticator_data" in each })),
    rejection: entry.rejection ? { name: asText(rejection.name), reason: bounded(rejection.reason) } : null,
    isRejectedWithList: rejection.whole_list === true,
    transaction: asText(entry.transaction_id),
    warning: bounded(entry.warning),
    recipientHistory: asText(entry.recipient_history), approvalLoss: asText(entry.approval_loss),
    list: shortened(asText(entry.list), 128), acceptsPasskeyLists: entry.passkey_lists === true,
    because: { text: bounded(because.text), reason: asText(because.reason), condition: asText(because.condition) },
  };
}

const isApprovedHere = ({ approvals }) => approvals.some(({ name }) => name === recall(OWN_NAME));
const tally = ({ approvals, approval }) => `${approvals.length} of ${approval.approvals_needed}`;

// What each text in the last response says, so that the timer reads only new ones.
let knownTexts = new Map();

/** @param {unknown} text */
async function readText(text) {
  const approval = await readApproval(text);
  return { approval, payment: approval && plainPaymentOf(approval) };
}

async function loadRequests(comingOverview) {
  const [inbox, overview] = await Promise.all([call("/inbox"), comingOverview.catch(() => null)]);
  if (!Array.isArray(inbox.requests)) throw new Failure("The console couldn’t read the gateway’s inbox.");
  const [entries, all] = [new Map(), asObjects(inbox.requests, MOST_REQUESTS)];
  const texts = new Map(all.map(({ text }) => [text, knownTexts.get(text) ?? readText(text)]));
  knownTexts = texts;
  for (const entry of all) {
    const { approval, payment } = await texts.get(entry.text);
    if (!approval || approval.id !== entry.request || entries.has(approval.id)) continue;
    entries.set(approval.id, { approval, payment, ...readProgress(entry) });
  }
  return {
    entries: [...entries.values()], unread: inbox.requests.length - entries.size,
    people: overview?.rules ? readPeople(overview).filter((person) => person.passkey) : null,
    isFrozen: isAllFrozen(asObjects(overview?.instances, 256)), reports: await reportsIfFrozen(overview),
  };
}

/**
 * Each restart leaves a stale request behind. One is shown only while its payment has nothing newer.
 * A signature closes them all, so only the last request for one transaction is shown.
 * @param {InboxEntry[]} entries the oldest first
 */
function withoutSuperseded(entries) {
  const isStale = ({ state }) => state === "stale";
  const byPayment = groupsBy(entries, ({ approval }) => paymentKey(approval));
  const lastStale = new Set([...byPayment.values()].filter((all) => all.every(isStale)).map((all) => all.at(-1)));
  const bySignature = groupsBy(entries, ({ state, approval, transaction }) =>
    state === "signed" && transaction && `${paymentKey(approval)} ${transaction}`);
  const closed = new Set([...bySignature.values()].flatMap((all) => all.slice(0, -1)));
  return entries.filter((entry) => (!isStale(entry) || lastStale.has(entry)) && !closed.has(entry));
}

// Requests can be approved also if the proposals cannot be read.
async function loadInbox(comingOverview) {
  const [requests, all] = await Promise.all(
    [loadRequests(comingOverview), loadProposals(comingOverview).catch(() => [])]);
  const proposals = all.filter(({ state }) => state === "waiting" || state === "outdated");
  const current = withoutSuperseded(requests.entries);
  const lists = await listsIn(current);
  const singles = [...current.filter(({ list }) => !list), ...lists.flatMap(({ exceptions }) => exceptions)];
  const waiting = singles.filter(({ state }) => state === "waiting");
  const tasks = [...waiting.map((entry) => [entry]), ...lists.flatMap(({ ordinary, warned }) => [ordinary, warned])];
  showCount(tasks.filter((rows) => !rows.every(isApprovedHere)).length + proposals.length);
  return { ...requests, proposals, lists, waiting, decided: singles.filter(({ state }) => state !== "waiting") };
}

// Reports are large, so they are loaded only if a list may have been paid.
async function loadInboxWithOutcomes(comingOverview) {
  const inbox = await loadInbox(comingOverview);
  const signed = inbox.lists.filter(mayBePaid);
  const { reports } = signed.length > 0 ? inbox.reports ?? await loadReports() : { reports: [] };
  const outcomes = Object.fromEntries(signed.map((each) => [each.id, paidWords(each, reportedParts(each, reports))]));
  return { ...inbox, outcomes };
}

// A request's ID stands for its text and its payment. The other fields have all that a view shows of `entries`.
const inboxContent = (answer) => JSON.stringify({ ...answer, entries: null }, (key, value) => {
  if (key === "payment") return undefined;
  return key === "approval" ? value.id : value;
});
