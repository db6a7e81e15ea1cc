// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Proposed rules. Members approve them only with the tool, which reads the change from the document itself.

const PROPOSAL_STATES = {
  waiting: ["wait", "Waiting"], loaded: ["good", "Loaded"], dropped: ["plain", "Dropped"],
  outdated: ["plain", "Outdated"],
};

// An id goes into a command that people paste, so it must be digits.
async function loadProposals() {
  const proposals = asObjects((await call("/proposals")).proposals, 256);
  return proposals.filter((each) => /^[0-9a-f]{32}$/.test(asText(each.proposal))).map((each) => ({
    id: each.proposal, version: asNumber(each.version) ?? "?", proposer: asText(each.proposed_by),
    time: each.proposed_ms, note: asText(each.note), needed: asNumber(each.approvals_needed) ?? "?",
    state: lookUp(PROPOSAL_STATES, each.state) ? each.state : "outdated",
    drop: each.dropped ? { name: asText(each.dropped.name), reason: asText(each.dropped.reason) } : null,
    approvers: asObjects(each.approvals, 512).map((approval) => asText(approval.member_alias)),
    changes: asObjects(each.changes, 1024)
      .map((change) => ({ text: asText(change.text), permitsMore: change.permits_more === true })),
  }));
}

function proposalBadge({ state, approvers, needed }) {
  const [tone, word] = PROPOSAL_STATES[state];
  return badge(tone, state === "waiting" ? `${word} · ${approvers.length} of ${needed}` : word);
}

function proposalRow(proposal) {
  const { id, version, changes, proposer, state } = proposal;
  const waits = state === "waiting";
  return item({
    href: `#proposal=${id}`, lead: avatar("rules", waits ? "accent" : "plain"),
    first: el("span.headline", `Version ${version}`, changes.length > 0 && `: ${counted(changes.length, "change")}`),
    second: el("span.marks", proposalBadge(proposal),
      waits && changes.some((change) => change.permitsMore) && badge("bad", "Permits more"),
      el("span.line", foreign(proposer))),
  });
}

const loadProposal = async (_, id) => ({ proposal: (await loadProposals()).find((each) => each.id === id) });

function showProposal({ proposal }) {
  if (!proposal) return empty("This proposal is not in the inbox", "It may have ended.", "rules");
  const { id, version, proposer, time, note, approvers, changes, state, drop } = proposal;
  const changeRow = ({ text, permitsMore }) => el("li.change", permitsMore && badge("bad", "Permits more"),
    el("p", foreign(addresses(text))));
  return [
    el("div.card.stack.proposal", el("div.head", el("h2", `Version ${version} of the rules`), proposalBadge(proposal)),
      el("dl.facts", row("Proposed by", foreign(proposer), `, ${moment(time)}`),
        note && row("Note", el("p.note", "“", foreign(note), "”")),
        row("Approved by", approvers.length ? listed(approvers) : "no one"),
        drop && row("Dropped by", foreign(drop.name), ": “", foreign(drop.reason), "”"))),
    changes.length > 0 && section("Changes", list(changes.map(changeRow))),
    state === "waiting" && section("Approve it", el("div.card.stack",
      el("p", "Members run this on their own machines. It shows the change before they sign. The last approval loads "
        + "the rules."), command(`renclave inbox approve ${id}`))),
    unchecked("The changes are in the proposer’s words, so rely on those that the command shows."),
  ];
}
