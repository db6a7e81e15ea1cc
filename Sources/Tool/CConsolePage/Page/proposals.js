// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Proposed rules. Members approve them only with the tool, which reads the change from the document itself.

const PROPOSAL_STATES = {
  waiting: ["wait", "Waiting"], loaded: ["good", "Loaded"], dropped: ["plain", "Dropped"],
  outdated: ["bad", "Outdated · not active"],
};
const CHANGED_LINE = pattern`^${[CHANGE_PHRASE.added, CHANGE_PHRASE.removed]} `;
const MORE_LINES = pattern`^\d+ ${CHANGE_PHRASE.moreLines}$`;

// The proposer's tool sends a heading for each change, then its lines that come (+) or go (-). If they are too many,
// the last one counts the rest.
function readChanges(lines) {
  const changes = [];
  for (const line of asObjects(lines, 1024)) {
    const [text, permitsMore, above] = [asText(line.text), line.permits_more === true, changes.at(-1)];
    if (above && CHANGED_LINE.test(text)) {
      above.lines.push(text);
      above.permitsMore ||= permitsMore;
    } else {
      changes.push({ text, permitsMore, lines: [], isRest: MORE_LINES.test(text) });
    }
  }
  return changes;
}

// An id goes into a command that people paste, so it must be digits.
async function loadProposals(comingOverview) {
  const [answer, overview] = await Promise.all([call("/proposals"), comingOverview.catch(() => null)]);
  const isFrozen = asObjects(overview?.instances, 256).some(({ frozen }) => frozen === true);
  return asObjects(answer.proposals, 256).filter((each) => /^[0-9a-f]{32}$/.test(asText(each.proposal)))
    .map((each) => ({
      id: each.proposal, version: asNumber(each.version) ?? "?", proposer: asText(each.proposed_by),
      time: each.proposed_ms, note: asText(each.note), needed: asNumber(each.approvals_needed) ?? "?",
      state: lookUp(PROPOSAL_STATES, each.state) ? each.state : "outdated",
      drop: each.dropped ? { name: asText(each.dropped.name), reason: asText(each.dropped.reason) } : null,
      approvers: asObjects(each.approvals, 512).map((approval) => asText(approval.member_alias)),
      changes: readChanges(each.changes), endsFreeze: isFrozen && each.state === "waiting",
    }));
}

function proposalBadges({ state, approvers, needed, changes, endsFreeze }) {
  const [[tone, word], waits] = [PROPOSAL_STATES[state], state === "waiting"];
  return el("span.marks.wrapping", badge(tone, waits ? `${word} · ${approvers.length} of ${needed}` : word),
    endsFreeze && badge("bad", "Ends the freeze"),
    waits && changes.some((change) => change.permitsMore) && badge("bad", "Permits more"));
}

function countOfChanges(changes) {
  if (changes.length === 0) return "No changes";
  const count = counted(changes.filter(({ isRest }) => !isRest).length, "change");
  return changes.some(({ isRest }) => isRest) ? `At least ${count}` : count;
}

function proposalRow(proposal) {
  const { id, changes, proposer, note, state } = proposal;
  return item({
    href: `#proposal=${id}`, lead: avatar("rules", state === "waiting" ? "accent" : "plain"),
    first: el("span.headline", `${countOfChanges(changes)} to the rules`),
    second: [el("span.line.proposer", foreign(proposer), note && [": “", foreign(note), "”"]),
      proposalBadges(proposal)],
  });
}

async function loadProposal(comingOverview, id) {
  const proposal = (await loadProposals(comingOverview)).find((each) => each.id === id);
  return { proposal, reports: proposal?.endsFreeze ? await loadReports() : null };
}

function changeRow({ text, permitsMore, lines }) {
  const words = (line) => foreign(addresses(withGroupedAmounts(line)));
  const content = (line) =>
    (MORE_LINES.test(line) ? el("span.muted", `${line}, which the command shows`) : words(line));
  const lineRow = (line) => el(line[0] === CHANGE_PHRASE.added ? "li.comes" : "li.goes",
    el("span.sign", line[0] === CHANGE_PHRASE.added ? "+" : "−"), el("span", content(line.slice(2))));
  return el("li.change", el("div.head", el("h3", content(text)), permitsMore && badge("bad", "Permits more")),
    lines.length > 0 && el("ul", lines.map(lineRow)));
}

function showProposal({ proposal, reports }) {
  if (!proposal) return empty("This proposal is not in the inbox", "It may have expired.", "rules");
  const { id, version, proposer, time, note, approvers, changes, state, drop } = proposal;
  return [
    el("div.card.stack.proposal", el("div", el("h2", "Proposed rules"), proposalBadges(proposal)),
      el("dl.facts", row("Proposed by", foreign(proposer), `, ${moment(time)}`),
        note && row("Note", el("p.note", "“", foreign(note), "”")),
        row("Approved by", approvers.length ? listed(approvers) : "no one"),
        drop && row("Dropped by", foreign(drop.name), ": “", foreign(drop.reason), "”")),
      state === "waiting" && [
        el("p.muted", "Members approve on their own machines. The command shows the changes before they sign. The "
          + "last approval loads the rules."), command(`renclave inbox approve ${id}`)],
      state === "outdated" && [
        el("p.notice.bad", "Other rules were loaded first, so this change is not active. A member can propose it "
          + "again:"), command(`renclave rules propose --again ${id}`),
        el("p.muted", prose(`If it’s no longer needed: \`renclave inbox reject ${id} --reason TEXT\``))]),
    resumingSection(reports),
    section(countOfChanges(changes), changes.length > 0 && list(changes.map(changeRow))),
    el("p.source", "This list isn’t verified. Rely on the changes that the command shows."),
    el("details.details", el("summary", "Details"),
      el("dl.facts", row("Version", String(version)), row("Proposal ID", el("code", id)))),
  ];
}
