// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Signs an Ethereum transfer: node sign.mjs WALLET. Needs Node 18 and no packages.

import { readFileSync } from "node:fs";

const { wallet } = JSON.parse(readFileSync(process.argv[2], "utf8"));
// Amounts are strings, because JavaScript's numbers lose digits above 2^53.
const transaction = {
  chainId: 11155111, nonce: 0, to: "0x000000000000000000000000000000000000dEaD", value: "10000000000000000",
  gas: 21000, maxFeePerGas: "30000000000", maxPriorityFeePerGas: "1000000000",
};
const body = JSON.stringify({ wallet, chain: "ethereum", transaction });
const headers = { "Content-Type": "application/json" };

const url = process.env.RENCLAVE_URL ?? "http://127.0.0.1:3000";
const answer = await fetch(`${url}/sign`, { method: "POST", headers, body });
if (!answer.ok) throw new Error(await answer.text());
console.log((await answer.json()).signed_transaction); // for eth_sendRawTransaction
