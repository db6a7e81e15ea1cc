// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Which rows the view Payments shows: its search and its filters. Both outlive a refresh, and a change of the month.

let paymentSearch = "";
// By filter: the key and the label of the chosen option.
const chosenFilters = new Map();

const walletLabel = (payment) => payment.walletName || payment.walletID.slice(0, 8);

function typeOption(line) {
  if (!isPayment(line)) return ["other", "Other signatures"];
  return line.isInternal ? ["internal", "Internal transfers"] : ["outgoing", "Outgoing payments"];
}

function recipientOption(line) {
  const address = line.movement?.owner || line.movement?.to;
  return address && [addressKey(line.payment.chain, address), recipientName(line) || briefAddress(address)];
}

function assetOption(line) {
  const { payment: { chain, chainID }, movement } = line;
  return hasAmount(line) && [JSON.stringify([chain, chainID, movement.asset]),
    `${movement.symbol || briefAddress(movement.asset)} on ${chainTitle(chain, chainID)}`];
}

// `optionOf(line)` is the key and the label of the option that has this line, if one has. Names are not unique.
const PAYMENT_FILTERS = [
  { name: "type", all: "All types", optionOf: typeOption },
  { name: "recipient", all: "All recipients", optionOf: recipientOption },
  { name: "wallet", all: "All wallets", optionOf: ({ payment }) => [payment.walletID, walletLabel(payment)] },
  { name: "asset", all: "All assets", optionOf: assetOption },
];

// A chosen option stays in a month that doesn't have it, so that the empty list has a visible cause.
function filterMenu({ name, all, optionOf }, lines, changed) {
  const chosen = chosenFilters.get(name);
  const options = [...new Map([chosen, ...lines.map(optionOf).reverse()].filter((option) => option?.[0]))]
    .sort(([, one], [, other]) => one.localeCompare(other));
  const change = () => {
    if (menu.selectedIndex > 0) chosenFilters.set(name, options[menu.selectedIndex - 1]);
    else chosenFilters.delete(name);
    changed();
  };
  const menu = el("select", { id: `filter-${name}`, "aria-label": `Filter by ${name}`, change },
    el("option", { value: "" }, all), options.map(([, label]) => el("option", shortened(label, 80))));
  menu.selectedIndex = 1 + options.findIndex(([key]) => key === chosen?.[0]);
  return menu;
}

// Commas in numbers do not count, so "125000" finds 125,000.
const searchable = (text) => text.toLowerCase().replace(/(?<=\d),(?=\d)/g, "");
/** @type {(query: string) => string[]} */
const searchWords = (query) => searchable(query).split(/\s+/).filter(Boolean);

function matchesSearch(line, words) {
  const { payment, movement } = line;
  line.searched ??= searchable([
    movement && [moneyWords(movement), movement.name, movement.to, movement.owner, movement.asset, movement.method],
    chainTitle(payment.chain, payment.chainID), payment.id, payment.warning,
    stateOf(payment.report)[1], payment.report?.list,
    ["note", "caller", "rule"].flatMap((field) => distinctValues(payment, field)),
    payment.walletName, line.ownWallet, payment.from, payment.approvers, payment.transactions,
  ].flat().join(" "));
  return words.every((word) => line.searched.includes(word));
}

const isNarrowed = () => paymentSearch.trim() !== "" || chosenFilters.size > 0;

function matchingLines(lines) {
  const words = searchWords(paymentSearch);
  const passes = (line) => PAYMENT_FILTERS.every(({ name, optionOf }) =>
    !chosenFilters.has(name) || optionOf(line)?.[0] === chosenFilters.get(name)[0]);
  return lines.filter((line) => passes(line) && (!words.length || matchesSearch(line, words)));
}
