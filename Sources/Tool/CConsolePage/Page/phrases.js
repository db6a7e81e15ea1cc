// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Don't edit this file. `make snapshots` generates it from the Swift enums in ConsolePhrasesTests.swift.
// biome-ignore-all lint/correctness/noUnusedVariables: the page's scripts share one scope

/** Contract.SummaryLabel */
const SUMMARY = {
  operation: "Operation", chain: "Chain", chainID: "Chain id", from: "From", pay: "Pay", allow: "Allow",
  change: "Change", stake: "Stake", unstake: "Unstake", trust: "Trust", call: "Call", deploy: "Deploy",
  delegate: "DELEGATE", inAll: "In all", largest: "Largest", receivers: "Receivers", cancel: "Cancel",
  warning: "WARNING", total: "Total", fee: "Fee", ownWallet: "Own wallet", unnamed: "Unnamed", lookAlike: "LOOK-ALIKE",
  exportRecipient: "Recipient", continuation: "",
};
const NON_EFFECTS = [
  "Operation", "Chain", "Chain id", "From", "Change", "In all", "Largest", "Receivers", "Total", "Fee", "Own wallet",
  "Unnamed", "LOOK-ALIKE",
];
const ALARMS = [
  "DELEGATE", "WARNING", "LOOK-ALIKE",
];
const PLAIN_LABELS = [
  "Operation", "Chain", "Chain id", "From", "Pay", "Call", "Fee", "Own wallet", "Unnamed",
];

/** Networks.SigningKind */
const OPERATION = {
  transaction: "Sign a transaction", message: "Sign a message", typedData: "Sign typed data", digest: "Sign a digest",
  authorization: "Sign an authorization",
};

/** Contract.DetailLabel */
const DETAIL = {
  wallet: "Wallet", imported: "Imported", seedType: "Seed type", seedData: "Seed data", strength: "Strength",
  walletID: "Wallet id", signedBy: "Signed by", path: "Path", nonce: "Nonce", sequence: "Sequence", gas: "Gas",
  gasPrice: "Gas price", gasCoin: "Gas coin", blobs: "Blobs", blockhash: "Blockhash", block: "Block",
  expires: "Expires", lastBlock: "Last block", lastEpoch: "Last epoch", lockTime: "Lock time", spend: "Spend",
  signer: "Signer", computeUnits: "Compute units", unitPrice: "Unit price", priorityFee: "Priority fee",
  create: "Create",
};
const WALLET_DETAILS = [
  "Wallet", "Imported", "Seed type", "Seed data", "Strength", "Wallet id", "Path",
];
const ROUTINE_DETAILS = [
  "Nonce", "Sequence", "Gas", "Gas price", "Gas coin", "Blockhash", "Block", "Expires", "Last block", "Last epoch",
  "Lock time", "Spend", "Signer", "Compute units", "Unit price", "Priority fee",
];

/** Contract.ScreenPhrase */
const SCREEN_PHRASE = {
  to: "to", of: "of", wei: "wei", satoshis: "satoshis", bytes: "bytes", argument: "argument", atMost: "at most",
  unnamedCoin: "of the chain's coin", unknownMethod: "an UNKNOWN method", tokenAccount: "(a token account), from",
  accountOwner: "the receiver is", ownWallet: "is your wallet",
};

/** Contract.NoteMark */
const NOTE_MARK = {
  corrected: "Corrected", doubt: "Check",
};

/** Intent.TokenMethod */
const TOKEN_METHOD = {
  transfer: "transfer(address,uint256)", approve: "approve(address,uint256)",
  transferFrom: "transferFrom(address,address,uint256)",
};

/** Rules.RuleLine.Label */
const RULE_LABEL = {
  callers: "callers", wallets: "wallets", allows: "allows", chain: "chain", recipients: "recipients", domain: "domain",
  contract: "contract", multisig: "multisig", from: "from", method: "method", programs: "programs", also: "also",
  argument: "argument", memo: "memo", to: "to", channels: "channels", value: "value", tokens: "tokens", fee: "fee",
  budget: "budget", lifetime: "lifetime", approvals: "approvals", approvers: "approvers", passkeys: "passkeys",
  chainIDs: "chain ids", typedData: "typed data", mayCall: "may call", toOwnWallets: "to own wallets",
};

/** Rules.RulePhrase */
const RULE_PHRASE = {
  heading: "Rule", inShort: "in short", atMost: "at most", fieldPointer: "See the rule's",
};

/** Rules.RuleMark */
const RULE_MARK = {
  any: "ANY", anyAmount: "ANY amount", anyone: "ANYONE", unread: "UNREAD", whatever: "WHATEVER", phrase: "PHRASE",
  handOver: "HAND OVER", uncounted: "UNCOUNTED", otherChains: "OTHER CHAINS", others: "OTHERS",
};
const BROAD_MARKS = [
  "ANY", "UNREAD", "WHATEVER", "PHRASE", "HAND OVER", "UNCOUNTED", "OTHER CHAINS",
];

/** RuleAnalysis.RuleChange.Phrase */
const CHANGE_PHRASE = {
  added: "+", removed: "-", moreLines: "more lines",
};

/** SignedOperations.ActionKind */
const TOTAL_LABELS = {
  pay: "Signed", allow: "Allowed", change: "", stake: "Staked", unstake: "", trust: "", call: "Signed",
  deploy: "Signed", delegate: "", memo: "", unread: "", fee: "Fees, at most", unknown: "",
};
