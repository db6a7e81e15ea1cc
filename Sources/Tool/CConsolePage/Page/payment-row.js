// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// One row of the view Payments. A wide screen shows its cells as columns, and a phone as three lines.

const PAYMENT_VERBS = { allow: "Allow", stake: "Stake with", unstake: "Unstake from", trust: "Trust line to" };
const SIGNED_KINDS = { message: "A message", typed_data: "Typed data", digest: "A digest, not decoded" };
const PAYMENT_COLUMNS = ["Date (UTC)", "Recipient", "Reference", "Wallet", "Amount", "Asset", "State"];
const MOST_LISTED_TRANSACTIONS = 50;
// A longer fraction ends with an ellipsis in its column. The open row has all its digits.
const MOST_ALIGNED_DECIMALS = 8;

const briefAddress = (text) => (text.length > 16 ? `${text.slice(0, 8)}…${text.slice(-6)}` : text);
const isPayment = ({ payment, movement }) => movement?.action === "pay" && !payment.isCancellation;
const hasAmount = ({ payment, movement }) => Boolean(movement) && movement.amount !== null && !payment.isCancellation;
const recipientName = ({ movement, ownWallet }) => movement?.name || ownWallet || "";

// A payment's recipient. Any other signature says what it does.
function paymentWords(line) {
  const { payment, movement } = line;
  if (payment.isCancellation) return "Cancellation";
  if (!movement) {
    return [lookUp(SIGNED_KINDS, payment.kind) ?? foreign(payment.text), payment.type && [": ", foreign(payment.type)]];
  }
  const { action, owner, to, method } = movement;
  const party = to && (recipientName(line) ? foreign(recipientName(line)) : el("code", briefAddress(owner || to)));
  if (action === "pay") return party || "A payment";
  if (action === "call") return ["Call ", foreign(method.split("(")[0]), " on ", party];
  if (action === "deploy") return "A new contract";
  if (action === "delegate" && to && to === payment.from) return ["Change the owners or settings of ", party];
  if (action === "delegate") return ["Transfer control of the account", party && [" to ", party]];
  if (action === "unread") return ["Not decoded", party && [": ", party]];
  return [foreign(lookUp(PAYMENT_VERBS, action) ?? action), " ", party];
}

function signatureFact(payment, field, label) {
  const values = distinctValues(payment, field);
  const hidden = values.length - MOST_LISTED_TRANSACTIONS;
  return values.length > 0 && row(values.length > 1 ? `${label}s` : label,
    values.slice(0, MOST_LISTED_TRANSACTIONS).map((value) => el("p", foreign(value))),
    hidden > 0 && el("p.muted", `and ${hidden} more`));
}

function paymentFacts(line) {
  const { payment, movement } = line;
  const { report } = payment;
  const [recipient, fee] = [movement?.owner || movement?.to, moneyWords(payment.fee)];
  const wallet = payment.walletName ? foreign(payment.walletName) : el("code", payment.walletID.slice(0, 16));
  const transactions = payment.transactions.slice(-MOST_LISTED_TRANSACTIONS).map((id) =>
    el("p", el("code", id), explorerLink(payment.chain, payment.chainID, id)));
  return el("dl.facts.wide",
    hasAmount(line) && row("Amount", foreign(moneyWords(movement))),
    recipient && row("To", recipientName(line) && el("p", foreign(recipientName(line))), el("code", recipient)),
    movement?.channel && row("IBC channel", foreign(movement.channel)),
    movement?.owner && row("Token account", el("code", movement.to)),
    movement?.asset && !["coin", "token"].includes(movement.asset) && row("Token", el("code", movement.asset)),
    movement?.method && row("Method", el("code", movement.method)),
    row("Wallet", el("p", wallet, payment.isImported && [" ", badge("wait", "Imported key")]),
      payment.from && el("code", payment.from)),
    signatureFact(payment, "note", "Caller’s note"),
    payment.id && row("Payment ID", foreign(payment.id)),
    signatureFact(payment, "caller", "Caller"),
    signatureFact(payment, "rule", "Rule"),
    payment.approvers.length > 0 && row("Approved by", listed(payment.approvers)),
    row("Signed", moment(payment.time)),
    report && row("State", el("p", stateOf(report)[1], report.reason && [": ", foreign(report.reason)]),
      sourceNote(report.source)),
    report?.fee && row("Fee paid", foreign(report.fee)),
    report?.list && row("List", foreign(report.list)),
    fee && row("Fee", "at most ", foreign(fee), payment.movements.length > 1 && ", for the whole transaction"),
    transactions.length > 0 && row(transactions.length > 1 ? "Transactions" : "Transaction", transactions,
      transactions.length > 1 && payment.payable.length === 1
        && el("p.muted", "They share a nonce, so at most one can be executed.")));
}

// The whole units, the fraction with its point, and the asset.
const moneyParts = (line) =>
  (hasAmount(line) ? /^([\d,]+)(\.\d+)? (.*)$/s.exec(moneyWords(line.movement)).slice(1) : []);

function paymentRow(line) {
  const { payment } = line;
  const [whole, fraction, asset] = moneyParts(line);
  const references = [...payment.doubts.map(({ label }) => el("strong", label)),
    ...[payment.id, payment.note].map((text) => text && foreign(text))].filter(Boolean);
  const isWhole = payment.kind === "transaction" && !payment.hasMemo && (isPayment(line) || payment.isCancellation);
  return el("li", el("details",
    el("summary.item.cells",
      el("span.when", moment(payment.time, { timeZone: "UTC", timeZoneName: undefined, year: undefined })),
      el("span.first", paymentWords(line)),
      el("span.second.line", references.map((part, place) => [place > 0 && " · ", part])),
      el("span.payer.line", foreign(walletLabel(payment))),
      el("span.money", el("span.units", whole), el("span.fraction", fraction)),
      el("span.asset", el("span.symbol", asset && [foreign(asset), " "]),
        payment.chain && el("span.chain", "on ", foreign(chainTitle(payment.chain, payment.chainID)))),
      el("span.state", badge(...stateOf(payment.report)))),
    el("div.opened", payment.warning && el("p.notice.wait", payment.warning), paymentFacts(line),
      !isWhole && el("p.source", "The log doesn’t store text or data. See the caller’s request for those."))));
}

// All fractions get the width of the longest one, which aligns the decimal points.
const fractionWidth = (lines) => `${Math.min(MOST_ALIGNED_DECIMALS + 1,
  lines.reduce((longest, line) => Math.max(longest, moneyParts(line)[1]?.length ?? 0), 0))}ch`;

const paymentTable = (lines) => el("div.card.table",
  el("div.cells.columns", { "aria-hidden": "true" }, PAYMENT_COLUMNS.map((label) => el("span", label))),
  el("ul.rows", lines.map(paymentRow)));
