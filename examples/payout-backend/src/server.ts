// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import {
  IdConflict, InvalidRequest, InvalidWebhook, JOURNAL_RESTORED, NotWatched, Signer, verifyWebhook,
} from "renclave-client";
import { covers, quantities } from "./balances.js";
import { newPayout, type Payout, type Terms } from "./decide.js";
import { DepositPoller } from "./deposits.js";
import { type Customer, Store } from "./store.js";
import { work } from "./worker.js";

type Reply = [status: number, body: object];

class NotFound extends Error {}
class LowBalance extends Error {}

// The prefix keeps these IDs apart from other payments of the same signer. An ID is also a file's name.
const PAYOUT_PATH = /^\/payouts\/(payout-[a-z0-9-]{1,64})$/;
const CUSTOMER_PATH = /^\/customers\/(customer-[a-z0-9-]{1,64})(\/address)?(?:\?chain=([\w-]+))?$/;
const MAX_BODY_LENGTH = 65_536;

const signer = new Signer();
const store = new Store(process.env.DATA_FOLDER ?? "data");
const deposits = new DepositPoller(store, signer);
const secret = readFileSync(process.env.WEBHOOK_SECRET_FILE ?? "webhook.secret", "utf8");

async function route(request: IncomingMessage): Promise<object> {
  const { method, url = "" } = request;
  if (method === "POST" && url === "/webhook") return receiveEvent(request);

  const [, customerId, isAddress, chain] = CUSTOMER_PATH.exec(url) ?? [];
  if (customerId && method === "PUT" && !isAddress) return account(await createCustomer(customerId));
  if (customerId && method === "GET") {
    const customer = findCustomer(customerId);
    return isAddress ? signer.watchedAddress(customer.number, { chain }) : account(customer);
  }

  const id = PAYOUT_PATH.exec(url)?.[1];
  if (id && method === "PUT") return createPayout(parseTerms(id, await readBody(request)));
  const payout = id && method === "GET" && store.payouts.get(id);
  if (payout) return payout;
  throw new NotFound("Not found. Begin with PUT /customers/customer-1 or PUT /payouts/payout-1.");
}

async function receiveEvent(request: IncomingMessage): Promise<object> {
  const event = await verifyWebhook(await readBody(request), request.headers, secret);
  // Store it before responding, because the signer repeats an event only until it gets a 2xx.
  if (event.type === JOURNAL_RESTORED) store.applyToAll({ kind: "journal_restored" });
  if (event.data.id) store.apply(event.data.id, { kind: "event", event });
  if (event.type === "deposit.received") deposits.wake();
  return {};
}

async function createCustomer(id: string): Promise<Customer> {
  // A restored store lacks its newest customers, who still have their addresses. The signer has heard their numbers.
  const heard = await signer.highestWatched();
  return store.customers.insert({ id, number: Math.max(store.highestNumber(), heard) + 1 });
}

function findCustomer(id: string): Customer {
  const customer = store.customers.get(id);
  if (!customer) throw new NotFound("Unknown customer. Create it with PUT /customers/ID.");
  return customer;
}

function account(customer: Customer): object {
  return { ...customer, balances: quantities(store.balancesOf(customer)), deposits: store.depositsOf(customer) };
}

async function createPayout(terms: Terms): Promise<Payout> {
  const { id, to, amount, customer } = terms;
  // This pays nothing. It throws for a mistyped recipient or amount, before the customer is debited.
  const forecast = store.payouts.get(id) ? undefined : await signer.check({ id, to, amount });
  // Nothing is awaited from here on, so two withdrawals can't spend one balance. In SQL, lock the customer's row.
  if (!store.payouts.get(id)) {
    if (forecast?.payment) throw new IdConflict("The signer already has this ID. Look up its payment.");
    if (customer !== undefined && !covers(store.balancesOf(findCustomer(customer)), amount)) {
      throw new LowBalance("The customer's balance doesn't cover this amount.");
    }
  }
  const payout = store.payouts.insert(newPayout(terms));
  if (payout.to === to && payout.amount === amount && payout.customer === customer) return payout;
  throw new IdConflict("This ID belongs to a payout with another recipient, amount or customer.");
}

function parseTerms(id: string, body: string): Terms {
  const { to, amount, customer, ...others } = JSON.parse(body) ?? {};
  const areStrings = [to, amount, ...(customer === undefined ? [] : [customer])].every((it) => typeof it === "string");
  if (areStrings && !Object.keys(others).length) return { id, to, amount, customer };
  throw new InvalidRequest('Send strings such as {"to": "Succeeds", "amount": "25 USDC"}, and optionally "customer".');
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
  if (error instanceof NotFound) return [404, body];
  if (error instanceof LowBalance) return [402, body];
  if (error instanceof IdConflict) return [409, body];
  if ([InvalidRequest, InvalidWebhook, NotWatched, SyntaxError].some((kind) => error instanceof kind)) {
    return [400, body];
  }
  console.error(error);
  return [503, { error: "The request failed. Repeat it with the same ID." }];
}

const server = createServer(async (request, response) => {
  const [status, body] = await route(request).then((body): Reply => [200, body], replyTo);
  response.writeHead(status, { "content-type": "application/json" }).end(`${JSON.stringify(body)}\n`);
});
server.listen(Number(process.env.PORT ?? 4000), "127.0.0.1", () => {
  console.log(`Listening on http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  void work(store, signer);
  void deposits.run(1000 * Number(process.env.POLL_SECONDS ?? 60));
});
