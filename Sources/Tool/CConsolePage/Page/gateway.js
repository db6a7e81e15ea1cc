// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Calls of the gateway, and their token.

// Empty if `renclave console` serves the page, and passes the calls on.
const GATEWAY = document.querySelector("meta[name=renclave-gateway]").content;
const TOKEN = `renclave token ${GATEWAY}`;
// The body of the passkey's sign-in that made the token.
const SIGN_IN = `renclave sign-in ${GATEWAY}`;
const SIGN_IN_MS = 12 * 3_600_000;
const PATIENCE_MS = 30_000;
const MOST_ANSWER_BYTES = 64 << 20;
const NO_CONSOLE = "renclave console isn’t responding. Start it again, and open the URL that it prints.";

// Its message is a sentence for the person.
class Failure extends Error {
  constructor(message, status = 0, reason = "") {
    super(message);
    this.status = status;
    this.reason = reason;
  }
}

const sentence = (error) => (error instanceof Failure ? error.message : "The console couldn’t read the response.");

// A browser can forbid storage. Then values last as long as the page.
const memory = new Map();

function recall(key) {
  try {
    return sessionStorage.getItem(key) ?? localStorage.getItem(key) ?? memory.get(key);
  } catch {
    return memory.get(key);
  }
}

// An empty value is forgotten.
function remember(key, value, isLasting = false) {
  memory.set(key, value);
  try {
    sessionStorage.removeItem(key);
    localStorage.removeItem(key);
    if (value) (isLasting ? localStorage : sessionStorage).setItem(key, value);
  } catch {
    // `memory` has it.
  }
}

// What the page has downloaded lately. The timer counts it down.
let recentBytes = 0;

async function readJSON(response) {
  let count = 0;
  const transform = (part, output) => {
    count += part.length;
    recentBytes += part.length;
    if (count > MOST_ANSWER_BYTES) throw new RangeError();
    output.enqueue(part);
  };
  return new Response(response.body.pipeThrough(new TransformStream({ transform }))).json();
}

async function send(path, body) {
  const headers = body ? { "Content-Type": "application/json" } : {};
  if (recall(TOKEN)) headers.Authorization = `Bearer ${recall(TOKEN)}`;
  try {
    return await fetch(GATEWAY + path, {
      method: body ? "POST" : "GET", headers, body: body && JSON.stringify(body), cache: "no-store",
      credentials: "omit", redirect: "error", signal: AbortSignal.timeout(PATIENCE_MS),
    });
  } catch (error) {
    if (!GATEWAY && error.name !== "TimeoutError") throw new Failure(NO_CONSOLE, 0, STOPPED);
    // A browser does not tell a gateway that is down from one that refuses this origin.
    throw new Failure(GATEWAY
      ? `${GATEWAY} isn’t responding to this page. It may be down, or it may not allow ${location.origin} `
        + "because its rules have no passkey from that address and its CONSOLE_URL is different. "
        + "If it restarted, it may be locked: members must run “renclave unlock” (within one hour, on a server)."
      : NO_CONSOLE);
  }
}

// A gateway forgets sign-ins when it restarts and when the rules change, so the page repeats its own.
async function sendSignedIn(path, body) {
  const response = await send(path, body);
  if (response.status !== 401 || !recall(SIGN_IN)) return response;
  const repeated = await send("/passkeys/sign-in", JSON.parse(recall(SIGN_IN)));
  return repeated.ok ? send(path, body) : response;
}

async function call(path, body) {
  const response = await sendSignedIn(path, body);
  const answer = await readJSON(response).catch(() => null);
  if (response.status === 200 && answer === asObject(answer)) return answer;
  const [error, hint] = [asText(answer?.error).slice(0, 400), asText(answer?.hint).slice(0, 200)];
  const words = error ? `The gateway reports: “${error}${hint && ` Hint: ${hint}`}”` : "";
  throw new Failure(words || `The console couldn’t read the response (status ${response.status}).`, response.status,
    asText(answer?.reason));
}

// The rules in force, as the gateway reports them: the document's fields and its SHA-256. null without rules.
async function rulesDocument() {
  const { document: text } = await call("/rules");
  if (typeof text !== "string") return null;
  return { fields: asObject(JSON.parse(text)), hash: hex(await sha256(text)) };
}

const needsToken = (error) => Boolean(GATEWAY) && (error.status === 401 || error.status === 403);

// Makes a token, and lets a passkey in the rules vouch for it.
async function signIn() {
  const [token, until] = [hex(randomBytes(32)), Date.now() + SIGN_IN_MS];
  const hash = hex(await sha256(token));
  const { id, ...signed } = await askPasskey(`renclave/sign-in/v1\0${hash}\0${until}`, []);
  const body = { passkey_id: id, token_hash: hash, valid_until_ms: until, ...signed };
  await call("/passkeys/sign-in", body);
  rememberPasskey(id);
  remember(TOKEN, token, true);
  remember(SIGN_IN, JSON.stringify(body), true);
}

function signInButton(done) {
  const problem = el("div", { role: "alert" });
  const start = () => signIn().then(done, (error) => fill(problem, el("p.notice.bad", sentence(error))));
  return !passkeyObstacle() && [button(".primary.sign-in", "Sign in with a passkey", start), problem];
}

function tokenForm(done) {
  const [input, token] = field("token", "Or use a token", "Ask your operator for an approver’s or a member’s token.",
    { type: "password", required: "", pattern: "\\s*[!-~]+\\s*" });
  const lasting = el("input", { type: "checkbox" });
  const keep = () => {
    remember(TOKEN, input.value.trim(), lasting.checked);
    remember(SIGN_IN, "");
    done();
  };
  return el("div.card.narrow", el("h2", "Sign in"), signInButton(done),
    recall(TOKEN) && !recall(SIGN_IN)
      && el("p.notice.bad", { role: "alert" }, "The gateway rejected this token. Enter a different one."),
    form(keep, token, el("label.check", lasting, "Remember on this device"), el("button", "Continue")));
}
