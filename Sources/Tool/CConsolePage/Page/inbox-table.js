// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The view Inbox. A wide screen shows a row's cells as columns, and a phone as lines.

const INBOX_COLUMNS = ["", "Request", "Caller’s reference", "Caller", "Status", "Received"];
const INBOX_ROWS = 128;
const EXCEPTION_BADGES = {
  lookAlike: "Look-alike", doubt: "Check the recipient", notPlain: "Not a plain payment", repeatedID: "Repeated ID",
  rejectedBefore: "Rejected before",
};

/**
 * @typedef {{href: string, lead: Element, title: unknown, reference?: string, marks: unknown, entry: InboxEntry}} Cells
 * @typedef {() => Cells} InboxRow It's called only if the row is shown.
 */

/** @param {InboxEntry[]} entries that are waiting. It tells about the one with the fewest approvals. */
function tallyBadge(entries) {
  const least = entries.reduce((one, other) => (other.approvals.length < one.approvals.length ? other : one));
  return entries.every(isApprovedHere) ? badge("good", `You approved · ${tally(least)}`) : badge("plain", tally(least));
}

/** @param {InboxEntry[]} entries */
const stateBadges = (entries) => [...groupsBy(entries, ({ state }) => state)].map(([state, { length }]) =>
  badge(lookUp(STATES, state)[0], `${length.toLocaleString("en")} ${state}`));

/** @type {(entry: InboxEntry & Partial<ListException>) => InboxRow} */
const requestRow = (entry) => () => {
  const { approval, state, exception } = entry;
  const [tone, word, symbol] = lookUp(STATES, state);
  const [waits, isLookAlike] = [state === "waiting", exception === "lookAlike"];
  return {
    href: `#request=${approval.id}`, entry, reference: approval.payment_id ?? approval.flexible?.id,
    lead: waits ? avatar(paymentOf(approval) ? "out" : "document", "accent") : avatar(symbol, tone),
    title: el("span.headline", headlineOf(approval)),
    marks: [
      waits ? tallyBadge([entry]) : badge(tone, word),
      (entry.warning || (hasAlarm(approval) && !isLookAlike)) && badge("bad", "Warning"),
      exception ? badge(isLookAlike ? "bad" : "wait", EXCEPTION_BADGES[exception])
        : waits && hasUnnamedReceiver(approval) && badge("wait", "Unnamed recipient"),
      highlightsOf(entry).map(highlightBadge),
    ],
  };
};

/** @type {(list: InboxList, rows: ListRow[]) => InboxRow} */
const groupRow = ({ id, name }, rows) => () => {
  const [entry, unnamed] = [rows[0], byRecipient(toUnnamed(rows)).length];
  return {
    href: `#list=${id}`, entry, reference: name, lead: avatar("list", entry.warning ? "bad" : "accent"),
    title: [el("span.headline", counted(rows.length, "payment")), moneyLines(listTotals(rows))],
    marks: [tallyBadge(rows), entry.warning && badge("bad", "May already be signed"),
      unnamed > 0 && badge("wait", counted(unnamed, "unnamed recipient")),
      highlightsIn(rows).map(({ highlight, words }) => badge(HIGHLIGHTS[highlight.kind].tone, words))],
  };
};

/** @type {(list: InboxList, outcome?: string) => InboxRow} */
const decidedListRow = ({ id, name, decided }, outcome) => () => ({
  href: `#list=${id}`, entry: decided[0], reference: name, lead: avatar("list"),
  title: el("span.headline", counted(decided.length, "payment")),
  marks: outcome ? badge("good", outcome) : stateBadges(decided),
});

/** @param {Cells} cells */
const inboxLine = ({ href, lead, title, reference, marks, entry }) => el("li", el("a.item.request", { href }, lead,
  el("div.subject", title), el("span.reference.line", reference && foreign(reference)),
  el("span.caller.line", foreign(entry.approval.caller)), el("span.marks.wrapping", marks),
  el("span.asked", entry.asked !== null && moment(entry.asked, { timeZoneName: undefined }))));

/** @param {InboxRow[]} rows */
const inboxTable = (rows, size = INBOX_ROWS) => paged(rows, size, (some) => el("div.card.table",
  el("div.request.columns", { "aria-hidden": "true" }, INBOX_COLUMNS.map((label) => el("span", label))),
  el("ul.rows", some.map((cells) => inboxLine(cells())))));

/** @param {number} count */
const unreadNotice = (count) => count > 0 && el("p.notice.bad", `The gateway sent ${counted(count, "request")} that `
  + "this page can’t read or whose ID doesn’t match. Review them with ", el("code", "renclave inbox"), ".");

/** @param {Awaited<ReturnType<typeof loadInboxWithOutcomes>>} inbox */
function showInbox(inbox) {
  const groups = inbox.lists.flatMap((each) =>
    [each.ordinary, each.warned].filter((rows) => rows.length > 0).map((rows) => groupRow(each, rows)));
  const finished = inbox.lists.filter(({ ordinary, warned, decided }) =>
    decided.length > 0 && ordinary.length + warned.length === 0);
  const waiting = [...groups, ...inbox.waiting.map(requestRow)];
  const decided = [...inbox.decided.map(requestRow),
    ...finished.map((each) => decidedListRow(each, inbox.outcomes[each.id]))].reverse();
  return [
    unreadNotice(inbox.unread),
    inbox.people?.length === 0 && el("p.notice", "The rules have no passkey for this page yet. ",
      el("a", { href: "#passkey" }, "Set one up"), " to approve here."),
    resumingSection(inbox.reports),
    waiting.length + inbox.proposals.length === 0
      && empty("Nothing to approve", "Requests appear here when a rule requires approval for them.", "check"),
    waiting.length > 0 && section("Waiting for approval", inboxTable(waiting)),
    inbox.proposals.length > 0 && section("Proposed rules", list(inbox.proposals.map(proposalRow))),
    decided.length > 0 && section("Recent requests", inboxTable(decided)),
  ];
}
