// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Recent signatures, and their totals by day.

const DAY_MS = 86_400_000;
const CHART_DAYS = 14;
const SHOWN_ACTIONS = 3;
// No symbol is empty, so this stands for the number of signatures.
const COUNT = "";

const figure = (number) => number.toLocaleString("en", { maximumSignificantDigits: 9 });
const shortFigure = (number) => number.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });
const dayName = (day, parts) => new Date(day).toLocaleDateString("en-GB", { timeZone: "UTC", ...parts });

// From the day to its figures by symbol.
function readDays(activity) {
  return new Map(asObjects(activity.days, 64).map((day) => {
    const totals = asObjects(day.totals, 32).map((total) => [asText(total.symbol), Number(asText(total.amount))]);
    const figures = [...totals, [COUNT, day.signatures]].filter(([, amount]) => asNumber(amount) > 0);
    return [asText(day.day), new Map(figures)];
  }));
}

function bars(days, symbol) {
  const dates = Array.from({ length: CHART_DAYS },
    (_, place) => new Date(Date.now() - (CHART_DAYS - 1 - place) * DAY_MS).toISOString().slice(0, 10));
  const amounts = dates.map((date) => days.get(date)?.get(symbol) ?? 0);
  const [most, sum] = [Math.max(...amounts), amounts.reduce((a, b) => a + b)];
  const total = symbol === COUNT ? counted(sum, "signature") : `${figure(sum)} ${symbol}`;
  const columns = dates.map((date, place) => {
    const amount = amounts[place];
    const bar = el(amount ? "div.column" : "div.column.none", amount > 0 && el("span", shortFigure(amount)));
    bar.style.height = `${most ? (100 * amount) / most : 0}%`;
    bar.classList.toggle("highest", place === amounts.lastIndexOf(most));
    const month = place === 0 || date.endsWith("-01") ? dayName(date, { month: "short" }) : "";
    return el("div.day", { title: `${date}: ${figure(amount)}` }, el("div.plot", bar),
      el("span", dayName(date, { day: "numeric" })), el("span", month));
  });
  const label = `Bar chart: ${total} in ${CHART_DAYS} days, at most ${figure(most)} a day. The table below has each.`;
  return [el("p", el("strong.amount", foreign(total)), el("span.muted", ` in ${CHART_DAYS} days (UTC)`)),
    el("div.chart", { role: "img", "aria-label": label }, columns)];
}

function dayTable(days) {
  const heads = ["Day (UTC)", "Signatures", "Signed"].map((head) => el("th", { scope: "col" }, head));
  const rows = [...days].reverse().map(([day, figures]) => {
    const sums = [...figures].filter(([symbol]) => symbol).map(([symbol, amount]) => `${figure(amount)} ${symbol}`);
    return el("tr", el("th", { scope: "row" }, day), el("td", figure(figures.get(COUNT) ?? 0)), el("td", listed(sums)));
  });
  return el("details.details", el("summary", "As a table"), el("table", el("thead", el("tr", heads)),
    el("tbody", rows)));
}

// Outlives a refresh.
let chosenSymbol = null;

function chart(days) {
  const all = new Set([...days.values()].flatMap((figures) => [...figures.keys()]));
  const symbols = [...[...all].filter(Boolean).sort().slice(0, 32), COUNT];
  const area = el("div");
  const choices = symbols.map((symbol) => button("", symbol || "Signatures", () => choose(symbol)));
  const choose = (symbol) => {
    chosenSymbol = symbol;
    choices.forEach((choice, place) => choice.setAttribute("aria-pressed", symbols[place] === symbol));
    fill(area, bars(days, symbol));
  };
  choose(symbols.includes(chosenSymbol) ? chosenSymbol : symbols[0]);
  return el("div.card", el("div.choices", { role: "group", "aria-label": "What the chart shows" }, choices), area,
    dayTable(days));
}

// Exact, from the digits of the smallest unit.
function amountOf({ amount, decimals, symbol, asset }) {
  const digits = asText(amount);
  if (!/^\d{1,100}$/.test(digits)) return "";
  if (!asText(symbol) || !isCount(decimals) || decimals > 100) return `${digits} smallest units of ${asText(asset)}`;
  const padded = digits.padStart(decimals + 1, "0");
  const point = padded.length - decimals;
  return `${BigInt(padded.slice(0, point)).toLocaleString("en")}${`.${padded.slice(point)}`.replace(/\.?0*$/, "")} `
    + asText(symbol);
}

function actionLine(action) {
  const [verb, name, to] = [asText(action.action), asText(action.name), asText(action.owner ?? action.to)];
  const what = verb === "call" ? asText(action.method ?? action.selector) : amountOf(action);
  return el("p", el("strong", verb.charAt(0).toUpperCase() + verb.slice(1), " ", foreign(what)),
    to && [verb === "call" ? " of " : " to ", name && [foreign(name), " "], el("code", to)],
    verb === "call" && amountOf(action) && [", with ", foreign(amountOf(action))]);
}

function signatureRow(entry) {
  const intent = asObject(entry.intent);
  const [actions, transaction] = [asObjects(intent.actions), asText(entry.transaction_id)];
  const origin = [asText(entry.caller), asText(entry.rule) && `rule “${asText(entry.rule)}”`, asText(intent.chain)];
  const further = Math.max(0, actions.length - SHOWN_ACTIONS) + (asNumber(entry.earlier_actions) ?? 0);
  return el("li.signature", el("p.muted", moment(entry.time_ms)), el("div",
    actions.length ? actions.slice(0, SHOWN_ACTIONS).map(actionLine) : el("p", foreign(asText(entry.text))),
    further > 0 && el("p.muted", `and ${counted(further, "further action")}: see `, el("code", "renclave audit show")),
    el("p.muted", origin.filter(Boolean).map((part, place) => [place > 0 && " · ", foreign(part)])),
    walletLine(asText(entry.wallet_name), entry.imported === true),
    asText(entry.payment_id) && el("p.muted", "The caller’s id: “", foreign(asText(entry.payment_id)), "”"),
    asText(entry.note) && el("p.muted", "The caller’s note: “", foreign(asText(entry.note)), "”"),
    transaction && el("p.muted", el("code", transaction))));
}

function showActivity(activity) {
  const [days, signatures] = [readDays(activity), asObjects(activity.signatures, 50)];
  if (!days.size && !signatures.length) {
    return [unchecked(), empty("No signatures yet", "They appear here if the gateway has an `AUDIT_FILE`.")];
  }
  return [
    unchecked("Totals are rounded. Check with `renclave audit verify`."),
    asNumber(activity.since_ms) && el("p.notice", `Signatures before ${moment(activity.since_ms)} are not counted.`),
    el("section", el("h2", "By day"), chart(days)),
    el("section", el("h2", "Recent signatures"),
      el("p.source", "The log keeps no texts or data; the caller’s request has them."),
      el("ol.card.rows", signatures.map(signatureRow))),
  ];
}
