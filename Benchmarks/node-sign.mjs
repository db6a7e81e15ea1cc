// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// A Node server for comparison: one process that signs Ethereum transfers of type 2 with a key in its memory, and
// checks nothing. HOST_PORT is the port on 127.0.0.1. The argument is node-sign.c, compiled.

import { randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { createRequire } from "node:module";

const native = createRequire(import.meta.url)(process.argv[2]);
const key = randomBytes(32);

// RLP in hexadecimal digits, for values and lists as short as those of a transfer.
const text = (digits) => (digits.length === 2 && digits < "80" ? "" : (0x80 + digits.length / 2).toString(16)) + digits;
function number(value) {
  const digits = BigInt(value).toString(16);
  return text(digits === "0" ? "" : digits.length % 2 ? `0${digits}` : digits);
}
function typed(fields) {
  const count = fields.length / 2;
  return `02${(count < 56 ? 0xc0 + count : 0xf800 + count).toString(16)}${fields}`;
}

function sign({ chainId, nonce, maxPriorityFeePerGas, maxFeePerGas, gas, to, value }) {
  const numbers = [chainId, nonce, maxPriorityFeePerGas, maxFeePerGas, gas].map(number).join("");
  const fields = `${numbers}${text(to.slice(2))}${number(value)}80c0`;
  const signature = native(Buffer.from(typed(fields), "hex"), Buffer.allocUnsafe(65), key).toString("hex");
  const signed = typed(fields + [128, 0, 64].map((at) => number(`0x${signature.slice(at, at + 64)}`)).join(""));
  const id = native(Buffer.from(signed, "hex"), Buffer.allocUnsafe(32)).toString("hex");
  return JSON.stringify({ signature, signed_transaction: `0x${signed}`, transaction_id: `0x${id}` });
}

createServer((request, response) => {
  const parts = [];
  request.on("data", (part) => parts.push(part));
  request.on("end", () => {
    const body = request.method === "POST" ? sign(JSON.parse(Buffer.concat(parts)).transaction) : "{}";
    response.writeHead(200, { "Content-Type": "application/json", "Content-Length": body.length });
    response.end(body);
  });
}).listen(Number(process.env.HOST_PORT), "127.0.0.1");
