// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import fs from "node:fs";
import { dirname, join } from "node:path";
import { decide, type Fact, nextCall, type Payout } from "./decide.js";

/** One file for each payout, for one process. Its methods are synchronous, so two changes never interleave. */
export class Store {
  readonly #payouts = new Map<string, Payout>();

  constructor(private readonly folder: string) {
    fs.mkdirSync(folder, { recursive: true });
    flush(dirname(folder));
    for (const name of fs.readdirSync(folder).filter((name) => name.endsWith(".json"))) {
      const payout: Payout = JSON.parse(fs.readFileSync(join(folder, name), "utf8"));
      this.#payouts.set(payout.id, payout);
    }
  }

  get(id: string): Payout | undefined {
    return this.#payouts.get(id);
  }

  /** The IDs of the payouts that need a call to the signer. */
  due(): string[] {
    return [...this.#payouts.values()].filter(nextCall).map(({ id }) => id);
  }

  /** Return the stored payout, which is the earlier one if the ID exists. In SQL, make the ID the primary key. */
  insert(payout: Payout): Payout {
    return this.get(payout.id) ?? this.#save(payout);
  }

  /** In SQL, this is one transaction: lock the row, then write the status, the event's ID and any refund. */
  apply(id: string, fact: Fact): void {
    const payout = this.get(id);
    if (!payout) return; // The signer also reports payments that others made.
    const next = decide(payout, fact);
    if (next !== payout) this.#save(next);
  }

  applyToAll(fact: Fact): void {
    for (const id of this.#payouts.keys()) this.apply(id, fact);
  }

  /** A crash leaves either the old file or the new one. */
  #save(payout: Payout): Payout {
    const path = join(this.folder, `${payout.id}.json`);
    fs.writeFileSync(`${path}.new`, JSON.stringify(payout));
    flush(`${path}.new`);
    fs.renameSync(`${path}.new`, path);
    flush(this.folder);
    this.#payouts.set(payout.id, payout);
    return payout;
  }
}

function flush(path: string): void {
  const descriptor = fs.openSync(path, "r");
  try {
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}
