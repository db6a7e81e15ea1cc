// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// How the signed text is shown. Nothing here reads another field of the gateway's answer.

// More of a caller's characters than these could push the amount away from the button, so they stand above it.
const MOST_NEAR_CHARACTERS = 160;
const MOST_NEAR_LINES = 3;
const LEADING_AMOUNT = pattern`^(${SCREEN_PHRASE.atMost} )?([\d.]+ (?!${SCREEN_PHRASE.of} )[\w.-]+)([^]*)$`;
const DATA_SIZE = pattern`^\d+ ${SCREEN_PHRASE.bytes}:$`;

const addresses = (text) =>
  text.split(/(\w{25,})/).map((piece, place) => (place % 2 && /\D/.test(piece) ? el("code", piece) : piece));

// A short address stays on one line.
const headlineOf = (approval) =>
  headline(approval).split(/(\w+…\w+)/).map((piece, place) => (place % 2 ? el("span.whole", piece) : piece));

function summaryRow({ label, texts }) {
  const [first, ...more] = texts.map(withoutRepeats);
  const amount = LEADING_AMOUNT.exec(first);
  const isMovement = [SUMMARY.pay, SUMMARY.allow, SUMMARY.stake, SUMMARY.total].includes(label);
  const words = amount ? [amount[1], el(isMovement ? "strong" : "span", grouped(amount[2])), addresses(amount[3])]
    : addresses(first);
  return row(label, el("p", words), more.map((text) => el("p", addresses(text))));
}

// The enclave breaks data into lines for a terminal. As one line, its digits fill a screen of any width.
function withJoinedDigits(texts) {
  const [size, ...lines] = texts;
  const isData = DATA_SIZE.test(size) && lines.length > 0 && lines.every((line) => /^\| [0-9a-f]+$/.test(line));
  return isData ? [size, lines.map((line) => line.slice(2)).join("")] : texts;
}

// A caller can choose these labels, so they never get the styles of the summary.
const rawLines = (lines) =>
  el("dl.raw", lines.map(({ label, texts }) => row(label, withJoinedDigits(texts).map((text) => el("p", text)))));

function paymentHead({ amount, name, address, rest }, chain) {
  return el("div.payment", el(amount.length > 18 ? "h2.sum.long" : "h2.sum", amount),
    el("p.receiver", "to ", name ? el("strong", foreign(name)) : "this address", ", on ", el("strong", chain)),
    el("p.address", el("code", address), addresses(rest)));
}

// Typed data can pay from another account than the wallet's, such as a Safe. So can a key on Tron and XRP.
function payerRow(approval) {
  const [name, address] = [payingWallet(approval), textOf(approval.summary, SUMMARY.from)];
  const isOther = isTransaction(approval) && textOf(approval.details, DETAIL.signedBy) !== "";
  const needsAddress = address && (!name || !isTransaction(approval) || isOther);
  return (name || address) && row("From", name && !isOther && el("p.wallet", foreign(name)),
    needsAddress && el("p", addresses(address)),
    name && isOther && el("p.muted", "The wallet ", foreign(name), " signs for this account"));
}

function callersWords({ note, payment_id: paymentID, flexible }) {
  const ids = [...new Set([paymentID, flexible?.id].filter(Boolean))];
  return [note && row("Caller’s note", el("p.note", "“", foreign(note), "”")),
    ids.map((id) => row("Caller’s ID", el("p.id", foreign(id))))];
}

function warningsOf(approval) {
  const alarms = paragraphs(approval.summary).filter(({ label }) => ALARMS.includes(label));
  const warning = (tone, ...words) => el(`p.notice.${tone}.alarm`, icon("warning"), el("span", words));
  return [
    hasUnnamedReceiver(approval) && !textOf(approval.summary, SUMMARY.lookAlike)
      && warning("wait", "Unnamed recipient. Check the address."),
    alarms.map(({ label, texts }) =>
      warning("bad", el("strong", label === SUMMARY.delegate ? "Delegate: " : "Warning: "),
        addresses(texts.join(" ")))),
  ];
}

// The lines of the summary that have no place of their own in the decision.
function furtherLines({ summary }, isPayment) {
  const isPlaced = ({ label, text }) =>
    [SUMMARY.chain, SUMMARY.chainID, SUMMARY.from, SUMMARY.unnamed, ...ALARMS].includes(label)
    || (isPayment && (label === SUMMARY.pay || label === SUMMARY.call))
    || (label === SUMMARY.operation && text === OPERATION.transaction);
  return paragraphs(summary).filter(({ label, texts }) => !isPlaced({ label, text: texts[0] }));
}

// `context` is what a caller has made long, `decision` stands above the button, and `details` is folded.
function showSigned(approval) {
  const [payment, { routine, unusual }] = [paymentOf(approval), splitDetails(approval)];
  const isShort = (part) => part.textContent.length <= MOST_NEAR_CHARACTERS
    && part.querySelectorAll("p").length <= MOST_NEAR_LINES;
  const extras = [el("dl.facts.words", callersWords(approval)), rawLines(unusual)].filter((part) => part.firstChild);
  const long = extras.filter((part) => !isShort(part));
  const further = furtherLines(approval, Boolean(payment))
    .filter(({ label, texts }) => label !== SUMMARY.operation || texts[0] !== deedOf(approval));
  const head = payment ? paymentHead(payment, chainOf(approval.summary)) : el("h2.deed", headlineOf(approval));
  return {
    context: long.length > 0 && el("div.card.context",
      el("p.muted", "You also sign these details. The caller can choose their labels and values."), long),
    decision: el("div.summary", { id: "summary" }, head,
      el("div.terms", el("dl.facts", payerRow(approval), further.map(summaryRow)), extras.filter(isShort)),
      warningsOf(approval)),
    details: detailsOf(approval, routine),
  };
}

function detailsOf(approval, routine) {
  const end = approval.valid_until_ms < Date.now() ? "Expired" : "Expires";
  const summary = paragraphs(approval.summary).map(({ label, texts }) => ({ label, texts: texts.map(withoutRepeats) }));
  const identity = [["Request", approval.id], ["Quorum key", approval.quorum_key], ["Hash", approval.hash],
    ...(approval.flexible ? [["Run", approval.flexible.run]] : [])].map(([label, text]) => ({ label, texts: [text] }));
  return el("div.card.about",
    el("dl.facts", row("Caller", foreign(approval.caller)), row("Rule", foreign(approval.rule)),
      row(end, moment(approval.valid_until_ms)),
      approval.flexible && row("Pays", "at most once. The fee can change, but the amount and recipient can’t.")),
    el("details.details", el("summary", "Details"), rawLines(summary), routine.length > 0 && rawLines(routine),
      rawLines(identity)));
}
