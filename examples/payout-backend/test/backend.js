// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";

const folder = process.env.TEST_FOLDER;
export const DATA_FOLDER = `${folder}/data`;
export const SECRET_FILE = `${folder}/webhook.secret`;

/** The real backend, in a process that a test can kill. */
export class Backend {
  async start(signerUrl = process.env.RENCLAVE_SIGNER, changes = {}) {
    const settings = { PORT: "0", DATA_FOLDER, WEBHOOK_SECRET_FILE: SECRET_FILE, ...changes };
    const env = { ...process.env, ...settings, RENCLAVE_SIGNER: signerUrl };
    this.child = spawn(process.execPath, [`${folder}/server.js`], { env, stdio: ["ignore", "pipe", "inherit"] });
    this.exited = once(this.child, "exit");
    for await (const line of createInterface(this.child.stdout)) {
      this.url = new URL(line.split(" ").at(-1));
      return writeFileSync(`${folder}/port`, this.url.port);
    }
    throw new Error("The backend didn't start.");
  }

  async kill() {
    rmSync(`${folder}/port`, { force: true });
    this.child.kill("SIGKILL");
    await this.exited;
  }

  fetch(path, options) {
    return fetch(new URL(path, this.url), options);
  }

  /** Create a payout, and return the HTTP status. */
  async put(id, to, amount = "25 USDC", customer = undefined) {
    const body = JSON.stringify({ to, amount, customer });
    return (await this.fetch(`/payouts/${id}`, { method: "PUT", body })).status;
  }

  async get(id) {
    return (await this.fetch(`/payouts/${id}`)).json();
  }

  /** Return the account, with its `number`, `balances` and `deposits`. PUT creates it. */
  async customer(id, method = "GET") {
    return (await this.fetch(`/customers/${id}`, { method })).json();
  }

  /** Return the payout once an event has given it one of these statuses, or it has ended with one. */
  async reaches(id, ...statuses) {
    const deadline = Date.now() + 90_000;
    for (;;) {
      const payout = await this.get(id);
      const hasEnded = ["paid", "refunded"].includes(payout.status);
      if (statuses.includes(hasEnded ? payout.status : payout.history?.at(-1)?.status)) return payout;
      if (hasEnded || !payout.status || Date.now() > deadline) {
        throw new Error(`Expected ${statuses.join(" or ")}: ${JSON.stringify(payout)}`);
      }
      await setTimeout(50);
    }
  }
}
