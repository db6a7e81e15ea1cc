// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { Unavailable } from "./errors.js";
import type { Signed } from "./results.js";

// @solana/kit marks its types with these properties, which exist only at compile time. Declaring them here makes the
// signer fit `TransactionPartialSigner` without a cast or a dependency.
export type SolanaAddress = string & {
  readonly "__brand:@solana/kit": "Address";
  readonly "__stringEncoding:@solana/kit": "base58";
};
export type SolanaSignature = Uint8Array & { readonly "__brand:@solana/kit": "SignatureBytes" };

export interface SolanaSignerOptions {
  /** For approvers and the audit log. Signing a second transaction with the same ID throws `IdConflict`. */
  paymentId?: string | undefined;
  note?: string | undefined;
  path?: string | undefined;
  /** The transaction that was last signed with `paymentId`. Pass it only if it has expired and was never mined. */
  replacesExpired?: { readonly messageBytes: ArrayLike<number> } | undefined;
}

/** A `TransactionPartialSigner` for @solana/kit. It only signs: nothing is sent, and the journal tracks no outcome. */
export interface SolanaSigner {
  readonly address: SolanaAddress;
  /** @solana/kit compares the properties of signers with one address, so it refuses two ids in one transaction. */
  readonly paymentId: string | undefined;
  signTransactions(
    transactions: readonly { readonly messageBytes: ArrayLike<number> }[],
    config?: { readonly abortSignal?: AbortSignal | undefined },
  ): Promise<readonly Readonly<Record<SolanaAddress, SolanaSignature>>[]>;
}

export function createSolanaSigner(
  address: string,
  sign: (base64: string, expired: string | undefined, signal: AbortSignal | undefined) => Promise<Signed>,
  { paymentId, replacesExpired }: SolanaSignerOptions,
): SolanaSigner {
  const expired = replacesExpired ? inBase64(replacesExpired.messageBytes) : undefined;
  return Object.freeze<SolanaSigner>({
    address: address as SolanaAddress,
    paymentId,
    async signTransactions(transactions, config) {
      if (paymentId !== undefined && transactions.length > 1) {
        throw new TypeError("A payment ID can cover only one transaction. Create a signer for each payment.");
      }
      const signatures = [];
      for (const { messageBytes } of transactions) {
        const { signature } = await sign(inBase64(messageBytes), expired, config?.abortSignal);
        const bytes = signature?.replace(/^0x/, "").match(/../g)?.map((digits) => parseInt(digits, 16));
        if (bytes?.length !== 64) throw new Unavailable("The signer's response has no signature.");
        signatures.push(Object.freeze({ [address]: Uint8Array.from(bytes) as SolanaSignature }));
      }
      return signatures;
    },
  });
}

function inBase64(bytes: ArrayLike<number>): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
