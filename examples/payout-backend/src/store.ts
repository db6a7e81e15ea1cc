// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import type { Deposit } from "renclave-client";
import { type Balances, balancesOf } from "./balances.js";
import { decide, type Fact, nextCall, type Payout } from "./decide.js";
import { Table } from "./table.js";

export interface Customer {
  id: string;
  /** It selects the customer's deposit addresses, so it's never given out again. */
  number: number;
}

export type Booking = Pick<Deposit, "id" | "number" | "data" | "amount" | "chain" | "transaction_id">;

/** The database. Its methods are synchronous, so two changes never interleave. */
export class Store {
  readonly customers: Table<Customer>;
  readonly deposits: Table<Booking>;
  readonly payouts: Table<Payout>;

  constructor(folder: string) {
    this.customers = new Table(folder, "customer-");
    this.deposits = new Table(folder, "dep_");
    this.payouts = new Table(folder, "payout-");
  }

  /** After a restore, a deposit can have a number whose customer is missing. */
  highestNumber(): number {
    const rows = [...this.customers.all(), ...this.deposits.all()];
    return rows.reduce((highest, { number = 0 }) => Math.max(highest, number), 0);
  }

  /** Only a deposit's first booking counts. */
  book({ id, number, data, amount, chain, transaction_id }: Deposit): void {
    this.deposits.insert({ id, number, data, amount, chain, transaction_id });
  }

  depositsOf({ number }: Customer): Booking[] {
    return this.deposits.all().filter((deposit) => deposit.number === number);
  }

  balancesOf(customer: Customer): Balances {
    const withdrawals = this.payouts.all().filter((payout) => payout.customer === customer.id);
    return balancesOf(this.depositsOf(customer), withdrawals);
  }

  /** The IDs of the payouts that need a call to the signer. */
  due(): string[] {
    return this.payouts.all().filter(nextCall).map(({ id }) => id);
  }

  /** In SQL, this is one transaction: lock the row, then write the status, the event's ID and any refund. */
  apply(id: string, fact: Fact): void {
    const payout = this.payouts.get(id);
    if (!payout) return; // The signer also reports payments that others made.
    const next = decide(payout, fact);
    if (next !== payout) this.payouts.save(next);
  }

  applyToAll(fact: Fact): void {
    for (const { id } of this.payouts.all()) this.apply(id, fact);
  }
}
