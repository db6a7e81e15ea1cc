// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What is new about a waiting request. This follows Sources/Web/InboxLists/Highlight.swift.

// The most important comes first.
const HIGHLIGHTS = {
  corrected: { tone: "bad", label: "Corrected", noun: "corrected payment" },
  doubt: { tone: "bad", label: "In doubt", noun: "doubtful recipient" },
  newRecipient: { tone: "wait", label: "Never paid", noun: "never-paid recipient" },
  uncheckedRecipient: { tone: "plain", label: "Not checked", noun: "unchecked recipient" },
  askedAgain: { tone: "plain", label: "Asked again", noun: "repeated request" },
};
/** @type {Record<string, Highlight>} */
const RECIPIENT_HISTORIES = {
  never_paid: { kind: "newRecipient", words: "The audit log has no payment to this recipient." },
  unknown: { kind: "uncheckedRecipient", words: "The gateway can’t tell whether this recipient was paid before." },
};
/** @type {Record<string, Highlight>} */
const APPROVAL_LOSSES = {
  enclave_changed: { kind: "askedAgain",
    words: "Earlier approvals no longer count, because the enclave has handed over the budget grant or restarted." },
  rules_changed: { kind: "askedAgain", words: "Earlier approvals no longer count, because the rules have changed." },
};

/** @typedef {{kind: keyof typeof HIGHLIGHTS, words: string, isQuote?: boolean}} Highlight */

/**
 * Divides a note into the marks at its start and the sender's own words. The last mark may have been cut.
 * @type {(note?: string) => {marks: Highlight[], rest: string}}
 */
function markedNote(note = "") {
  /** @type {Highlight[]} */
  const marks = [];
  let rest = note;
  for (const [kind, tag] of Object.entries(NOTE_MARK)) {
    const found = pattern`^\[${tag}: ([^\]]*)(?:\] ?)?`.exec(rest);
    if (!found) continue;
    marks.push({ kind: /** @type {Highlight["kind"]} */ (kind), words: found[1], isQuote: true });
    rest = rest.slice(found[0].length);
  }
  return { marks, rest };
}

/** @type {(entry: InboxEntry) => Highlight[]} */
const highlightsOf = ({ state, approval, recipientHistory, approvalLoss }) => (state !== "waiting" ? []
  : [...markedNote(approval.note).marks, lookUp(RECIPIENT_HISTORIES, recipientHistory),
    lookUp(APPROVAL_LOSSES, approvalLoss)].filter(Boolean));

/** @type {(entry: InboxEntry) => number} Higher for a row that belongs nearer to the top of its list. */
function prominence(entry) {
  const kinds = highlightsOf(entry).map(({ kind }) => kind);
  if (kinds.includes("corrected") || kinds.includes("doubt")) return 2;
  return Number(kinds.includes("newRecipient"));
}

/** @type {(rows: ListRow[]) => {highlight: Highlight, rows: ListRow[], words: string}[]} For each kind they have. */
const highlightsIn = (rows) => Object.entries(HIGHLIGHTS).flatMap(([kind, { noun }]) => {
  const own = (/** @type {ListRow} */ entry) => highlightsOf(entry).find((each) => each.kind === kind);
  const found = rows.filter(own);
  const highlight = found.length > 0 && own(found[0]);
  const count = kind === "corrected" || kind === "askedAgain" ? found.length : byRecipient(found).length;
  return highlight ? [{ highlight, rows: found, words: counted(count, noun) }] : [];
});

/** @param {Highlight} highlight */
const highlightBadge = ({ kind }) => badge(HIGHLIGHTS[kind].tone, HIGHLIGHTS[kind].label);

/** @param {Highlight} highlight */
const highlightNotice = ({ kind, words, isQuote }) => el(`p.notice.highlight.${HIGHLIGHTS[kind].tone}`,
  el("strong", `${HIGHLIGHTS[kind].label}. `), isQuote ? ["The sender says: “", foreign(words), "”"] : words);
