// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The text that an approver signs, and what it says. Nothing here reads another field of the gateway's answer.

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

// Only the enclave writes a summary. Its symbols and names are the members', and it quotes no caller. The patterns
// match whole lines, so a line that has more than they know is shown as it is.

const UNIT = pattern`[\w.-]+|${SCREEN_PHRASE.unnamedCoin}`;
// A name can have quotation marks of its own. It ends at the first `")` that ends a word.
const NAME = /(?:(?!"\)(?:$|[ ;,])).)*/;
const NAMED = pattern`(?<address>\w+)(?: \("(?<name>${NAME})"\))?`;
const TRANSFER = pattern`^(?<amount>[\d.]+ ${UNIT}) ${SCREEN_PHRASE.to} ${NAMED}(?<rest>\W.*)?$`;
const TOKEN_SOURCE = pattern` ${SCREEN_PHRASE.tokenAccount} \w+(?: \("${NAME}"\))?`;
const TOKEN_ACCOUNT = pattern`^${TOKEN_SOURCE}; ${SCREEN_PHRASE.accountOwner} ${NAMED}$`;
const OWN_WALLET = pattern`^(?<address>\w+) ${SCREEN_PHRASE.ownWallet} "(?<name>[^"]*)"$`;
const TOKEN_CALL =
  pattern`^${[TOKEN_METHOD.transfer, TOKEN_METHOD.approve]} ${SCREEN_PHRASE.of} \w+ \(([\w.-]+|"[^"]*")\)$`;
const CALL =
  pattern`^(?<method>\w+|${SCREEN_PHRASE.unknownMethod})(?:\(.*?\))? ${SCREEN_PHRASE.of} ${NAMED}(?<rest>\W.*)?$`;
const ARGUMENT = pattern`^${SCREEN_PHRASE.argument} \w+$`;
// The same amount again, in the smallest unit.
const REPEATED_AMOUNT =
  new RegExp(pattern`(?<=\d ${UNIT}) \(\d+ ${[SCREEN_PHRASE.wei, SCREEN_PHRASE.satoshis]}\)`, "g");

const withoutRepeats = (text) => text.replace(REPEATED_AMOUNT, "");
const textOf = (lines, label) => lines.find((line) => line.label === label)?.text ?? "";
const shortAddress = (address) => (address.length > 16 ? `${address.slice(0, 6)}…${address.slice(-4)}` : address);

// A caller chooses a chain id, so one that is not known must not read like a name.
function chainOf(summary) {
  const [network, id] = [textOf(summary, SUMMARY.chain).split(";")[0], textOf(summary, SUMMARY.chainID)];
  if (!id) return network === "ethereum" ? "any EVM chain" : chainTitle(network);
  const known = /^\d+ \((.+)\)$/.exec(id)?.[1] ?? chainEntry(network, id)[0];
  return known ?? (network === "ethereum" ? chainTitle(network, id) : `${chainTitle(network)}, chain ID ${id}`);
}

// A token account stands for its owner, if the enclave names one.
function readTransfer(text) {
  const transfer = TRANSFER.exec(withoutRepeats(text))?.groups;
  if (!transfer) return null;
  const owner = TOKEN_ACCOUNT.exec(transfer.rest ?? "")?.groups;
  const { address, name = "" } = owner ?? transfer;
  return { amount: grouped(transfer.amount), address, name, rest: owner ? "" : transfer.rest ?? "" };
}

// A line with an unknown label counts as an effect. The call of a token says nothing more than the one line after it.
function effectsOf(summary) {
  const effects = summary.filter(({ label }) => !NON_EFFECTS.includes(label));
  const isOfToken = effects[0]?.label === SUMMARY.call && TOKEN_CALL.test(effects[0].text)
    && [SUMMARY.pay, SUMMARY.allow].includes(effects[1]?.label);
  return isOfToken ? effects.slice(1) : effects;
}

// Empty unless the rules name the wallet. Its type is not a name, because a caller chooses it.
function ownWalletName(summary, address) {
  const own = OWN_WALLET.exec(textOf(summary, SUMMARY.ownWallet))?.groups;
  return own?.address === address ? own.name : "";
}

// null unless one payment is all that it does. A small one must not be the face of something else, such as a fee in a
// token, which the total has too.
function paymentOf({ summary }) {
  const effects = effectsOf(summary);
  if (textOf(summary, SUMMARY.total)) return null;
  const transfer = effects.length === 1 && effects[0].label === SUMMARY.pay && readTransfer(effects[0].text);
  return transfer ? { ...transfer, name: transfer.name || ownWalletName(summary, transfer.address) } : null;
}

const isTransaction = ({ summary }) => textOf(summary, SUMMARY.operation) === OPERATION.transaction;
const hasAlarm = ({ summary }) => summary.some(({ label }) => ALARMS.includes(label));
const hasUnnamedReceiver = ({ summary }) => summary.some(({ label }) => label === SUMMARY.unnamed);

function deedOf(approval) {
  const { summary } = approval;
  const receiver = ({ name, address }) => name || shortAddress(address);
  const payment = paymentOf(approval);
  if (payment) return `${payment.amount} to ${receiver(payment)}`;
  const effects = effectsOf(summary);
  const has = (label) => effects.some((effect) => effect.label === label);
  const hasOnly = (label) => has(label) && effects.every((effect) => effect.label === label);
  if (has(SUMMARY.delegate)) return "Change control of an account";
  if (has(SUMMARY.cancel) && !hasAlarm(approval)) return "Cancel a pending transaction";
  const totals = summary.filter(({ label }) => label === SUMMARY.total)
    .map(({ text }) => grouped(withoutRepeats(text)));
  if (hasOnly(SUMMARY.pay) && [1, 2].includes(totals.length)) {
    return `${totals.join(" and ")} in ${counted(effects.length, "payment")}`;
  }
  if (effects.length > 1 && hasOnly(SUMMARY.pay)) return counted(effects.length, "payment");
  if (hasOnly(SUMMARY.stake)) return "Stake coins";
  const allowance = effects.length === 1 && has(SUMMARY.allow) && readTransfer(effects[0].text);
  if (allowance) return `Allow ${receiver(allowance)} to spend ${allowance.amount}`;
  const deeds = effects.filter(({ label }) => label !== SUMMARY.warning);
  if (deeds.length === 1 && has(SUMMARY.allow)) return "Allow another account to spend tokens";
  if (effects.length === 1 && has(SUMMARY.pay)) return "Make a payment";
  if (deeds.length === 1 && has(SUMMARY.deploy)) return "Deploy a contract";
  const call = deeds.length === 1 && has(SUMMARY.call) && CALL.exec(deeds[0].text)?.groups;
  return call ? `Call ${call.method} on ${receiver(call)}` : textOf(summary, SUMMARY.operation);
}

// Such as "125,000 USDC to Northwind, on Base".
function headline(approval) {
  const chain = chainOf(approval.summary);
  return chain ? `${deedOf(approval)}, on ${chain}` : deedOf(approval);
}

// The lines about the wallet come first. Outside a transaction, a caller can choose the labels of later ones. Any
// line that isn't routine, such as a memo, can decide who gets the money.
function splitDetails(approval) {
  const all = paragraphs(approval.details);
  const firstOther = all.findIndex(({ label }) => !WALLET_DETAILS.includes(label));
  // The arguments of a token's transfer are the receiver and the amount again.
  const isTransfer = paymentOf(approval) !== null && TOKEN_CALL.test(textOf(approval.summary, SUMMARY.call));
  const isRoutine = ({ label }, place) => firstOther < 0 || place < firstOther
    || (isTransaction(approval) && (ROUTINE_DETAILS.includes(label) || (isTransfer && ARGUMENT.test(label))));
  return { routine: all.filter(isRoutine), unusual: all.filter((line, place) => !isRoutine(line, place)) };
}

// The enclave's own lines about the wallet come first. A caller can give later ones the same labels.
const payingWallet = ({ details }) => (details[0]?.label === DETAIL.wallet ? details[0].text : "");

// A 256-bit number has 78 digits, and a token has at most 77 decimals.
const EXACT_DECIMALS = 78;
const MONEY = pattern`^(?:${SCREEN_PHRASE.atMost} )?(\d{1,78})(?:\.(\d{1,78}))? (${SCREEN_PHRASE.unnamedCoin}|[\w.-]+)`;
const OWNERLESS_ACCOUNT = pattern`^${TOKEN_SOURCE}$`;

/**
 * @typedef {{amount: bigint, decimals: number, symbol: string, chain: string}} Money
 * @typedef {{money: Money, fee: Money, sender: string, address: string, name: string, isUnnamed: boolean}} PlainPayment
 */

/** @type {(line: string, chain: string) => Money | null} The exact amount that begins a line. */
function readMoney(line, chain) {
  const [, whole, fraction = "", symbol] = MONEY.exec(line) ?? [];
  if (!symbol || symbol === SCREEN_PHRASE.of) return null;
  return { amount: BigInt(whole + fraction.padEnd(EXACT_DECIMALS, "0")), decimals: EXACT_DECIMALS, symbol, chain };
}

/**
 * null unless it pays one amount of a known asset, and every line is known to be harmless: a person who approves a list
 * sees none of them. This follows PlainPayment.swift, and Tests/Console/lists.json tests both.
 * @returns {PlainPayment | null}
 */
function plainPaymentOf(approval) {
  const { summary } = approval;
  const labels = new Set(summary.map(({ label }) => label).filter((label) => PLAIN_LABELS.includes(label)));
  const payment = paymentOf(approval);
  if (!payment || approval.members_only || !isTransaction(approval) || labels.size < summary.length) return null;

  const [sender, pay, call] = [SUMMARY.from, SUMMARY.pay, SUMMARY.call].map((label) => textOf(summary, label));
  const chain = chainOf(summary);
  const [money, fee] = [readMoney(pay, chain), readMoney(textOf(summary, SUMMARY.fee), chain)];
  if (!sender || !chain || !money || !fee || money.symbol === SCREEN_PHRASE.unnamedCoin) return null;
  if (call && !call.startsWith(TOKEN_METHOD.transfer)) return null;
  // Solana names the payer again.
  if (!["", `, from ${sender}`].includes(payment.rest) && !OWNERLESS_ACCOUNT.test(payment.rest)) return null;
  // The fee includes the rent of the recipient's new token account.
  const isHarmless = ({ label }) => label === DETAIL.create && TOKEN_SOURCE.test(pay);
  if (!splitDetails(approval).unusual.every(isHarmless)) return null;
  return { money, fee, sender, address: payment.address, name: payment.name, isUnnamed: hasUnnamedReceiver(approval) };
}

/** @returns {string} the same for the requests that a caller sends again for one payment, such as after a restart. */
const paymentKey = ({ caller, payment_id: id, flexible, hash }) => JSON.stringify([caller, id ?? flexible?.id ?? hash]);
