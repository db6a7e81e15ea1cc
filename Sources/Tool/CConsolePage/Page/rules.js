// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The view Rules: budgets, a row for each rule, and proposals.

const MOST_PAST_PROPOSALS = 5;
const RULE_HEADING = pattern`^${RULE_PHRASE.heading} \d+$`;
// The enclave writes in capitals what a rule leaves open. The longest mark comes first, as one can begin with another.
const MARKS = new RegExp(pattern`\b${Object.values(RULE_MARK).sort((one, other) => other.length - one.length)}\b`, "g");

// `words` are the enclave's description of the rules, and `fields` their document.
async function loadRulesInForce(comingOverview) {
  const { rules } = await comingOverview;
  const words = asObjects(asObject(rules).words, 16_384);
  const fields = words.length ? (await rulesDocument())?.fields ?? {} : {};
  return { isLocked: !rules, words, people: asObjects(asObject(rules).people, 512), fields };
}

// A locked enclave has no budgets to tell, and the rules are of use without the proposals.
async function loadRules(comingOverview) {
  const [inForce, budgets, proposals] = await Promise.all([loadRulesInForce(comingOverview),
    call("/budgets").catch(() => null), loadProposals(comingOverview).catch(() => [])]);
  return { ...inForce, budgets, proposals };
}

// null if there are rules to show.
function missingRules({ isLocked, words }) {
  if (isLocked) return empty("The enclave is locked", "The rules appear after members run `renclave unlock`.", "lock");
  return words.length ? null : empty("No rules", "Members can create them with `renclave rules new`.", "rules");
}

// The enclave indents the lines of a rule. `head` has the lines before the first rule.
function readRules({ words, fields }) {
  const lines = paragraphs(words.map((line) => ({ label: asText(line.label), text: asText(line.text) })));
  const written = new Map(asObjects(fields.rules).map((rule) => [rule.name, rule]));
  const [rules, head] = [[], []];
  for (const { label, texts } of lines) {
    const text = texts.join(" ");
    if (RULE_HEADING.test(label)) rules.push({ name: text, sentence: "", lines: [], written: written.get(text) ?? {} });
    else if (rules.length && label.trim() === RULE_PHRASE.inShort) rules.at(-1).sentence = text;
    else (rules.at(-1)?.lines ?? head).push({ label: label.trim(), texts });
  }
  return { rules, head };
}

const conditionOf = (rule, label) => rule.lines.find((line) => line.label === label)?.texts.join(" ") ?? "";
const isAutomatic = (rule) => !(asNumber(rule.written.approvals) > 0);
// A name in quotation marks is not a mark.
const marksOf = ({ sentence }) => sentence.replace(/"[^"]*"/g, "").match(MARKS) ?? [];
const paysAnyone = (rule) => marksOf(rule).includes(RULE_MARK.anyone);
const isWideOpen = (rule) => marksOf(rule).some((mark) => BROAD_MARKS.includes(mark));

// The enclave names the EVM chains that it knows, and writes the ids of others. Earlier releases wrote only ids.
function sentenceOf({ sentence }) {
  const named = (_, network, ids = "") =>
    `On ${ids ? ids.replace(/\d+/g, (id) => chainTitle(network, id)) : chainTitle(network)}, `;
  return withGroupedAmounts(sentence.replace(/^On any (?:ethereum chain|chain of ethereum), /, "On any EVM chain, ")
    .replace(/^On ([a-z_]+)(?: (?:chain )?(\d+(?:(?:, | or )\d+)*))?, /, named));
}

const factsOf = (lines) =>
  el("dl.facts.wide", lines.map(({ label, texts }) => row(label, texts.map((text) => el("p", addresses(text))))));

// A phone shows this line in place of the sentence, so it must not hide what a rule leaves open without approvals.
function ruleGist(rule) {
  if (!isAutomatic(rule)) return `Needs ${counted(rule.written.approvals, "approval")}`;
  const risks = [paysAnyone(rule) && "any recipient", isWideOpen(rule) && "broad permissions",
    !asList(rule.written.budgets).length && "no budget"];
  return ["No approvals", risks.map((risk) => risk && [" · ", el("strong", risk)])];
}

const ruleRow = (rule, place) => item({
  lead: el("span.avatar.number", String(place + 1)), first: foreign(rule.name),
  second: [el("span.gist", ruleGist(rule)), el("span.sentence", addresses(sentenceOf(rule)))],
  opened: factsOf(rule.lines),
});

function directoryLinks({ people, fields }) {
  const link = (href, symbol, label, count) =>
    el("a.card.item", { href }, icon(symbol), el("span.lines.first", label), el("span.muted", String(count)));
  return el("div.directory", link("#recipients", "out", "Recipients", readRecipients(fields).length),
    link("#people", "person", "People", people.length));
}

function showRules(answer) {
  const { budgets, proposals, fields } = answer;
  const { rules, head } = readRules(answer);
  const waiting = proposals.filter(({ state }) => state === "waiting");
  const past = proposals.filter(({ state }) => state !== "waiting").slice(-MOST_PAST_PROPOSALS).reverse();
  const grant = budgets?.grant && { label: "Grant", texts: [`valid until ${moment(budgets.grant.valid_until_ms)}`] };
  const more = [
    past.length > 0 && item({ first: "Earlier proposals", end: el("span.muted", String(past.length)),
      opened: el("ul.rows.inner", past.map(proposalRow)) }),
    head.length > 0 && item({ first: "Details", opened: [factsOf(grant ? [...head, grant] : head),
      el("p.muted", prose("Members can verify these details with `renclave rules show`."))] }),
  ].filter(Boolean);
  return [
    waiting.length > 0 && section("Proposed", list(waiting.map(proposalRow))),
    missingRules(answer) ?? [directoryLinks(answer), budgetsSection(budgets, rules, fields),
      section("What can be signed",
        el("p.muted.lead", "The first matching rule with budget left applies. Everything else is refused."),
        list(rules.map(ruleRow)))],
    more.length > 0 && list(more),
  ];
}
