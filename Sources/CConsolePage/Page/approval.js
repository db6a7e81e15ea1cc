// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The text that an approver signs, and how it is shown. Nothing here reads another field of the gateway's answer.

const isText = (value) => typeof value === "string";
const isCount = (value) => Number.isSafeInteger(value) && value >= 0;
const optional = (check) => (value) => value === undefined || check(value);
// An unknown field would be signed without being seen.
const exactly = (fields) => (value) => value === asObject(value)
  && Object.keys(value).every((name) => Object.hasOwn(fields, name))
  && Object.entries(fields).every(([name, check]) => check(value[name]));
const isLines = (value) => Array.isArray(value) && value.every(exactly({ label: isText, text: isText }));

const isApprovalText = exactly({
  quorum_key: isText, caller: isText, rule: isText, approvals_needed: isCount, passkeys: isCount,
  members_only: (value) => typeof value === "boolean", valid_until_ms: isCount,
  flexible: optional(exactly({ id: isText, run: isText })), hash: isText, note: optional(isText),
  payment_id: optional(isText), details: isLines, summary: isLines,
});

// Far above the enclave's limit.
const MOST_TEXT_CHARACTERS = 1 << 20;

// Returns the string with its id and its fields, or null if no enclave writes it so.
async function readApproval(text) {
  // Half a surrogate pair has no UTF-8, so other bytes would be hashed than are shown.
  if (!isText(text) || text.length > MOST_TEXT_CHARACTERS || /\p{Cs}/u.test(text)) return null;
  let fields;
  try {
    fields = JSON.parse(text);
  } catch {
    return null;
  }
  return isApprovalText(fields) ? Object.freeze({ ...fields, text, id: hex(await sha256(text)).slice(0, 32) }) : null;
}

const approvalMessage = (approval) => `renclave/approval/v1\0${approval.text}`;
const rejectionMessage = (approval, reason) => `renclave/rejection/v1\0${approval.text}\0${reason}`;

const MOVEMENTS = ["Pay", "Allow", "Stake", "Total"];
const ALARMS = ["WARNING", "DELEGATE"];

// The pieces are the whole text, in its order.
function styled(label, text) {
  const amount = MOVEMENTS.includes(label) && /^([\d.,]+ \S+)( \(\d+ wei\))?( to .*)?$/s.exec(text);
  if (!amount) return addresses(text);
  const [, coins, wei, receiver] = amount;
  return [el("strong.amount", coins), wei && el("span.wei", wei), receiver && el("span.to", addresses(receiver))];
}

const addresses = (text) =>
  text.split(/(\w{25,})/).map((piece, place) => (place % 2 && /\D/.test(piece) ? el("code", piece) : piece));

function summaryOf(approval) {
  return el("dl.summary", paragraphs(approval.summary).map(({ label, texts }) => {
    const line = row(label, texts.map((text) => el("p", styled(label, text))));
    if (ALARMS.includes(label)) line.className = "alarm";
    if (MOVEMENTS.includes(label)) line.className = "movement";
    return line;
  }));
}

// What every payment has. Any other line, such as a memo, can decide who gets the money.
const ROUTINE = /^(Wallet|Imported|Seed type|Seed data|Strength|Wallet id|Path|Nonce|Gas)$/;

function isPlainPayment({ summary, details }) {
  const has = (...labels) => summary.some((line) => labels.includes(line.label));
  return summary[0]?.text === "Sign a transaction" && has("Pay") && !has("Call", ...ALARMS)
    && paragraphs(details).every((line) => ROUTINE.test(line.label));
}

// A caller can choose these labels, so they never get the styles of the summary.
function detailsOf(approval) {
  const lines = paragraphs(approval.details).map(({ label, texts }) => row(label, texts.map((text) => el("p", text))));
  const identity = [row("Request", approval.id), row("Quorum key", approval.quorum_key), row("Hash", approval.hash),
    approval.flexible && row("Run", approval.flexible.run)];
  return el("details.details", isPlainPayment(approval) ? {} : { open: "" }, el("summary", "Details"),
    el("p.muted", "The caller can choose these labels and texts."), el("dl.raw", lines), el("dl.raw", identity));
}

function callersWords({ note, payment_id: paymentID, flexible }) {
  const ids = [...new Set([paymentID, flexible?.id].filter(Boolean))];
  return (note || ids.length > 0) && el("figure.words", el("figcaption", "The caller’s own words, unchecked"),
    el("blockquote", note && el("p.note", foreign(note)), ids.map((id) => el("p.muted", "Id: ", foreign(id)))));
}

// The enclave's own lines about the wallet come first. A caller can give later ones the same labels.
function walletOf({ details }) {
  const name = details[0]?.label === "Wallet" ? details[0].text : "";
  return walletLine(name, details[name ? 1 : 0]?.label === "Imported");
}

function termsOf(approval) {
  const end = approval.valid_until_ms < Date.now() ? "Ended" : "Until";
  return el("p.muted", "Rule “", foreign(approval.rule), `” · ${end} ${moment(approval.valid_until_ms)}`);
}

// One line for the list of decided entries.
function headline({ summary }) {
  const line = summary.find(({ label }) => label === "Total")
    ?? summary.find(({ label }) => [...MOVEMENTS, "Call", "DELEGATE"].includes(label));
  return line ? `${line.label} ${line.text.replace(/ \(\d+ wei\)/, "")}` : summary[0]?.text ?? "";
}
