// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// WebAuthn, as the enclave verifies it: ES256, with the person verified, for this host name.

const ES256 = -7;
const USER_IS_VERIFIED = 0b100;
// In the authenticator's data, the flags follow the hash of the host name.
const FLAGS = 32;

const fromBase64URL = (text) =>
  Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (character) => character.charCodeAt(0));
const isCredentialID = (text) => /^[\w-]{2,1364}$/.test(text) && text.length % 4 !== 1;
const randomBytes = (count) => crypto.getRandomValues(new Uint8Array(count));

// Why no passkey works at this address; null if one does.
function passkeyObstacle() {
  const isNamed = location.protocol === "https:" ? !/^[\d.]+$|:/.test(location.hostname)
    : location.protocol === "http:" && location.hostname === "localhost";
  if (!isNamed) return "Passkeys need a page at https://NAME or http://localhost.";
  return window.PublicKeyCredential ? null : "This browser has no passkeys.";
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
    pubKeyCredParams: [{ type: "public-key", alg: ES256 }],
    authenticatorSelection: { userVerification: "required", residentKey: "preferred" },
  };
  const failure = "No passkey was created. The device must verify you, such as by a PIN or a fingerprint.";
  const { id, response } = await askAuthenticator(() => navigator.credentials.create({ publicKey }), failure);
  if (!(new Uint8Array(response.getAuthenticatorData())[FLAGS] & USER_IS_VERIFIED)) throw new Failure(failure);
  const curve = { name: "ECDSA", namedCurve: "P-256" };
  const key = await crypto.subtle.importKey("spki", response.getPublicKey(), curve, true, ["verify"]);
  return { origin: location.origin, id, public_key: hex(await crypto.subtle.exportKey("raw", key)) };
}

// Signs as one of these people: the passkey tells who it is. Returns the fields of the call.
async function signWithPasskey(message, people) {
  const publicKey = {
    rpId: location.hostname,
    challenge: await sha256(message),
    allowCredentials: people.map((person) => ({ type: "public-key", id: fromBase64URL(person.passkey) })),
    userVerification: "required",
  };
  const failure = "Nothing was signed. The device needs a passkey that counts here, and must verify you.";
  const { id, response } = await askAuthenticator(() => navigator.credentials.get({ publicKey }), failure);
  const person = people.find((each) => each.passkey === id);
  if (!person) throw new Failure(failure);
  return {
    name: person.name, signature: hex(response.signature), authenticator_data: hex(response.authenticatorData),
    client_data: hex(response.clientDataJSON),
  };
}

// The people of `GET /overview`. `passkey` is empty unless they have one for this page.
function readPeople(overview) {
  return asObjects(asObject(overview.rules).people, 512).map((person) => {
    const id = asText(person.passkey_id);
    const passkey = person.origin === location.origin && isCredentialID(id) ? id : "";
    return { name: asText(person.name), member: asText(person.member), passkey };
  });
}
