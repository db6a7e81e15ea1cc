// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The package is built only as CommonJS, so `import` and `require` share one copy of each error class.

export * from "./arguments.js";
export * from "./deposits.js";
export * from "./errors.js";
export type { Provider, ProviderOptions } from "./provider.js";
export * from "./results.js";
export * from "./signer.js";
export type { SolanaAddress, SolanaSignature, SolanaSigner, SolanaSignerOptions } from "./solana.js";
export * from "./webhook.js";
