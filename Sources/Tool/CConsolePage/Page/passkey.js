// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// WebAuthn, as the enclave verifies it: ES256, with the person verified, for this host name.

const ES256 = -7;
const RS256 = -257;
const NOT_SIGNED = "Nothing was signed. Use a passkey that’s registered for this console, and complete your "
  + "device’s identity check.";
// Chromium refuses a longer list.
const MOST_OFFERED_PASSKEYS = 64;
// The ids of the passkeys that have signed in this browser. They only choose what the page offers.
const USED_PASSKEYS = "renclave passkeys";
// The English list of BIP39, which the tool puts in.
const VOCABULARY = "{{words}}".split(" ");

const fromBase64URL = (text) =>
  Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (character) => character.charCodeAt(0));
const isCredentialID = (text) => /^[\w-]{2,1364}$/.test(text) && text.length % 4 !== 1;
const randomBytes = (count) => crypto.getRandomValues(new Uint8Array(count));

// Why no passkey works at this address; null if one does.
function passkeyObstacle() {
  const isNamed = location.protocol === "https:" ? !/^[\d.]+$|:/.test(location.hostname)
    : location.protocol === "http:" && location.hostname === "localhost";
  if (!isNamed) return "Passkeys only work on pages at https://NAME or http://localhost.";
  return window.PublicKeyCredential ? null : "This browser doesn’t support passkeys.";
}

async function askAuthenticator(ask, failure) {
  if (passkeyObstacle()) throw new Failure(passkeyObstacle());
  const credential = await ask().catch(() => null);
  if (!credential) throw new Failure(failure);
  return credential;
}

// Returns `passkey` for the rules.
async function createPasskey(name) {
  const publicKey = {
    rp: { id: location.hostname, name: "renclave" },
    // With an id that it knows, an authenticator would replace a passkey that may be in the rules.
    user: { id: randomBytes(16), name, displayName: name },
    challenge: randomBytes(32),
    // RS256 never counts. But without it, a device that has nothing else fails as if the person had cancelled.
    pubKeyCredParams: [ES256, RS256].map((alg) => ({ type: "public-key", alg })),
    authenticatorSelection: { userVerification: "required", residentKey: "preferred" },
  };
  const failure = "No passkey was created. Your device must verify your identity, such as with a PIN or fingerprint.";
  const { id, response } = await askAuthenticator(() => navigator.credentials.create({ publicKey }), failure);
  const { isVerified, algorithm, point } = readAttestation(response.attestationObject);
  if (algorithm !== ES256) {
    throw new Failure(`This device created ${algorithm === RS256 ? "an RS256" : "an unsupported"} passkey, but only `
      + "ES256 is accepted. You can delete it. Use a phone or a security key, or update the device’s software.");
  }
  if (!isVerified) throw new Failure(failure);
  // It throws unless the point is on the curve.
  await crypto.subtle.importKey("raw", point, { name: "ECDSA", namedCurve: "P-256" }, false, ["verify"]);
  return { origin: location.origin, id, public_key: hex(point) };
}

// The eight words that the tool shows for an entry (NamedPasskey.swift).
async function passkeyWords({ name, passkey }) {
  const parts = ["renclave/passkey-words/v1", name, passkey.origin, passkey.id, passkey.public_key];
  const digest = new Uint8Array(await sha256(parts.join("\0")));
  const bits = Array.from(digest, (byte) => byte.toString(2).padStart(8, "0")).join("");
  return bits.match(/.{11}/g).slice(0, 8).map((number) => VOCABULARY[parseInt(number, 2)]);
}

// Signs with one of these passkeys; with none, the device offers those that it has for this page.
async function askPasskey(message, ids) {
  const publicKey = {
    rpId: location.hostname,
    challenge: await sha256(message),
    allowCredentials: ids.map((id) => ({ type: "public-key", id: fromBase64URL(id) })),
    userVerification: "required",
  };
  const { id, response } = await askAuthenticator(() => navigator.credentials.get({ publicKey }), NOT_SIGNED);
  return {
    id, signature: hex(response.signature), authenticator_data: hex(response.authenticatorData),
    client_data: hex(response.clientDataJSON),
  };
}

const usedPasskeys = () => (recall(USED_PASSKEYS) ?? "").split(" ").filter(Boolean);
const rememberPasskey = (id) =>
  remember(USED_PASSKEYS, [...new Set([id, ...usedPasskeys()])].slice(0, MOST_OFFERED_PASSKEYS).join(" "), true);

// The lists to offer, one for each attempt. If the passkeys are too many for one, the first has those that this browser
// has created or used. An empty list lets the device choose. The others find a security key that stores no passkeys.
function passkeyOffers(ids) {
  if (ids.length <= MOST_OFFERED_PASSKEYS) return [ids];
  const known = [ownEntry()?.passkey.id, ...usedPasskeys()];
  const own = ids.filter((id) => known.includes(id)).slice(0, MOST_OFFERED_PASSKEYS);
  const parts = Array.from({ length: Math.ceil(ids.length / MOST_OFFERED_PASSKEYS) },
    (_, part) => ids.slice(part * MOST_OFFERED_PASSKEYS, (part + 1) * MOST_OFFERED_PASSKEYS));
  return [...(own.length ? [own] : []), [], ...parts];
}

// Since the last signature.
let failedAttempts = 0;

// Signs as one of these people: the passkey tells who it is. Returns the fields of the call.
async function signWithPasskey(message, people) {
  const offers = passkeyOffers(people.map((person) => person.passkey));
  try {
    const { id, ...signed } = await askPasskey(message, offers[failedAttempts % offers.length]);
    const person = people.find((each) => each.passkey === id);
    if (!person) throw new Failure(NOT_SIGNED);
    failedAttempts = 0;
    rememberPasskey(id);
    return { name: person.name, ...signed };
  } catch (error) {
    if (offers.length === 1) throw error;
    failedAttempts += 1;
    throw new Failure(`${sentence(error)} Try again, and the page will look for other passkeys.`);
  }
}

// The people of `GET /overview`. `passkey` is empty unless they have one for this page.
function readPeople(overview) {
  return asObjects(asObject(overview.rules).people, 512).map((person) => {
    const id = asText(person.passkey_id);
    const passkey = person.origin === location.origin && isCredentialID(id) ? id : "";
    return { name: asText(person.name), member: asText(person.member), passkey };
  });
}
