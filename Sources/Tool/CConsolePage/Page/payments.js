// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The view Payments: a month's totals and rows, with transfers between own wallets apart.

const PAYMENT_ROWS = 50;

const monthTitle = (month) =>
  new Date(month.since).toLocaleDateString("en-GB", { timeZone: "UTC", month: "long", year: "numeric" });

// `own` has the named wallets' names by address. It is null if the gateway doesn't give them.
async function loadPayments(_, name, cause) {
  const [month, loaded] = await Promise.all([loadMonth(name, cause !== "timer"), loadReports()]);
  if (month.payments.length) month.own ??= await ownAddresses().catch(() => null);
  return { ...month, ...loaded };
}

// The enclave has derived both kinds of address. A name or a payer's address proves nothing: a caller can choose it.
function withOwnWallet(line, own) {
  const { payment, movement } = line;
  if (!isPayment(line) || movement.channel || !movement.to) return line;
  const key = addressKey(payment.chain, movement.owner || movement.to);
  const isDeclared = key === addressKey(payment.chain, payment.toWallet.address);
  const ownWallet = isDeclared ? payment.toWallet.name : own?.get(key);
  return { ...line, ownWallet, isInternal: ownWallet !== undefined };
}

function totalsList(lines) {
  return el("ul", totalsOf(lines).slice(0, 256).map(({ label, chain, count, sum }) =>
    el("li", el(sum.symbol ? "strong.amount" : "strong", foreign(moneyWords(sum))),
      el("p.muted", `${label} on `, foreign(chain), " · ", counted(count, label === "Signed" ? "payment" : "time")))));
}

function totalsCard(lines, heading) {
  const totals = totalsList(lines);
  return totals.firstChild && el("div.card.totals", el("h2.muted", heading), totals);
}

const pagedTable = (lines) => paged(lines, PAYMENT_ROWS, paymentTable);

const sumsInWords = (lines) => totalsOf(lines).slice(0, 256)
  .map(({ sum, chain }, place) => [place > 0 && " · ", foreign(`${moneyWords(sum)} on ${chain}`)]);

// `audit show` counts transfers between own wallets too. These are its totals for the assets that they move.
function overallTotals(lines, internal) {
  const assetOf = ({ payment, movement }) => JSON.stringify([payment.chain, payment.chainID, movement.asset]);
  const assets = new Set(internal.map(assetOf));
  const signed = lines.filter((line) => lookUp(TOTAL_LABELS, line.movement?.action ?? "") === TOTAL_LABELS.pay);
  const sums = sumsInWords(signed.filter((line) => assets.has(assetOf(line))));
  return sums.length > 0 && el("p.muted.overall",
    prose("Including internal transfers, as `renclave audit show --payments` reports: "), sums);
}

function paymentResults(lines, hasGaps) {
  const [internal, others] = [lines.filter((line) => line.isInternal), lines.filter((line) => !line.isInternal)];
  const heading = `${hasGaps ? "Incomplete totals" : "Totals"} for ${isNarrowed() ? "these results" : "the month"}`;
  return [
    totalsCard(others, internal.length ? `${heading}, excluding internal transfers` : heading),
    overallTotals(lines, internal),
    pagedTable(others),
    internal.length > 0 && el("section.internal", el("h2", "Internal transfers"),
      el("p.muted.lead", sumsInWords(internal)), pagedTable(internal)),
  ];
}

function monthSwitch(month) {
  const step = (name, symbol, label) => el("a.button.small", { href: `#payments=${name}`, "aria-label": label },
    icon(symbol));
  return el("div.month", step(month.earlier, "back", "Previous month"), el("h2", monthTitle(month)),
    month.until <= Date.now() ? step(month.later, "next", "Next month") : el("span.button.small.off", icon("next")));
}

// `save` gets a key of `CSV_FORMS`.
function exportMenu(save) {
  const close = () => {
    menu.open = false;
    menu.firstChild.focus();
  };
  const choice = ([name, [label, help]]) => el("button", { type: "button", "data-form": name, click: () => {
    close();
    save(name);
  } }, label, el("span.muted", help));
  const menu = el("details.export", { keydown: ({ key }) => key === "Escape" && close() },
    el("summary.button.small.csv", icon("download"), "CSV"),
    el("div.card.menu", Object.entries(CSV_FORMS).map(choice)));
  return menu;
}

// A phone folds the filters away while none is chosen.
function filterBar(lines, changed) {
  const bar = el("div.filters", PAYMENT_FILTERS.map((filter) => filterMenu(filter, lines, changed)));
  const unfold = (isOpen) => toggle.setAttribute("aria-expanded", bar.classList.toggle("open", isOpen));
  const toggle = button(".small.unfold", "Filters", () => unfold(!bar.classList.contains("open")));
  unfold(chosenFilters.size > 0);
  return [toggle, bar];
}

function showPayments({ month, payments: signed, gaps, begins, own, reports, failure }) {
  const payments = withReports(signed, reports);
  const all = paymentLines(payments).map((line) => withOwnWallet(line, own));
  const [results, status] = [el("div.stack.payments"), el("p.spoken", { role: "status" })];
  const unlogged = month.until > Date.now() ? unloggedIn(payments, reports) : [];
  let found = all;
  const fileName = () =>
    `payments-${month.name}${found.length < all.length ? "-search" : ""}${gaps.length ? "-incomplete" : ""}.csv`;
  const menu = exportMenu((form) => saveCSV(found, fileName(), form));
  const draw = () => {
    found = matchingLines(all);
    menu.inert = !found.some(({ payment }) => payment.mayPay);
    results.style.setProperty("--fraction", fractionWidth(found));
    const unsigned = searchReported(unlogged, paymentSearch);
    fill(status, isNarrowed() && `${found.length + unsigned.length} found`);
    fill(results, paymentResults(found, gaps.length > 0),
      unsigned.length > 0 && section("Not in this month’s audit log", reportedRows(unsigned)),
      !found.length && !unsigned.length && (all.length
        ? empty("Nothing matches", "Try a different search or fewer filters.", "search")
        : empty(`No payments in ${monthTitle(month)}`, "Payments appear here if the gateway has `AUDIT_FILE` set.",
          "payments")));
  };
  const search = searchField("Search the month’s payments", paymentSearch, (text) => {
    paymentSearch = text;
    draw();
  });
  draw();
  return [
    el("div.tools", monthSwitch(month), menu), el("div.tools", search, filterBar(all, draw)),
    gaps.length > 0 && el("p.notice.wait.gaps", el("strong", "Payments may be missing. "), gaps.slice(0, 8).join(" "),
      prose(" For the full list, run `renclave audit show --payments`.")),
    own === null && el("p.notice.wait",
      "The gateway didn’t return your wallets’ addresses, so internal transfers may be counted as payments."),
    failure && reportsFailure(failure),
    reports.length > 0 && el("div.reported", el("p.source", "States and fees paid come from your signers."),
      reports.map(({ source }) => sourceNote(source)), unloggedPayments(unlogged)),
    results, status,
    el("p.source", prose(`Signed doesn’t mean paid: only the chain shows what was executed. Times are in UTC. ${
      Number.isFinite(begins) && begins > month.since ? `The audit log begins on ${moment(begins)}. ` : ""
    }For verified figures, run \`renclave audit show --payments\`.`)),
  ];
}
