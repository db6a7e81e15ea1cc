// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { setTimeout } from "node:timers/promises";
import { DepositUnverified, type Signer } from "renclave-client";
import type { Store } from "./store.js";

/** Books deposits. The signer offers each one until it's credited, so there is no cursor to store or lose. */
export class DepositPoller {
  #alarm = new AbortController();
  #hasReread = false;

  constructor(private readonly store: Store, private readonly signer: Signer) {}

  /** Poll now, or again if a poll is under way. Without this, a deposit is only booked later. */
  wake(): void {
    this.#alarm.abort();
  }

  async run(pauseMs: number): Promise<never> {
    for (;;) {
      this.#alarm = new AbortController();
      await this.#bookReceived().catch(report);
      if (!this.#hasReread) await this.#reread().catch(report);
      await setTimeout(pauseMs, undefined, { signal: this.#alarm.signal }).catch(() => {});
    }
  }

  async #bookReceived(): Promise<void> {
    for await (const deposit of this.signer.deposits({ state: "received", highest: this.store.highestNumber() })) {
      this.store.book(deposit);
      // Only now may the money move. After a crash or an error here, the next poll gets the deposit again.
      await this.signer.credit(deposit.id).catch(report);
    }
  }

  /** The store may be a backup, which lacks deposits that were credited since. So this runs after every start. */
  async #reread(): Promise<void> {
    const missing: string[] = [];
    // In this order, a deposit that is swept meanwhile is still in the second list.
    for (const state of ["credited", "swept"] as const) {
      try {
        for await (const deposit of this.signer.deposits({ state })) this.store.book(deposit);
      } catch (error) {
        if (!(error instanceof DepositUnverified) || error.ids.length === 0) throw error;
        // Nodes prune old transactions. That matters only for a deposit that isn't booked.
        for (const id of error.ids) if (!this.store.deposits.get(id)) missing.push(id);
      }
    }
    if (missing.length > 0) throw new Error(`The signer can't verify these unbooked deposits: ${missing.join(", ")}.`);
    this.#hasReread = true;
  }
}

function report(error: unknown): void {
  console.error(`Deposits will be retried at the next poll. ${error}`);
}
