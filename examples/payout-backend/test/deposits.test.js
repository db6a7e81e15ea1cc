// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, rmSync } from "node:fs";
import { after, before, describe, it } from "node:test";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { Signer } from "renclave-client";
import { Backend, DATA_FOLDER } from "./backend.js";

const backend = new Backend();
const signer = new Signer();
const create = (id) => backend.customer(id, "PUT");
// With this, only an event can wake the backend.
const start = () => backend.start(undefined, { POLL_SECONDS: "86400" });

function pay({ number }, quantity, outcome = "arrives") {
  return promisify(execFile)("renclave", ["sandbox", "deposit", `${number}`, quantity, "USDC", "--outcome", outcome]);
}

async function until(what, find) {
  for (const deadline = Date.now() + 90_000; Date.now() < deadline; await setTimeout(50)) {
    const found = await find();
    if (found) return found;
  }
  throw new Error(`Expected that ${what}.`);
}

/** Return the account once it has this many deposits. */
function booked({ id }, count) {
  return until(`${id} has ${count} deposits`, async () => {
    const account = await backend.customer(id);
    return account.deposits.length >= count && account;
  });
}

const reaches = (state, { id }) => until(`${id} is ${state}`, async () => (await signer.deposit(id)).state === state);

describe("a deposit", () => {
  before(start);
  after(() => backend.kill());

  it("is booked exactly, also if the node omits it, and never if it's tiny, fake or reorged", async () => {
    const customer = await create("customer-exact");
    assert.deepEqual(await create(customer.id), customer);
    for (const terms of [["0.5"], ["7", "fake-token"], ["8", "reorg"], ["1.1"], ["2.2", "omitted"]]) {
      await pay(customer, ...terms);
    }
    assert.deepEqual((await booked(customer, 2)).balances, { USDC: "3.3" });
  });

  it("can be withdrawn once, and comes back if the withdrawal fails", async () => {
    const customer = await create("customer-withdraws");
    const withdraw = (id, to) => backend.put(id, to, "60 USDC", customer.id);
    assert.equal(await withdraw("payout-early", "Succeeds"), 402);
    await pay(customer, "100");
    await booked(customer, 1);
    assert.equal(await withdraw("payout-returned", "Fails"), 200);
    await backend.reaches("payout-returned", "refunded");
    const statuses = await Promise.all(["payout-a", "payout-b"].map((id) => withdraw(id, "Succeeds")));
    await backend.reaches(statuses[0] === 200 ? "payout-a" : "payout-b", "paid");
    assert.deepEqual([statuses.sort(), (await backend.customer(customer.id)).balances], [[200, 402], { USDC: "40" }]);
  });

  it("is booked again after a restore, and no number is given out twice", async () => {
    const customer = await create("customer-restored");
    cpSync(DATA_FOLDER, `${DATA_FOLDER}.backup`, { recursive: true, filter: (path) => !path.endsWith(".new") });
    const lost = await create("customer-lost");
    assert.equal((await backend.fetch(`/customers/${lost.id}/address`)).status, 200);
    await pay(customer, "100");
    await reaches("swept", (await booked(customer, 1)).deposits[0]);
    await pay(customer, "2");
    await reaches("credited", (await booked(customer, 2)).deposits[1]);

    await backend.kill();
    rmSync(DATA_FOLDER, { recursive: true });
    cpSync(`${DATA_FOLDER}.backup`, DATA_FOLDER, { recursive: true });
    await start();
    assert.deepEqual((await booked(customer, 2)).balances, { USDC: "102" });
    assert.equal((await create("customer-next")).number, lost.number + 1);
  });

  it("is booked by polling if no event arrives", async () => {
    await backend.kill();
    await backend.start(undefined, { POLL_SECONDS: "0.2" });
    rmSync(`${process.env.TEST_FOLDER}/port`); // The webhook's relay no longer finds the backend.
    const customer = await create("customer-polled");
    await pay(customer, "5");
    assert.deepEqual((await booked(customer, 1)).balances, { USDC: "5" });
  });
});
