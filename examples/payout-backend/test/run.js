// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Compiles the backend, and runs its tests in a sandbox. Each run has its own folder and ports.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { resolve } from "node:path";
import { pipeline } from "node:stream";

mkdirSync("dist", { recursive: true });
const folder = mkdtempSync(resolve("dist/test-"));
process.on("exit", () => rmSync(folder, { recursive: true }));

async function run(program, ...words) {
  const child = spawn(program, words, { stdio: "inherit", env: { ...process.env, TEST_FOLDER: folder } });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill(signal));
  const [code] = await once(child, "exit").catch((error) => {
    console.error(`Couldn't start ${program} (${error.code}). Install it, and add it to your PATH.`);
    return [1];
  });
  if (code !== 0) process.exit(code ?? 1);
}

// The sandbox needs the webhook's URL first, and the backend gets a new port whenever a test restarts it.
const relay = createServer((socket) => {
  try {
    pipeline(socket, connect(Number(readFileSync(`${folder}/port`, "utf8")), "127.0.0.1"), socket, () => {});
  } catch {
    socket.destroy(); // No backend is running, so the signer will retry.
  }
});
await once(relay.listen(0, "127.0.0.1"), "listening");

await run("tsc", "--outDir", folder);
// The two files take turns, because the webhook goes to one backend, and sweeps change the balance that pays.
const tests = "node --test test/decide.test.js test/payouts.test.js && node --test test/deposits.test.js";
await run("renclave", "sandbox",
  "--webhook", `http://127.0.0.1:${relay.address().port}/webhook`, "--webhook-secret-file", `${folder}/webhook.secret`,
  "--", "sh", "-c", tests);
process.exit(0);
