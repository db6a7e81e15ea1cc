// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { setTimeout } from "node:timers/promises";
import type { Signer } from "renclave-client";
import { nextCall } from "./decide.js";
import type { Store } from "./store.js";

const PAUSE_MS = 1000;

/** The worker reads only the store, so a first attempt, a retry and a restart all run the same code. */
export async function work(store: Store, signer: Signer): Promise<never> {
  for (;;) {
    for (const id of store.due()) {
      await call(id, store, signer).catch((error) => store.apply(id, { kind: "error", message: String(error) }));
    }
    await setTimeout(PAUSE_MS);
  }
}

async function call(id: string, store: Store, signer: Signer): Promise<void> {
  const payout = store.payouts.get(id);
  if (!payout) return;
  switch (nextCall(payout)) {
    case "pay": {
      const payment = await signer.pay({ id, to: payout.to, amount: payout.amount });
      store.apply(id, { kind: "accepted", payment });
      break;
    }
    case "cancel":
      await signer.cancel(id); // The outcome arrives as an event.
  }
}
