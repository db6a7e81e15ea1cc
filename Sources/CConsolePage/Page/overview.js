// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Budgets, instances, and the rules in words.

const PHASES = {
  ApplicationReady: ["good", "Ready"],
  WaitingForBootInstruction: ["wait", "Locked", "It has no key. Members run `renclave unlock`, or a peer gives it."],
  GenesisBooted: ["wait", "In a ceremony", "It has created a quorum key, and returns the shares."],
  WaitingForQuorumShards: ["wait", "Waits for shares", "More members must run `renclave unlock`."],
  WaitingForForwardedKey: ["wait", "Waits for a peer", "Another enclave is to give it the key."],
  QuorumKeyProvisioned: ["wait", "Starting"],
  UnrecoverableError: ["bad", "Failed", "It has erased its secrets. Restart the enclave."],
};
const FROZEN = "A member has stopped all signing. Members must approve new rules.";
// Of a budget, the part below which its bar warns.
const LOW = 0.2;

function budgetCard(budget) {
  const [name, limit, left] = [asText(budget.name), asText(budget.limit), asText(budget.left)];
  const part = Math.min(1, Math.max(0, parseFloat(left) / parseFloat(limit))) || 0;
  const [tone, word] = !left ? ["plain", "No grant"] : part === 0 ? ["bad", "Spent"]
    : part <= LOW ? ["wait", "Nearly spent"] : ["good"];
  const level = el(`div.${tone}`);
  level.style.width = `${100 * part}%`;
  const meter = { role: "meter", "aria-label": name, "aria-valuenow": Math.round(100 * part),
    "aria-valuetext": `${left} of ${limit} left` };
  const [returning, next, full] = [asText(budget.next_return), budget.next_return_in_ms, budget.full_in_ms];
  return el("li.card.budget", el("div.head", el("h2", foreign(name)), word && badge(tone, word)),
    left && el("p", el("strong.amount", grouped(left)), " left"), el("div.meter", left ? meter : {}, level),
    el("p.muted", "At most ", grouped(limit), " in any ", foreign(asText(budget.window)), "."),
    returning && asNumber(next) !== null && el("p.muted", grouped(returning), ` returns in ${duration(next)}`,
      asNumber(full) > next ? `, and all in ${duration(full)}.` : "."));
}

function showBudgets(answer) {
  const budgets = asObjects(answer.budgets, 256);
  const grant = answer.grant ? el("p.muted", `Their grant lasts until ${moment(answer.grant.valid_until_ms)}.`)
    : el("p.notice.wait", prose("Without the grant, budgets pay nothing. Members run `renclave budget grant`."));
  return [
    unchecked("Check with `renclave budget show`."),
    answer.frozen === true && el("p.notice.bad", FROZEN),
    budgets.length ? [el("ul.grid", budgets.map(budgetCard)), grant]
      : empty("No budgets", "A budget in the rules limits how much is signed in a period."),
  ];
}

function instanceCard(instance) {
  const [tone, word, help] = instance.frozen === true ? ["bad", "Frozen", FROZEN]
    : lookUp(PHASES, instance.state) ?? ["bad", "No answer", "Its gateway or its enclave does not answer."];
  const [key, version] = [asText(instance.quorum_key_fingerprint), asNumber(instance.rules_version)];
  return el("li.card.instance",
    el("div.head", el("h2", foreign(asText(instance.peer) || "This gateway")), badge(tone, word)),
    help && el("p.muted", prose(help)),
    key && el("dl.facts", row("Rules", version === null ? "none" : `version ${version}`),
      instance.holds_grant === true && row("Budgets", "counted here"), row("Quorum key", el("code", key))));
}

function showInstances(overview) {
  const instances = asObjects(overview.instances, 256);
  return [unchecked("Check with `renclave status`."),
    instances.length ? el("ul.grid", instances.map(instanceCard)) : empty("No instances", "The gateway names none.")];
}

const GROUPS = { Caller: "Callers", Approver: "Approvers", Budget: "Budgets", Asset: "Assets", Address: "Addresses" };

// The enclave indents the lines of a rule.
function showRules(overview) {
  const words = asObjects(asObject(overview.rules).words, 16_384);
  const lines = paragraphs(words.map((line) => ({ label: asText(line.label), text: asText(line.text) })));
  const source = unchecked("Check with `renclave rules show`.");
  if (!overview.rules) return [source, empty("The enclave is locked", "Members run `renclave unlock`.")];
  if (!lines.length) return [source, empty("No rules", "Members write some with `renclave rules new`.")];
  const [rules, groups] = [[], new Map()];
  for (const { label, texts } of lines) {
    const content = texts.map((text) => el("p", addresses(text)));
    const group = lookUp(GROUPS, label) ?? "Document";
    if (/^Rule \d+$/.test(label)) rules.push({ label, name: texts.join(" "), rows: [] });
    else if (rules.length && label.trim() === "in short") rules.at(-1).sentence = content;
    else if (rules.length) rules.at(-1).rows.push(row(label.trim(), content));
    else if (groups.has(group)) groups.get(group).push({ label, content });
    else groups.set(group, [{ label, content }]);
  }
  const ruleCard = ({ label, name, sentence = [], rows }) =>
    el("li.card", el("div.head", el("h3", foreign(name)), badge("plain", label)), el("div.sentence", sentence),
      el("dl.facts.wide", rows));
  const groupCard = ([title, all]) => el("section", el("h2", title), title === "Document"
    ? el("dl.card.facts.wide", all.map(({ label, content }) => row(label, content)))
    : el("ul.card.rows", all.map(({ content }) => el("li", content))));
  return [source, rules.length > 0 && el("section", el("h2", "The first rule that fits decides"),
    el("ol.grid", rules.map(ruleCard))), [...groups].map(groupCard)];
}
