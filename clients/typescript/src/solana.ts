// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { IdConflict, Unavailable } from "./errors.js";
import type { Signed } from "./results.js";

// @solana/kit marks its types with these properties, which exist only at compile time. Declaring them here makes the
// signer fit `TransactionPartialSigner` without a cast or a dependency.
export type SolanaAddress = string & {
  readonly "__brand:@solana/kit": "Address";
  readonly "__stringEncoding:@solana/kit": "base58";
};
export type SolanaSignature = Uint8Array & { readonly "__brand:@solana/kit": "SignatureBytes" };

export interface SolanaSignerOptions {
  /** For approvers and the audit log. It lets the signer warn of a second transaction for the same payment. */
  paymentId?: string | undefined;
  note?: string | undefined;
  path?: string | undefined;
  /**
   * Called if `paymentId` was signed before for another transaction. Return to use the new signature, or throw to
   * discard it. Without this function, the signature is discarded with `IdConflict`.
   */
  onWarning?: ((warning: string) => void | Promise<void>) | undefined;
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
  address: string, sign: (base64: string, signal: AbortSignal | undefined) => Promise<Signed>,
  { paymentId, onWarning = discard }: SolanaSignerOptions,
): SolanaSigner {
  return Object.freeze<SolanaSigner>({
    address: address as SolanaAddress,
    paymentId,
    async signTransactions(transactions, config) {
      if (paymentId !== undefined && transactions.length > 1) {
        throw new TypeError("A payment ID can cover only one transaction. Create a signer for each payment.");
      }
      const signatures = [];
      for (const { messageBytes } of transactions) {
        const base64 = btoa(Array.from(messageBytes, (byte) => String.fromCharCode(byte)).join(""));
        const { signature, warning } = await sign(base64, config?.abortSignal);
        const bytes = signature?.replace(/^0x/, "").match(/../g)?.map((digits) => parseInt(digits, 16));
        if (bytes?.length !== 64) throw new Unavailable("The signer's response has no signature.");
        if (warning !== undefined) await onWarning(warning);
        signatures.push(Object.freeze({ [address]: Uint8Array.from(bytes) as SolanaSignature }));
      }
      return signatures;
    },
  });
}

function discard(warning: string): never {
  throw new IdConflict(warning, { reason: "id_conflict" });
}
