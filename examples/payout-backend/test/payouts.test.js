// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHmac, randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { after, before, describe, it } from "node:test";
import { promisify } from "node:util";
import { Signer } from "renclave-client";
import { Backend, SECRET_FILE } from "./backend.js";

const backend = new Backend();
const signer = new Signer();
const sandbox = (...words) => promisify(execFile)("renclave", ["sandbox", ...words]);
const balance = async () => Number((await signer.balances()).find(({ asset }) => asset === "USDC").balance);

async function reaches(status, id, to) {
  assert.equal(await backend.put(id, to), 200);
  return backend.reaches(id, status);
}

/** An unsigned payment's cancellation is final only once another payment has used its nonce. */
async function isRefundedAfterTheNextPayment(id) {
  await backend.reaches(id, "closing", "refunded");
  await signer.pay({ id: `after-${id}`, to: "Succeeds", amount: "1 USDC" });
  assert.deepEqual((await backend.reaches(id, "refunded")).ledger, ["debit", "refund"]);
  await signer.wait(`after-${id}`);
}

/** Post an event as the signer does, and return the HTTP status. */
async function deliver(event, key) {
  const [body, timestamp] = [JSON.stringify(event), Math.floor(Date.now() / 1000)];
  const signature = createHmac("sha256", key).update(`${event.id}.${timestamp}.${body}`).digest("base64");
  const headers = { "webhook-id": event.id, "webhook-timestamp": timestamp, "webhook-signature": `v1,${signature}` };
  return (await backend.fetch("/webhook", { method: "POST", headers, body })).status;
}

/** Lose the backend's first `pay`. Deliver its second, but kill the backend before it can learn the result. */
async function crashWhilePaying(id) {
  let attempts = 0;
  const proxy = createServer(async (request, response) => {
    const isPayment = request.url === "/payments";
    if (isPayment && ++attempts === 1) return response.destroy();
    const options = { method: "POST", headers: { "content-type": "application/json" }, body: await text(request) };
    if (isPayment) await backend.kill();
    const answer = await fetch(process.env.RENCLAVE_SIGNER + request.url.slice(1), options);
    response.writeHead(answer.status).end(await answer.text());
    if (isPayment) proxy.close();
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  await backend.kill();
  await backend.start(`http://127.0.0.1:${proxy.address().port}/`);
  assert.equal(await backend.put(id, "Succeeds"), 200);
  await once(proxy, "close", { signal: AbortSignal.timeout(90_000) });
}

describe("a payout", () => {
  before(() => backend.start());
  after(() => backend.kill());

  it("is paid once, however often it's requested", async () => {
    const start = await balance();
    await Promise.all([1, 2, 3].map(() => reaches("paid", "payout-once", "Succeeds")));
    assert.deepEqual((await reaches("paid", "payout-once", "Succeeds")).ledger, ["debit"]);
    assert.equal(await backend.put("payout-once", "Succeeds", "26 USDC"), 409);
    assert.equal(await balance(), start - 25);
  });

  it("is paid once after a lost request and a crash", async () => {
    const start = await balance();
    await crashWhilePaying("payout-crash");
    await backend.start();
    await backend.reaches("payout-crash", "paid");
    assert.equal(await balance(), start - 25);
  });

  it("is refunded once if it fails, even if its events are repeated after a restart", async () => {
    const payout = await reaches("refunded", "payout-fails", "Fails");
    await backend.kill();
    await backend.start();
    const key = Buffer.from(readFileSync(SECRET_FILE, "utf8").replace("whsec_", ""), "base64");
    for (const event of (await signer.events()).events) assert.equal(await deliver(event, key), 200);
    assert.deepEqual(await backend.get(payout.id), { ...payout, ledger: ["debit", "refund"] });
  });

  it("needs attention while it's stuck, and is then paid", async () => {
    const { history } = await reaches("paid", "payout-stuck", "Stuck");
    assert.match(history.map(({ status }) => status).join(), /needs_attention/);
  });

  it("doesn't count as paid in a block that a reorg removes", async () => {
    const { history } = await reaches("paid", "payout-reorg", "Reorg");
    assert.match(history.map(({ status }) => status).join(), /confirming,sending/);
  });

  it("waits for its approval, and ignores a forged event", async () => {
    const { id } = await reaches("waiting", "payout-approved", "NeedsApproval");
    assert.equal(await deliver({ id: "forged", data: { id, state: "failed", final: true } }, randomBytes(32)), 400);
    await sandbox("approve", id);
    await backend.reaches(id, "paid");
  });

  it("is refunded if an approver rejects it", async () => {
    const { id } = await reaches("waiting", "payout-rejected", "NeedsApproval");
    await sandbox("reject", id);
    await isRefundedAfterTheNextPayment(id);
  });

  it("is refunded if an operator cancels it", async () => {
    const { id } = await reaches("waiting", "payout-cancelled", "NeedsApproval");
    await signer.cancel(id);
    await isRefundedAfterTheNextPayment(id);
  });

  it("is refunded if it's above the ceiling, and its ID can't be paid afterwards", async () => {
    const terms = { id: "payout-large", to: "Succeeds", amount: "500000 USDC" };
    assert.equal(await backend.put(terms.id, terms.to, terms.amount), 200);
    await isRefundedAfterTheNextPayment(terms.id);
    await assert.rejects(signer.pay(terms), { name: "PaymentClosed" });
  });

  it("isn't stored if its recipient or amount is invalid", async () => {
    assert.equal(await backend.put("payout-typo", "Nobody"), 400);
    assert.equal(await backend.put("payout-typo", "Succeeds", 25), 400);
    assert.equal((await backend.fetch("/payouts/payout-typo")).status, 404);
  });
});
