# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules and budgets on Tron, XRP, Stellar, Cosmos, Aptos and Sui."""

import random

import aptos_account
import cosmos_account
import stellar_account
import sui_account
import tron_account
import xrp_account
from approvers import Office
from chain_trial import PHRASE

ACCOUNTS = {account.chain: account for account in (
    tron_account.TronAccount(), xrp_account.XRPAccount(), stellar_account.StellarAccount(),
    cosmos_account.CosmosAccount(), aptos_account.AptosAccount(), sui_account.SuiAccount())}
ANN, EXCHANGE, THIEF = ({chain: account.stranger(random.Random(seed)) for chain, account in ACCOUNTS.items()}
                        for seed in range(3))
# The name and the decimals of the token with the symbol USD, and another token.
TOKENS = {"tron": (tron_account.USDT, 6, THIEF["tron"]), "cosmos": (cosmos_account.USDC, 6, "uusd"),
          "xrp": (f"USD.{xrp_account.ISSUER}", 15, f"USD.{THIEF['xrp']}"),
          "stellar": (f"USDC:{stellar_account.ISSUER}", 7, f"USDC:{THIEF['stellar']}"),
          "aptos": (aptos_account.USDC, 6, THIEF["aptos"])}
WITH_MEMOS, STAKED = ("tron", "xrp", "stellar", "cosmos"), {
    "tron": ANN["tron"], "cosmos": ACCOUNTS["cosmos"].validator(random.Random(0))}
NAMES = {
    "assets": [{"symbol": "USD", "chain": chain, "contract": token}
               | ({} if chain in ("xrp", "stellar") else {"decimals": decimals})
               for chain, (token, decimals, _) in TOKENS.items()],
    "addresses": [{"name": f"Ann on {chain}", "chain": chain, "address": ANN[chain]} for chain in ACCOUNTS] + [
        {"name": f"Exchange on {chain}", "chain": chain, "address": EXCHANGE[chain], "memo": "104577"}
        for chain in WITH_MEMOS]}


def coins(chain, amount):
    return amount * 10**ACCOUNTS[chain].coin[1]


def limits(chain, **fields):
    symbol = ACCOUNTS[chain].coin[0]
    return {"chain": chain, "max_value": f"100 {symbol}", "max_fee": f"20 {symbol}"} | fields


def dollars(chain, **fields):
    method = {"contract": "USD", "method": "transfer(address,uint256)"} if chain == "tron" else {}
    return {"chain": chain, "max_amount": "50 USD", "max_fee": limits(chain)["max_fee"]} | method | fields


def named(chain):
    """Rules for coins and dollars to the named addresses."""
    to = [entry["name"] for entry in NAMES["addresses"] if entry["chain"] == chain]
    return [limits(chain, to=to)] + ([dollars(chain, to=to)] if chain in TOKENS else [])


RULES = {
    "named": [rule for chain in ACCOUNTS for rule in named(chain)],
    "anyone": [*map(limits, ACCOUNTS), *map(dollars, TOKENS)],
    "more": [limits("tron", memo=True, also=["staking"]),
             limits("cosmos", memo=True, also=["staking"], chain_ids=["cosmoshub-4"]),
             *(limits(chain, memo=True, also=["trust_lines", "trades"]) for chain in ("xrp", "stellar"))],
    "unread": [{"chain": chain, "allows": ["unread"], "approvals": 2}
               for chain in (*ACCOUNTS, "ethereum", "solana", "bitcoin_regtest")],
    "delegate": [{"chain": chain, "allows": ["delegate"], "approvals": 2} for chain in ACCOUNTS],
    "both": [{"chain": chain, "allows": ["delegate", "unread"], "approvals": 2} for chain in ACCOUNTS],
    "method": [{"chain": "tron", "contract": EXCHANGE["tron"], "method": "deposit(address to,uint256 amount)",
                "arguments": {"to": {"in": ["self"]}, "amount": {"max": "50 USD", "spends": "USD"}},
                "max_fee": "20 TRX"}],
    "heir": [{"chain": "xrp", "allows": ["delegate"], "to": ["Exchange on xrp"], "approvals": 2}],
    "budgets": [{"chain": chain, "budgets": [chain]} for chain in ACCOUNTS] + [
        dollars(chain, budgets=["dollars"]) for chain in TOKENS]}
BUDGETS = [{"name": chain, "limit": f"100 {account.coin[0]}", "window": "24h"} for chain, account in ACCOUNTS.items()]
BUDGETS += [{"name": "dollars", "limit": "50 USD", "window": "24h"}]


class ChainOffice(Office):
    """Its wallet has the test phrase. Rules are loaded only if a test wants others than the one before it."""

    def __init__(self, company):
        super().__init__(company.members, company.instance)
        self.wallet, self.loaded = self.members.caller(self.instance, seed_phrase=PHRASE), None
        self.subjects = {"callers": ["payouts"], "wallets": [self.wallet.call("/wallets")["wallet_id"]]}

    def rules(self, name):
        return [{"name": f"{name} {place}"} | self.subjects | rule for place, rule in enumerate(RULES[name])]

    def use(self, name):
        if name != self.loaded:
            self.members.load(self.instance, *self.rules(name), **NAMES)
            self.loaded = name

    def load_rules(self, *rules, **fields):
        self.loaded = None
        self.members.load(self.instance, *(self.subjects | rule for rule in rules), **fields)

    def load_budgets(self):
        """Only the tool delivers a grant."""
        self.loaded = None
        self.members.load_with_grant(self.instance, *self.rules("budgets"), budgets=BUDGETS, **NAMES)

    def sign(self, chain, transaction, **fields):
        answer = self.wallet.call("/sign", chain=chain, transaction=transaction, **fields)
        ACCOUNTS[chain].verify(transaction, answer)
        return answer

    def refuses(self, chain, transaction, reason="not_permitted"):
        return self.wallet.refuses(reason, "/sign", chain=chain, transaction=transaction)

    def sign_approved(self, chain, transaction):
        wanted = self.refuses(chain, transaction, "approval_required")
        self.sign(chain, transaction, **self.members.approvals(wanted))
