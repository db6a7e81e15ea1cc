// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { IdConflict, InvalidRequest, InvalidWebhook, JOURNAL_RESTORED, Signer, verifyWebhook } from "renclave-client";
import { newPayout, type Payout, type Terms } from "./decide.js";
import { Store } from "./store.js";
import { work } from "./worker.js";

type Reply = [status: number, body: object];

// The prefix keeps these IDs apart from other payments of the same signer. An ID is also a file's name.
const PAYOUT_PATH = /^\/payouts\/(payout-[a-z0-9-]{1,64})$/;
const MAX_BODY_LENGTH = 65_536;

const signer = new Signer();
const store = new Store(process.env.DATA_FOLDER ?? "data");
const secret = readFileSync(process.env.WEBHOOK_SECRET_FILE ?? "webhook.secret", "utf8");

async function route(request: IncomingMessage): Promise<Reply> {
  if (request.method === "POST" && request.url === "/webhook") {
    const event = await verifyWebhook(await readBody(request), request.headers, secret);
    // Store it before responding, because the signer repeats an event only until it gets a 2xx.
    if (event.type === JOURNAL_RESTORED) store.applyToAll({ kind: "journal_restored" });
    if (event.data.id) store.apply(event.data.id, { kind: "event", event });
    return [200, {}];
  }
  const id = PAYOUT_PATH.exec(request.url ?? "")?.[1];
  if (id && request.method === "PUT") return [200, await create(parseTerms(id, await readBody(request)))];
  const payout = id && request.method === "GET" && store.get(id);
  return payout ? [200, payout] : [404, { error: "Not found. Create a payout with PUT /payouts/payout-1." }];
}

async function create(terms: Terms): Promise<Payout> {
  if (!store.get(terms.id)) {
    // This pays nothing. It throws for a mistyped recipient or amount, before the customer is debited.
    const { payment } = await signer.check(terms);
    if (payment && !store.get(terms.id)) throw new IdConflict("The signer already has this ID. Look up its payment.");
  }
  const payout = store.insert(newPayout(terms));
  if (payout.to === terms.to && payout.amount === terms.amount) return payout;
  throw new IdConflict("This ID belongs to a payout with another recipient or amount.");
}

function parseTerms(id: string, body: string): Terms {
  const { to, amount, ...others } = JSON.parse(body) ?? {};
  if (typeof to === "string" && typeof amount === "string" && !Object.keys(others).length) return { id, to, amount };
  throw new InvalidRequest('Send exactly two strings, such as {"to": "Succeeds", "amount": "25 USDC"}.');
}

async function readBody(request: IncomingMessage): Promise<string> {
  let body = "";
  for await (const chunk of request.setEncoding("utf8")) {
    body += chunk;
    if (body.length > MAX_BODY_LENGTH) throw new InvalidRequest(`The body exceeds ${MAX_BODY_LENGTH} characters.`);
  }
  return body;
}

function replyTo(error: Error): Reply {
  const body = { error: error.message };
  if (error instanceof IdConflict) return [409, body];
  if ([InvalidRequest, InvalidWebhook, SyntaxError].some((kind) => error instanceof kind)) return [400, body];
  console.error(error);
  return [503, { error: "The request failed. Repeat it with the same ID." }];
}

const server = createServer(async (request, response) => {
  const [status, body] = await route(request).catch(replyTo);
  response.writeHead(status, { "content-type": "application/json" }).end(`${JSON.stringify(body)}\n`);
});
server.listen(Number(process.env.PORT ?? 4000), "127.0.0.1", () => {
  console.log(`Listening on http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  void work(store, signer);
});
