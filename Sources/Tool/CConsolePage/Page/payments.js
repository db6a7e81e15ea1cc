// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The view Payments: a month's totals and rows, with search.

const PAYMENT_ROWS = 50;
const PAYMENT_VERBS = { allow: "Allow", stake: "Stake", unstake: "Unstake", trust: "Trust line of" };
const SIGNED_KINDS = { message: "A message", typed_data: "Typed data", digest: "A digest, not decoded" };

const utcDate = (time, parts) => new Date(time).toLocaleDateString("en-GB", { timeZone: "UTC", ...parts });
const monthTitle = (month) => utcDate(month.since, { month: "long", year: "numeric" });
const briefAddress = (text) => (text.length > 16 ? `${text.slice(0, 8)}…${text.slice(-6)}` : text);

// Such as "125,000 USDC to Northwind".
function paymentWords({ payment, movement }) {
  if (payment.isCancellation) return "Cancellation";
  if (!movement) {
    return [lookUp(SIGNED_KINDS, payment.kind) ?? foreign(payment.text), payment.type && [": ", foreign(payment.type)]];
  }
  const { action, name, owner, to, method } = movement;
  const party = to && (name ? foreign(name) : el("code", briefAddress(owner || to)));
  const money = movement.amount !== null && el("strong", foreign(moneyWords(movement)));
  if (action === "call") return ["Call ", foreign(method.split("(")[0]), " of ", party, money && [" with ", money]];
  if (action === "deploy") return ["A new contract", movement.amount > 0n && [" with ", money]];
  if (action === "delegate" && to && to === payment.from) return ["Change the owners or settings of ", party];
  if (action === "delegate") return ["Hand over the account", party && [" to ", party]];
  if (action === "unread") return ["Not decoded", party && [": ", party]];
  const verb = action === "pay" ? "" : lookUp(PAYMENT_VERBS, action) ?? action;
  return [verb && [foreign(verb), " "], money, party && [action === "unstake" ? " from " : " to ", party]];
}

function paymentFacts({ payment, movement }) {
  const [receiver, fee] = [movement?.owner || movement?.to, moneyWords(payment.fee)];
  const wallet = payment.walletName ? foreign(payment.walletName) : el("code", payment.walletID.slice(0, 16));
  const transactions = payment.transactions.slice(-PAYMENT_ROWS).map((id) =>
    el("p", el("code", id), explorerLink(payment.chain, payment.chainID, id)));
  return el("dl.facts.wide",
    receiver && row("To", movement.name && el("p", foreign(movement.name)), el("code", receiver)),
    movement?.channel && row("IBC channel", foreign(movement.channel)),
    movement?.owner && row("Token account", el("code", movement.to)),
    movement?.asset && !["coin", "token"].includes(movement.asset) && row("Token", el("code", movement.asset)),
    movement?.method && row("Method", el("code", movement.method)),
    row("Wallet", el("p", wallet, payment.isImported && [" ", badge("wait", "Imported key")]),
      payment.from && el("code", payment.from)),
    payment.note && row("Caller’s note", foreign(payment.note)),
    payment.id && row("Payment id", foreign(payment.id)),
    payment.caller && row("Caller", foreign(payment.caller)),
    payment.rule && row("Rule", foreign(payment.rule)),
    payment.approvers.length > 0 && row("Approved by", listed(payment.approvers)),
    row("Signed", moment(payment.time)),
    fee && row("Fee", "at most ", foreign(fee), payment.movements.length > 1 && ", for the whole transaction"),
    transactions.length > 0 && row(transactions.length > 1 ? "Transactions" : "Transaction", transactions,
      transactions.length > 1 && el("p.muted", "They have one nonce, so the chain executes at most one.")));
}

function paymentRow(line) {
  const { payment, movement } = line;
  const isPayment = movement?.action === "pay" && !payment.isCancellation;
  const [symbol, tone] = payment.warning ? ["warning", "wait"] : isPayment ? ["out", "accent"] : ["document", "plain"];
  const origin = [payment.note, payment.id, payment.walletName ? `from ${payment.walletName}` : payment.caller];
  const parts = [payment.warning && el("strong", payment.warning.split(":")[0]),
    ...origin.map((text) => text && foreign(text))].filter(Boolean);
  const isWhole = payment.kind === "transaction" && !payment.hasMemo && (isPayment || payment.isCancellation);
  return item({
    lead: avatar(symbol, tone),
    first: [paymentWords(line),
      payment.chain && [", ", el("span.chain", "on ", foreign(chainTitle(payment.chain, payment.chainID)))]],
    second: el("span.line", parts.map((part, place) => [place > 0 && " · ", part])),
    end: el("span.muted", new Date(payment.time).toISOString().slice(11, 16)),
    opened: [payment.warning && el("p.notice.wait", payment.warning), paymentFacts(line),
      !isWhole && el("p.source", "The log keeps no texts or data; the caller’s request has them.")],
  });
}

// Commas in numbers do not count, so "125000" finds 125,000.
const searchable = (text) => text.toLowerCase().replace(/(?<=\d),(?=\d)/g, "");

function matchesSearch(line, words) {
  const { payment, movement } = line;
  line.searched ??= searchable([
    movement && [moneyWords(movement), movement.name, movement.to, movement.owner, movement.asset, movement.method],
    chainTitle(payment.chain, payment.chainID), payment.note, payment.id, payment.caller, payment.rule, payment.warning,
    payment.walletName, payment.from, payment.approvers, payment.transactions,
  ].flat().join(" "));
  return words.every((word) => line.searched.includes(word));
}

function totalsCard(lines, heading) {
  const totals = totalsOf(lines).slice(0, 256).map(({ label, chain, count, sum }) =>
    el("li", el(sum.symbol ? "strong.amount" : "strong", foreign(moneyWords(sum))),
      el("p.muted", `${label} on `, foreign(chain), ` · ${counted(count, label === "Signed" ? "payment" : "time")}`)));
  return totals.length > 0 && el("div.card.totals", el("h2.muted", heading), el("ul", totals));
}

function paymentDays(lines, count, more) {
  const days = groupsBy(lines.slice(0, count), ({ payment }) =>
    utcDate(payment.time, { weekday: "long", day: "numeric", month: "long" }));
  return [[...days].map(([day, ofDay]) => section(day, list(ofDay.map(paymentRow)))),
    lines.length > count && button(".more", `Show more (${(lines.length - count).toLocaleString("en")} left)`, more)];
}

function monthSwitch(month) {
  const step = (name, symbol, label) => el("a.button.small", { href: `#payments=${name}`, "aria-label": label },
    icon(symbol));
  return el("div.month", step(month.earlier, "back", "Earlier month"), el("h2", monthTitle(month)),
    month.until <= Date.now() ? step(month.later, "next", "Later month") : el("span.button.small.off", icon("next")));
}

// Outlives a refresh, and a change of the month.
let paymentSearch = "";

function showPayments({ month, payments, gaps, begins }) {
  const [all, results, status] = [paymentLines(payments), el("div.stack.payments"), el("p.spoken", { role: "status" })];
  let [found, count] = [all, PAYMENT_ROWS];
  const form = el("select.form", { "aria-label": "Form of the CSV file" },
    Object.entries(CSV_FORMS).map(([value, label]) => el("option", { value }, label)));
  const save = button(".small.csv", [icon("download"), "CSV"], () => saveCSV(found,
    `payments-${month.name}${found.length < all.length ? "-search" : ""}${gaps.length ? "-incomplete" : ""}.csv`,
    form.value));
  const more = () => {
    count += 2 * PAYMENT_ROWS;
    draw();
    results.querySelectorAll("summary")[count - 2 * PAYMENT_ROWS].focus();
  };
  const draw = () => {
    const words = searchable(paymentSearch).split(/\s+/).filter(Boolean);
    found = words.length ? all.filter((line) => matchesSearch(line, words)) : all;
    save.disabled = !found.length;
    const heading = `${gaps.length ? "Incomplete totals" : "Totals"} of ${words.length ? "the matches" : "the month"}`;
    fill(status, words.length > 0 && `${found.length} found`);
    fill(results, totalsCard(found, heading), paymentDays(found, count, more),
      !found.length && (all.length ? empty("Nothing matches", "Try a name, an amount, a note or an id.", "search")
        : empty(`No payments in ${monthTitle(month)}`, "They appear here if the gateway has an `AUDIT_FILE`.",
          "payments")));
  };
  const search = ({ target }) => {
    [paymentSearch, count] = [target.value, PAYMENT_ROWS];
    draw();
  };
  const input = el("input", { id: "search", type: "search", placeholder: "Search", autocomplete: "off", input: search,
    "aria-label": "Search the month’s payments" });
  input.value = paymentSearch;
  draw();
  return [
    el("div.tools", monthSwitch(month), el("label.search", icon("search"), input), el("div.export", form, save)),
    gaps.length > 0 && el("p.notice.wait.gaps", el("strong", "Payments may be missing. "), gaps.slice(0, 8).join(" "),
      prose(" For all of them, run `renclave audit show --payments`.")),
    results, status,
    unchecked(`Signed is not paid: only the chain tells what was executed. Days and times are in UTC. ${
      Number.isFinite(begins) && begins > month.since ? `The audit log begins on ${moment(begins)}. ` : ""
    }\`renclave audit show\` verifies the log.`),
  ];
}
