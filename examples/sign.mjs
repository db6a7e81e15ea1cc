// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Signs an Ethereum transfer: node sign.mjs WALLET. Needs Node 18 and no packages.

import { createHash, sign } from "node:crypto";
import { readFileSync } from "node:fs";
import { basename } from "node:path";

// The header by which the enclave knows a caller.
function authorization(keyFile, quorumKey, target, body) {
  const now = Date.now(), length = Buffer.alloc(2), time = Buffer.alloc(8);
  length.writeUInt16LE(target.length);
  time.writeBigUInt64LE(BigInt(now));
  const message = Buffer.concat([
    Buffer.from("renclave/call/v1\0"), Buffer.from(quorumKey, "hex"), length, Buffer.from(target), time,
    createHash("sha256").update(body).digest(),
  ]);
  const signature = sign("sha256", message, { key: readFileSync(keyFile), dsaEncoding: "ieee-p1363" });
  return `Renclave caller=${basename(keyFile, ".pem")},time=${now},signature=${signature.toString("base64url")}`;
}

const { wallet } = JSON.parse(readFileSync(process.argv[2], "utf8"));
// Amounts are strings, because JavaScript's numbers lose digits above 2^53.
const transaction = {
  chainId: 11155111, nonce: 0, to: "0x000000000000000000000000000000000000dEaD", value: "10000000000000000",
  gas: 21000, maxFeePerGas: "30000000000", maxPriorityFeePerGas: "1000000000",
};
const body = JSON.stringify({ wallet, chain: "ethereum", transaction });
const headers = { "Content-Type": "application/json" };
const { RENCLAVE_CALLER: caller, RENCLAVE_QUORUM_KEY: quorumKey } = process.env;
if (caller) headers.Authorization = authorization(caller, quorumKey, "POST /sign", body);

const url = process.env.RENCLAVE_URL ?? "http://127.0.0.1:3000";
const answer = await fetch(`${url}/sign`, { method: "POST", headers, body });
if (!answer.ok) throw new Error(await answer.text());
console.log((await answer.json()).signed_transaction); // for eth_sendRawTransaction
