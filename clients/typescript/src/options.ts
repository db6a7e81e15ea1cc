// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/** Unknown options are refused, because a misspelled `wallet` or an imagined `dryRun` would otherwise pay. */
export function requireKnown<Options>(options: Options, call: string, names: readonly (keyof Options)[]): void {
  const accepted = names.length > 0 ? `an object with ${names.join(", ")}` : "no further options";
  if (!isObject(options)) throw new TypeError(`${call} accepts ${accepted}.`);
  const unknown = Object.keys(options).filter((name) => !names.includes(name as keyof Options));
  if (unknown.length > 0) throw new TypeError(`Unknown options: ${unknown.join(", ")}. ${call} accepts ${accepted}.`);
}

/** Refuses `pay(terms, { dryRun: true })`. The index and the array that `map` passes to a callback are harmless. */
export function requireNoMore(extra: readonly unknown[], call: string): void {
  for (const options of extra.filter(isObject)) requireKnown(options, call, []);
}

export function requireId(id: unknown): void {
  if (typeof id !== "string" || id === "") {
    throw new TypeError('The ID must be a string that stays the same on every retry, such as "invoice-4711".');
  }
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
