// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Exact amounts, their totals, and the table for the books. A line is a payment with at most one movement.

const paymentLines = (payments) => payments.flatMap((payment) =>
  (payment.movements.length ? payment.movements : [null]).map((movement) => ({ payment, movement })));

function wholeUnitsOf({ amount, decimals }) {
  const digits = String(amount).padStart(decimals + 1, "0");
  const point = digits.length - decimals;
  const fraction = digits.slice(point).replace(/0+$/, "");
  return digits.slice(0, point) + (fraction && `.${fraction}`);
}

// Empty for a movement without an amount.
function moneyWords(movement) {
  if (movement.amount === null) return "";
  if (movement.symbol) return `${grouped(wholeUnitsOf(movement))} ${movement.symbol}`;
  const asset = lookUp({ coin: "the native coin", token: "a token" }, movement.asset) ?? `the token ${movement.asset}`;
  return `${grouped(String(movement.amount))} base units of ${asset}`;
}

// For each label, chain and asset, the most frequent first. The newest line that has a symbol names the asset.
function totalsOf(lines) {
  const keyOf = ({ payment, movement }) => movement?.amount > 0n && lookUp(TOTAL_LABELS, movement.action)
    && JSON.stringify([TOTAL_LABELS[movement.action], payment.chain, payment.chainID, movement.asset]);
  return [...groupsBy(lines, keyOf).values()].sort((a, b) => b.length - a.length).map((group) => {
    const { payment, movement } = group.find((line) => line.movement.symbol) ?? group[0];
    const amount = group.reduce((sum, line) => sum + line.movement.amount, 0n);
    return { label: TOTAL_LABELS[movement.action], chain: chainTitle(payment.chain, payment.chainID),
      count: group.length, sum: { ...movement, amount } };
  });
}

// A spreadsheet makes a formula, a number or a date of a cell that does not begin with a letter. An apostrophe keeps
// it text. Line ends and other hidden characters become their numbers, as on the page.
const textCell = (text) => visible(text).replace(/^(?=\P{Alphabetic})/u, "'");
// An address, an id or a number stays as it is, unless a gateway has put something else there.
const plainCell = (text) => (/^[0-9A-Za-z][\w.:/ -]*$/.test(text) ? text : textCell(text));
// Some spreadsheets also divide cells at semicolons and spaces.
const quotedCell = (cell) => (/[,;" ]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);

// As `renclave audit show --csv` writes it: without a flag, with --spreadsheet, and with --decimal-comma.
const CSV_FORMS = {
  plain: ["Plain CSV", "For scripts and accounting software"],
  spreadsheet: ["For a spreadsheet", "Keeps IDs as text, and times as dates"],
  comma: ["With decimal commas", "For spreadsheets that use 1.234,50"],
};

// A spreadsheet makes a number or a date of `0041` and `Jan-27`. A formula that is only a text stays as it is.
function protectedCell(text) {
  const mayChange = /\d|^(true|false|wahr|falsch)$/i.test(text) && !text.startsWith("0x");
  return mayChange && /^[\w .:/-]{1,200}$/.test(text) ? `="${text}"` : "";
}

// The columns have the names of those of `renclave audit show --payments --csv`.
function csvCells({ payment, movement: given }, form) {
  const guarded = (cell) => (value) => (form !== "plain" && protectedCell(value)) || cell(value);
  const [text, plain] = [guarded(textCell), guarded(plainCell)];
  const movement = given ?? readMovement({});
  const isCounted = movement.amount !== null;
  return {
    time: `${new Date(payment.time).toISOString().slice(0, 19).replace("T", " ")}${form === "plain" ? " UTC" : ""}`,
    payment_id: text(payment.id), note: text(distinctValues(payment, "note").join("; ")),
    caller: text(distinctValues(payment, "caller").join(", ")),
    wallet_id: plain(payment.walletID), chain: plain(payment.chain), chain_id: plain(payment.chainID),
    from: plain(payment.from),
    action: plain(movement.action),
    to: plain(movement.to), owner: plain(movement.owner), name: text(movement.name),
    asset: plain(movement.asset), symbol: text(movement.symbol),
    amount: isCounted && movement.symbol ? wholeUnitsOf(movement).replace(".", form === "comma" ? "," : ".") : "",
    smallest_units: isCounted ? plain(String(movement.amount)) : "", approved_by: text(payment.approvers.join(", ")),
    transaction_ids: plain(payment.transactions.join(" ")), warning: payment.warning,
    entry: plain(payment.entry), wallet_name: text(payment.walletName),
    imported: payment.isImported ? "yes" : "", payable_times: String(payment.payableTimes),
    cancellation_ids: plain(payment.cancellations.join(" ")),
  };
}

// The oldest first. Cancellations and messages aren't payments, so they have no rows.
const csvRows = (lines, form) => [...groupsBy(lines, ({ payment }) => payment.mayPay && payment).values()]
  .reverse().flat().map((line) => csvCells(line, form));

// Without the byte order mark, Excel does not read UTF-8.
function saveCSV(lines, name, form) {
  const rows = csvRows(lines, form);
  const table = [Object.keys(rows[0]), ...rows.map(Object.values)];
  const text = table.map((cells) => `${cells.map(quotedCell).join(form === "comma" ? ";" : ",")}\r\n`).join("");
  const href = URL.createObjectURL(new Blob(["\uFEFF", text], { type: "text/csv" }));
  el("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), PATIENCE_MS);
}
