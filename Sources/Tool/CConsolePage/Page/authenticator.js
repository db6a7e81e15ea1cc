// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What a device answers when it creates a passkey (WebAuthn, section 6.5). Not all have `getPublicKey`, but each has
// this.

// In the authenticator's data, the flags follow the hash of the host name.
const FLAGS = 32;
const USER_IS_VERIFIED = 0b100;
// The counter and the model's id follow the flags. Then come the length of the passkey's id, that id, and the key.
const ID_LENGTH = 53;
// The labels of a key in COSE (RFC 9052 and 9053).
const COSE = { algorithm: 3, x: -2, y: -3 };

// The first value in CBOR (RFC 8949), as far as authenticators use it. It throws for other bytes.
function readCBOR(bytes) {
  let place = 0;
  const take = (count) => {
    if (place + count > bytes.length) throw new RangeError();
    place += count;
    return bytes.subarray(place - count, place);
  };
  const next = () => {
    const [head] = take(1);
    const [kind, size] = [head >> 5, head & 31];
    if (size > 27) throw new RangeError();
    const number = size < 24 ? size : take(2 ** (size - 24)).reduce((sum, byte) => sum * 256 + byte, 0);
    switch (kind) {
      case 0: return number;
      case 1: return -1 - number;
      case 2: return take(number);
      case 3: return new TextDecoder().decode(take(number));
      case 4: return Array.from({ length: number }, next);
      case 5: return new Map(Array.from({ length: number }, () => [next(), next()]));
      case 6: return next();
      default: return null;
    }
  };
  return next();
}

// `point` is null unless the key has two coordinates.
function readAttestation(attestationObject) {
  const data = readCBOR(new Uint8Array(attestationObject)).get("authData");
  const idLength = data[ID_LENGTH] * 256 + data[ID_LENGTH + 1];
  const key = readCBOR(data.subarray(ID_LENGTH + 2 + idLength));
  const [x, y] = [key.get(COSE.x), key.get(COSE.y)];
  return {
    isVerified: Boolean(data[FLAGS] & USER_IS_VERIFIED), algorithm: key.get(COSE.algorithm),
    point: x && y ? Uint8Array.of(4, ...x, ...y) : null,
  };
}
