// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What is left of each budget. Budgets that pay only fees are folded away while they have room.

// The share of a budget below which its bar warns.
const LOW = 0.2;
const SIGNIFICANT_DIGITS = 4;

// "0.019998034608 ETH" as "0.01999 ETH". It rounds down, so the page never promises more than is left.
function roundedDown(amount) {
  return amount.replace(/^(\d+)\.(\d+)/, (_, whole, fraction) => {
    const places = whole === "0" ? fraction.search(/[^0]|$/) + SIGNIFICANT_DIGITS : SIGNIFICANT_DIGITS - whole.length;
    return `${whole}.${fraction.slice(0, Math.max(2, places))}`.replace(/\.?0*$/, "");
  });
}

// The budget is in a coin, and the enclave says that none of its rules can pay any coins.
function paysOnlyFees({ name, limit }, rules, assets) {
  const isToken = assets.some(({ symbol, contract }) => contract && limit.endsWith(` ${asText(symbol)}`));
  const users = rules.filter((rule) => asList(rule.written.budgets).includes(name));
  const paysNoCoins = (rule) => conditionOf(rule, RULE_LABEL.value).startsWith(`${RULE_PHRASE.atMost} 0 `);
  return !isToken && users.length > 0 && users.every(paysNoCoins);
}

// `feeBudgets` are the names of those that the document marks with `only_fees`.
function readBudget(budget, rules, assets, feeBudgets = []) {
  const [name, limit, left] = [asText(budget.name), asText(budget.limit), asText(budget.left)];
  return {
    name, limit, left, window: asText(budget.window),
    isForFees: feeBudgets.includes(name) || paysOnlyFees({ name, limit }, rules, assets),
    share: Math.min(1, Math.max(0, parseFloat(left) / parseFloat(limit))) || 0,
    returning: asText(budget.next_return), next: asNumber(budget.next_return_in_ms), full: asNumber(budget.full_in_ms),
  };
}

function budgetRow({ name, limit, left, window: period, share, returning, next, full }) {
  const [tone, word] = !left ? ["plain", "Paused"] : share === 0 ? ["bad", "Spent"]
    : share <= LOW ? ["wait", "Nearly spent"] : ["good"];
  const bar = el(`div.${tone}`);
  bar.style.width = `${100 * share}%`;
  const meter = { role: "meter", "aria-label": name, "aria-valuenow": Math.round(100 * share),
    "aria-valuetext": `${left} of ${limit} left` };
  const amount = (text) => foreign(grouped(text));
  return item({
    first: el("span.budget",
      el("span.head", el("span.muted.line", foreign(name)), word && badge(tone, word)),
      el("span.figures", left && el("span", el("strong.left", amount(roundedDown(left))), " left"),
        el("span.muted", left && "of ", amount(limit), " per ", foreign(period))),
      el("span.meter", left ? meter : {}, bar)),
    opened: el("dl.facts", row("Name", foreign(name)), left && row("Left", amount(left)),
      row("Limit", amount(limit), " per ", foreign(period)),
      returning && next !== null && row("Refills", amount(returning), ` in ${duration(next)}`,
        full > next && `, and fully in ${duration(full)}`)),
  });
}

function budgetsSection(answer, rules, fields) {
  if (!answer) return el("p.notice.wait", "The gateway didn’t report how much is left in the budgets.");
  const assets = asObjects(fields.assets, 1024);
  const feeBudgets = asObjects(fields.budgets, 256).filter((each) => each.only_fees === true).map(({ name }) => name);
  const budgets = asObjects(answer.budgets, 256).map((budget) => readBudget(budget, rules, assets, feeBudgets));
  const isQuiet = ({ isForFees, left, share }) => isForFees && (!left || share > LOW);
  const fees = budgets.filter(isQuiet);
  const feesRow = fees.length > 0 && item({
    first: el("span.muted.fees", "Network fees"), end: el("span.muted", counted(fees.length, "budget")),
    opened: el("ul.rows.inner", fees.map(budgetRow)),
  });
  return budgets.length > 0 && section("Budgets",
    !answer.grant && el("p.notice.wait", prose("Budgets are paused until members run `renclave budget grant`.")),
    list([budgets.filter((budget) => !isQuiet(budget)).map(budgetRow), feesRow]));
}
