// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The inbox: a row for each request, and for each proposal that waits.

// The tone, the word and the icon.
const STATES = {
  waiting: ["wait", "Waiting", "clock"], approved: ["good", "Approved", "check"], signed: ["good", "Signed", "check"],
  rejected: ["bad", "Rejected", "cross"], stale: ["plain", "Stale", "clock"],
};
// A longer text of the gateway could push the request off the screen.
const MOST_WARNING_CHARACTERS = 512;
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
    transaction: asText(entry.transaction_id),
    warning: bounded(entry.warning),
    because: { text: bounded(because.text), reason: asText(because.reason), condition: asText(because.condition) },
  };
}

const waitingIn = (inbox) => inbox.entries.filter((entry) => entry.state === "waiting");
const isApprovedHere = ({ approvals }) => approvals.some(({ name }) => name === recall(OWN_NAME));
const tally = ({ approvals, approval }) => `${approvals.length} of ${approval.approvals_needed}`;

async function loadRequests(comingOverview) {
  const [inbox, overview] = await Promise.all([call("/inbox"), comingOverview.catch(() => null)]);
  if (!Array.isArray(inbox.requests)) throw new Failure("The console couldn’t read the gateway’s inbox.");
  const [entries, all] = [new Map(), asObjects(inbox.requests)];
  for (const entry of all) {
    const approval = await readApproval(entry.text);
    if (approval && approval.id === entry.request) entries.set(approval.id, { approval, ...readProgress(entry) });
  }
  return {
    entries: [...entries.values()], unread: all.length - entries.size,
    people: overview?.rules ? readPeople(overview).filter((person) => person.passkey) : null,
    isFrozen: isAllFrozen(asObjects(overview?.instances, 256)),
  };
}

// Requests can be approved also if the proposals cannot be read.
async function loadInbox(comingOverview) {
  const [requests, all] = await Promise.all(
    [loadRequests(comingOverview), loadProposals(comingOverview).catch(() => [])]);
  const proposals = all.filter(({ state }) => state === "waiting");
  showCount(waitingIn(requests).filter((entry) => !isApprovedHere(entry)).length + proposals.length);
  return { ...requests, proposals };
}

function requestRow(entry) {
  const { approval, state } = entry;
  const [tone, word, symbol] = STATES[state];
  const waits = state === "waiting";
  const marks = [
    !waits && badge(tone, word),
    waits && (isApprovedHere(entry) ? badge("good", `You approved · ${tally(entry)}`) : badge("plain", tally(entry))),
    (hasAlarm(approval) || entry.warning) && badge("bad", "Warning"),
    waits && hasUnnamedReceiver(approval) && badge("wait", "Unnamed recipient"),
  ];
  return item({
    href: `#request=${approval.id}`,
    lead: waits ? avatar(paymentOf(approval) ? "out" : "document", "accent") : avatar(symbol, tone),
    first: el("span.headline", headlineOf(approval)),
    second: el("span.marks", marks, el("span.line", foreign(approval.caller),
      entry.asked !== null && ` · ${moment(entry.asked, { timeZoneName: undefined })}`)),
  });
}

function showInbox(inbox) {
  const waiting = waitingIn(inbox);
  const decided = inbox.entries.filter((entry) => entry.state !== "waiting").reverse();
  return [
    inbox.unread > 0 && el("p.notice.bad", `The gateway sent ${counted(inbox.unread, "request")} that this page `
      + "can’t read or whose ID doesn’t match. Review them with ", el("code", "renclave inbox"), "."),
    inbox.people?.length === 0 && el("p.notice", "The rules have no passkey for this page yet. ",
      el("a", { href: "#passkey" }, "Set one up"), " to approve here."),
    waiting.length + inbox.proposals.length === 0
      && empty("Nothing to approve", "Requests appear here when a rule requires approval for them.", "check"),
    waiting.length > 0 && section("Waiting for approval", list(waiting.map(requestRow))),
    inbox.proposals.length > 0 && section("Proposed rules", list(inbox.proposals.map(proposalRow))),
    decided.length > 0 && section("Recent requests", list(decided.map(requestRow))),
  ];
}
