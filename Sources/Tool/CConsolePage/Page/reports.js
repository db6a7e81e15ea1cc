// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What signers report: balances, the states of payments, and what resumes after a freeze. No one verifies it.

// The tone and the word for each of the signer's states.
const REPORTED_STATES = {
  waiting: ["wait", "Waiting"], rejected: ["bad", "Rejected"], sent: ["accent", "Sent"], stuck: ["wait", "Stuck"],
  mined: ["good", "Paid"], failed: ["bad", "Failed"], cancelled: ["plain", "Cancelled"],
  replaced: ["plain", "Replaced"], outcome_unknown: ["bad", "Unknown"],
};
const OLD_REPORT_MS = 15 * 60_000;
const REPORTED_ROWS = 25;

/**
 * @typedef {ReturnType<typeof readReport>} SignerReport
 * @typedef {{caller: string, sender: string, age: string, isOld: boolean}} ReportSource
 * @typedef {ReturnType<typeof readReportedPayment>} ReportedPayment
 * @typedef {{reports: SignerReport[], failure: string}} LoadedReports
 */

/** @type {<K extends string>(object: any, ...names: K[]) => Record<K, string>} */
const textFields = (object, ...names) =>
  /** @type {any} */ (Object.fromEntries(names.map((name) => [name, shortened(asText(object[name]), 256)])));

/** @type {(report: any, age: number) => ReportSource} `age` is in milliseconds, or NaN. */
function reportSource(report, age) {
  const words = age < 60_000 ? "less than a minute ago" : `${duration(age)} ago`;
  return { ...textFields(report, "caller", "sender"), age: Number.isNaN(age) ? "at an unknown time" : words,
    isOld: Number.isNaN(age) || age > OLD_REPORT_MS };
}

/**
 * @param {any} payment
 * @param {ReportSource} source
 */
const readReportedPayment = (payment, source) => ({
  ...textFields(payment, "id", "list", "state", "chain", "amount", "to", "name", "fee", "transaction_id", "reason"),
  isFinal: payment.final === true, resumes: payment.open === true, source,
});

/** @param {any} reported */
const readReportedList = (reported) => ({
  ...textFields(reported, "name"),
  parts: asObjects(reported.parts, 16).map((part) => ({
    ...textFields(part, "state"), count: isCount(part.count) ? part.count : 0,
    totals: asObjects(part.totals, 256).map((total) => textFields(total, "chain", "amount")),
  })),
});

/**
 * @param {any} report
 * @param {number} now by the gateway's clock
 */
function readReport(report, now) {
  const [age, open] = [now - (asNumber(report.received_ms) ?? NaN), asObject(report.open)];
  const source = reportSource(report, age);
  return {
    source, balancesSource: reportSource(report, age + (asNumber(report.balances_age_ms) ?? 0)),
    balances: asObjects(report.balances, 256).map((balance) =>
      textFields(balance, "wallet", "chain", "address", "asset", "balance", "in_flight", "error")),
    payments: asObjects(report.payments).map((payment) => readReportedPayment(payment, source)),
    lists: asObjects(report.lists, 64).map(readReportedList),
    openCount: isCount(open.count) ? open.count : 0,
    openTotals: asObjects(open.totals, 256).map((total) => textFields(total, "chain", "amount")),
  };
}

/**
 * The newest first. A failure is returned, so that the rest of a view, such as the freeze, still works.
 * @returns {Promise<LoadedReports>}
 */
async function loadReports() {
  try {
    const answer = await call("/reports");
    const now = asNumber(answer.now_ms) ?? Date.now();
    return { reports: asObjects(answer.reports, 256).map((report) => readReport(report, now)), failure: "" };
  } catch (caught) {
    const error = /** @type {Failure} */ (caught);
    return { reports: [], failure: error.message };
  }
}

/** @param {string} failure */
const reportsFailure = (failure) =>
  el("p.notice.wait", "The signers’ reports couldn’t be loaded. ", foreign(failure));

/**
 * Gives each payment from the audit log what its own caller has reported, if anything. An ID can be used again, so a
 * report of a mined transaction must also name one that was signed for this payment.
 * @type {(payments: any[], reports: SignerReport[]) => any[]}
 */
function withReports(payments, reports) {
  const byID = groupsBy(reports.flatMap((report) => report.payments),
    ({ source, id, transaction_id: transaction }) =>
      source.caller && JSON.stringify([source.caller, id || transaction]));
  return payments.map((payment) => {
    const hasOwnID = !payment.doubts.some((/** @type {any} */ doubt) => doubt.kind === "sharedID");
    const found = (payment.id ? [payment.id] : [...payment.transactions])
      .flatMap((id) => byID.get(JSON.stringify([payment.caller, id])) ?? [])
      .filter(({ state, transaction_id: transaction }) =>
        payment.transactions.includes(transaction) || (hasOwnID && !["mined", "failed"].includes(state)));
    // Any token can claim a caller's name, so two tokens that disagree settle nothing.
    const isDisputed = found.some(({ state, source }) =>
      state !== found[0].state && source.sender !== found[0].source.sender);
    return { ...payment, report: payment.mayPay && !isDisputed ? found[0] : undefined };
  });
}

/** @type {(report?: ReportedPayment) => [tone: string, word: string]} */
function stateOf(report) {
  if (!report) return ["plain", "Signed"];
  if (report.state === "mined" && !report.isFinal) return ["accent", "Confirming"];
  return lookUp(REPORTED_STATES, report.state) ?? ["plain", "Unknown"];
}

/** @param {ReportSource} source */
const sourceNote = ({ caller, sender, age, isOld }) => el(isOld ? "p.notice.wait" : "p.source",
  "Reported by ", caller ? foreign(caller) : "a signer",
  sender && sender !== caller && [" with the token ", foreign(sender)], ` ${age}, and not verified.`,
  isOld && " Check that its signer is running.");

/** @param {ReportedPayment[]} payments */
const reportedRows = (payments) => paged(payments, REPORTED_ROWS, (some) => list(some.map((payment) => item({
  first: [foreign(grouped(payment.amount) || "A transaction"),
    payment.to && [" to ", payment.name ? foreign(payment.name) : el("code", payment.to)]],
  second: [payment.source.caller, payment.id, payment.list, titleOfChainWord(payment.chain),
    payment.fee && `fee ${payment.fee}`, payment.reason.replaceAll("_", " ")]
    .filter(Boolean).map((text, place) => [place > 0 && " · ", foreign(text)]),
  // No signature in the audit log backs these.
  end: payment.state === "mined" ? badge("plain", "Reported as mined") : badge(...stateOf(payment)),
}))));

/** @type {(payments: any[], reports: SignerReport[]) => ReportedPayment[]} Such as the waiting and rejected ones. */
function unloggedIn(payments, reports) {
  const logged = new Set(payments.map(({ report }) => report));
  return reports.flatMap((report) => report.payments).filter((payment) => !logged.has(payment));
}

/** @param {ReportedPayment[]} payments Such as "3 rejected, 1 waiting". */
const statesInWords = (payments) =>
  [...groupsBy(payments, (each) => (each.state === "mined" ? "reported as mined" : stateOf(each)[1].toLowerCase()))]
    .map(([word, { length }]) => `${length.toLocaleString("en")} ${word}`).join(", ");

/** @param {ReportedPayment[]} others */
const unloggedPayments = (others) => others.length > 0
  && el("details.details.unlogged", el("summary", statesInWords(others)), reportedRows(others));

/** @type {(payments: ReportedPayment[], query: string) => ReportedPayment[]} */
function searchReported(payments, query) {
  const words = searchWords(query);
  return words.length === 0 ? [] : payments.filter((each) => {
    const text = searchable([each.id, each.list, each.amount, each.to, each.name, each.source.caller,
      titleOfChainWord(each.chain), stateOf(each)[1]].join(" "));
    return words.every((word) => text.includes(word));
  });
}

/** @param {SignerReport["balances"][number]} balance */
const balanceRow = ({ wallet, chain, address, asset, balance, in_flight: leaving, error }) => item({
  first: wallet ? foreign(wallet) : el("code", briefAddress(address)),
  second: [foreign(`${asset} on ${titleOfChainWord(chain)}`), error && [" · ", foreign(error)]],
  end: balance ? [el("strong", { title: balance }, foreign(`${grouped(roundedDown(balance))} ${asset}`)),
    /[1-9]/.test(leaving) && el("p.muted", foreign(grouped(leaving)), " in flight")] : badge("wait", "Unavailable"),
});

/** @param {LoadedReports} loaded */
function balancesSection({ reports, failure }) {
  if (failure) return el("section.balances", el("h2", "Balances"), reportsFailure(failure));
  const cards = reports.filter(({ balances }) => balances.length > 0)
    .map(({ balances, balancesSource }) => [list(balances.map(balanceRow)), sourceNote(balancesSource)]);
  return el("section.balances", el("h2", "Balances"), cards.length > 0 ? cards
    : el("p.muted", "No balances are available. They appear while a signer runs with a node."));
}

/** @param {LoadedReports | null} loaded null unless signing is frozen */
function resumingSection(loaded) {
  if (!loaded) return null;
  const { reports, failure } = loaded;
  /** @param {SignerReport} report */
  const card = ({ source, openCount, openTotals, payments }) => {
    const open = payments.filter(({ resumes }) => resumes);
    return el("div.card.stack.totals", el("h3.muted", openCount ? counted(openCount, "payment") : "No payments"),
      openTotals.length > 0 && el("ul", openTotals.map(({ amount, chain }) => el("li",
        el("strong.amount", foreign(grouped(amount))), el("p.muted", "on ", foreign(titleOfChainWord(chain)))))),
      open.length > 0 && el("details.details",
        el("summary", open.length < openCount ? `Show ${open.length.toLocaleString("en")} of them` : "Show them"),
        reportedRows(open)),
      sourceNote(source));
  };
  const none = failure ? "" : "No signer’s report is available. ";
  return el("section.resuming", el("h2", "What resumes when the freeze ends"), reports.map(card),
    failure !== "" && reportsFailure(failure),
    el("p.muted", reports.length ? "The rules still apply. Callers that don’t report can also retry their requests."
      : prose(`${none}Check with \`renclave payments\` on each signer’s machine.`)));
}

/** @param {any} overview */
const reportsIfFrozen = async (overview) =>
  (asObjects(overview?.instances, 256).some(({ frozen }) => frozen === true) ? loadReports() : null);
