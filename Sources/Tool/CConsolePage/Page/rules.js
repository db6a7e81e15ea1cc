// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The rules in sentences, with their budgets and proposals.

// Of a budget, the part below which its bar warns.
const LOW = 0.2;
const MOST_PAST_PROPOSALS = 5;
// By the label of a line: the title of its group, and the icon.
const GROUPS = {
  Approver: ["Approvers", "person"], Caller: ["Callers", "server"], Wallet: ["Wallets", "wallet"],
  Address: ["Addresses", "out"], Asset: ["Assets", "payments"], Budget: ["Budgets", "clock"],
};

// A locked enclave has no budgets to tell, and the rules are of use without the proposals.
async function loadRules(comingOverview) {
  const [overview, budgets, proposals] = await Promise.all(
    [comingOverview, call("/budgets").catch(() => null), loadProposals(comingOverview).catch(() => [])]);
  return { rules: overview.rules, budgets, proposals };
}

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
  const amount = (text) => foreign(grouped(text));
  return el("li.card.budget", el("div.head", el("h3", foreign(name)), word && badge(tone, word)),
    left && el("p", el("strong.amount", amount(left)), " left"), el("div.meter", left ? meter : {}, level),
    el("p.muted", "At most ", amount(limit), " in any ", foreign(asText(budget.window)), ". ",
      returning && asNumber(next) !== null && [amount(returning), ` returns in ${duration(next)}`,
        asNumber(full) > next ? `, and all in ${duration(full)}.` : "."]));
}

function budgetsSection(answer) {
  if (!answer) return el("p.notice.wait", "The gateway does not tell what is left of the budgets.");
  const budgets = asObjects(answer.budgets, 256);
  return budgets.length > 0 && section("Budgets", el("ul.grid", budgets.map(budgetCard)),
    answer.grant ? el("p.muted", `Their grant lasts until ${moment(answer.grant.valid_until_ms)}.`)
      : el("p.notice.wait", prose("Without the grant, budgets pay nothing. Members run `renclave budget grant`.")));
}

// The enclave indents the lines of a rule.
function readRules(words) {
  const lines = paragraphs(asObjects(words, 16_384).map((line) =>
    ({ label: asText(line.label), text: asText(line.text) })));
  const [rules, groups, head] = [[], new Map(), []];
  for (const { label, texts } of lines) {
    if (/^Rule \d+$/.test(label)) rules.push({ name: texts.join(" "), sentence: "", fields: [] });
    else if (rules.length && label.trim() === "in short") rules.at(-1).sentence = texts.join(" ");
    else if (rules.length) rules.at(-1).fields.push({ label: label.trim(), texts });
    else if (groups.has(label)) groups.get(label).push(texts);
    else if (lookUp(GROUPS, label)) groups.set(label, [texts]);
    else head.push({ label, texts });
  }
  return { rules, groups, head };
}

// The enclave writes the ids of chains.
function sentenceOf({ sentence }) {
  const named = (_, network, ids = "") =>
    `On ${ids ? ids.replace(/\d+/g, (id) => chainTitle(network, id)) : chainTitle(network)}, `;
  return withGroupedAmounts(sentence.replace(/^On any chain of ethereum, /, "On any EVM chain, ")
    .replace(/^On (\w+)(?: (\d+(?:(?:, | or )\d+)*))?, /, named));
}

const paragraphsOf = (texts) => texts.map((text) => el("p", addresses(text)));
const factsOf = (lines) => el("dl.facts.wide", lines.map(({ label, texts }) => row(label, paragraphsOf(texts))));

function showRules({ rules: description, budgets, proposals }) {
  const { rules, groups, head } = readRules(asObject(description).words);
  const waiting = proposals.filter(({ state }) => state === "waiting");
  const past = proposals.filter(({ state }) => state !== "waiting").slice(-MOST_PAST_PROPOSALS).reverse();
  const ruleRow = (rule, place) => item({
    lead: el("span.avatar.number", String(place + 1)), first: foreign(rule.name),
    second: el("span.sentence", addresses(sentenceOf(rule))), opened: factsOf(rule.fields),
  });
  const groupRow = ([label, all]) => item({
    lead: avatar(GROUPS[label][1]), first: GROUPS[label][0], end: el("span.muted", String(all.length)),
    opened: all.map((texts) => el("div.listing", paragraphsOf(texts))),
  });
  const documentRow = item({ lead: avatar("document"), first: "Document", second: head[0]?.texts[0],
    opened: factsOf(head) });
  return [
    waiting.length > 0 && section("Proposed", list(waiting.map(proposalRow))),
    !description && empty("The enclave is locked", "Its rules appear when members have run `renclave unlock`.", "lock"),
    description && !head.length && empty("No rules", "Members write some with `renclave rules new`.", "rules"),
    head.length > 0 && [budgetsSection(budgets),
      section("What is signed",
        el("p.muted.lead", "The first rule that fits decides, while its budgets have room. All else is refused."),
        list(rules.map(ruleRow))),
      section("People and names", list([[...groups].map(groupRow), documentRow]))],
    past.length > 0 && section("Earlier proposals", list(past.map(proposalRow))),
    unchecked("Members check it with `renclave rules show`."),
  ];
}
