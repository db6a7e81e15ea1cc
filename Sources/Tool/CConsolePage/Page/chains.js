// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The names of chains for people, and where to look up a transaction. The page loads nothing from there.

// By network, and by chain id where the network has several chains.
const CHAIN_BOOK = {
  "ethereum 1": ["Ethereum", "etherscan.io/tx/"],
  "ethereum 10": ["OP Mainnet", "optimistic.etherscan.io/tx/"],
  "ethereum 56": ["BNB Smart Chain", "bscscan.com/tx/"],
  "ethereum 137": ["Polygon", "polygonscan.com/tx/"],
  "ethereum 8453": ["Base", "basescan.org/tx/"],
  "ethereum 42161": ["Arbitrum One", "arbiscan.io/tx/"],
  "ethereum 43114": ["Avalanche C-Chain", "snowtrace.io/tx/"],
  "ethereum 84532": ["Base Sepolia testnet", "sepolia.basescan.org/tx/"],
  "ethereum 11155111": ["Sepolia testnet", "sepolia.etherscan.io/tx/"],
  "ethereum": ["EVM chains"],
  "bitcoin": ["Bitcoin", "mempool.space/tx/"],
  "litecoin": ["Litecoin", "blockchair.com/litecoin/transaction/"],
  "dogecoin": ["Dogecoin", "blockchair.com/dogecoin/transaction/"],
  "tron": ["Tron", "tronscan.org/#/transaction/"],
  "cosmos cosmoshub-4": ["Cosmos Hub", "www.mintscan.io/cosmos/tx/"],
  "osmosis osmosis-1": ["Osmosis", "www.mintscan.io/osmosis/tx/"],
  "xrp": ["XRP Ledger", "livenet.xrpl.org/transactions/"],
  "solana": ["Solana", "explorer.solana.com/tx/"],
  "stellar": ["Stellar", "stellar.expert/explorer/public/tx/"],
  "aptos 1": ["Aptos", "explorer.aptoslabs.com/txn/"],
  "sui": ["Sui", "suiscan.xyz/mainnet/tx/"],
};

const chainIDText = (value) => (Number.isSafeInteger(value) ? String(value) : asText(value));
const chainEntry = (network, id) => lookUp(CHAIN_BOOK, id ? `${network} ${id}` : network) ?? [];

// An unknown chain keeps its id, so that no one takes it for the main one.
function chainTitle(network, id = "") {
  const name = network === "ethereum" ? "EVM chain" : network.charAt(0).toUpperCase() + network.slice(1);
  return chainEntry(network, id)[0] ?? `${name.replaceAll("_", " ")} ${id}`.trim();
}

// Only letters and digits of a gateway become part of the URL.
function explorerLink(network, id, transaction) {
  const place = chainEntry(network, id)[1];
  if (!place || !/^[0-9A-Za-z]{32,128}$/.test(transaction)) return null;
  return el("a.explorer", { href: `https://${place}${transaction}`, target: "_blank", rel: "noopener noreferrer" },
    `View on ${place.split("/")[0].replace(/^www\./, "")}`, icon("out"));
}

// A signer names these EVM chains by a word, and the others by their ID.
const CHAIN_WORDS = {
  ethereum: "1", optimism: "10", bsc: "56", polygon: "137", base: "8453", arbitrum: "42161", avalanche: "43114",
  "base-sepolia": "84532", sepolia: "11155111",
};

/** @param {string} word */
function titleOfChainWord(word) {
  const id = lookUp(CHAIN_WORDS, word) ?? word;
  return /^\d+$/.test(id) ? chainTitle("ethereum", id) : chainTitle(word);
}
