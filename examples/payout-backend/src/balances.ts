// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What a customer owns. It's computed from the bookings, so a repeated booking can't count twice.

import type { Payout } from "./decide.js";

/** More than any token has. Amounts are added as integers, because a `number` would round them. */
const DECIMALS = 80;

/** By symbol, in units of 10^-DECIMALS. */
export type Balances = Map<string, bigint>;

export function balancesOf(deposits: { amount: string }[], withdrawals: Payout[]): Balances {
  const balances: Balances = new Map();
  const add = (amount: string, sign: bigint) => {
    const [symbol, units] = parse(amount);
    balances.set(symbol, (balances.get(symbol) ?? 0n) + sign * units);
  };
  for (const { amount } of deposits) add(amount, 1n);
  for (const { amount, ledger } of withdrawals) {
    for (const entry of ledger) add(amount, entry === "debit" ? -1n : 1n);
  }
  return balances;
}

export function covers(balances: Balances, amount: string): boolean {
  const [symbol, units] = parse(amount);
  return units <= (balances.get(symbol) ?? 0n);
}

/** Such as `{ USDC: "75.5" }`. */
export function quantities(balances: Balances): Record<string, string> {
  return Object.fromEntries([...balances].map(([symbol, units]) => {
    const digits = (units < 0n ? -units : units).toString().padStart(DECIMALS + 1, "0");
    const quantity = `${digits.slice(0, -DECIMALS)}.${digits.slice(-DECIMALS)}`.replace(/\.?0*$/, "");
    return [symbol, units < 0n ? `-${quantity}` : quantity];
  }));
}

function parse(amount: string): [symbol: string, units: bigint] {
  const [, whole, fraction = "", symbol] = /^(\d+)(?:\.(\d+))? (\S+)$/.exec(amount) ?? [];
  if (!symbol || fraction.length > DECIMALS) throw new SyntaxError('Write the amount like "25.5 USDC".');
  return [symbol, BigInt(whole + fraction.padEnd(DECIMALS, "0"))];
}
