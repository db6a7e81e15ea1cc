#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Record an exchange of every call of the REST API, and write the examples of docs/api.md.

    .build/python/bin/python scripts/record-api-examples.py [--page-only]

Members, a caller and gateways work with real processes on loopback, behind proxies that take notes. Servers need root.
`POST /network/test` would contact other machines, so its exchange is kept as it is. With --page-only, all are.
"""

import contextlib
import hashlib
import json
import os
import pathlib
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "Tests/System/kit"))
import api_examples
from approvers import Inbox, KeyHolder, PasskeyHolder
from http_double import Hangup, JSONServer
from instances import Failure, Instance, ask, wait_until
from people import FILE, CompanyWithHomes, restart
from proposals import NORTHWIND, USDC, Board
from server_company import ServerCompany

EXCHANGES: dict[str, dict] = {}
KEPT = "POST /network/test"
# Of these, the latest exchange is the example, and of the others the first.
LATEST = {"GET /budgets/offers", "GET /rules/offers"}
NONCE = "5e1f0c7a9b3d48e2a6c4f8107d2b9e35"


def exchange(method: str, target: str, authorization: str | None, body: bytes, status: int, response: bytes) -> dict:
    content = response.decode()
    return {"target": target, "authorization": authorization, "request": json.loads(body) if body else None,
            "status": status, "name": f"{method} {target.split('?')[0]}",
            "response": "".join(content.splitlines(True)[:4]) if target == "/metrics" else json.loads(content)}


def watch(instance: Instance, stack: contextlib.ExitStack) -> Instance:
    """Put a proxy at the instance's URL, for tools and peers."""
    def pass_on(method: str, target: str, headers: dict, body: bytes) -> tuple[int, bytes]:
        status, _, response = ask(instance.port, method, target, body or None, dict(headers))
        if not status:
            raise Hangup
        if status == 200:
            seen = exchange(method, target, headers.get("Authorization"), body, status, response)
            if seen["name"] in LATEST or seen["name"] not in EXCHANGES:
                EXCHANGES[seen["name"]] = seen
        return status, response

    proxy = stack.enter_context(JSONServer().running())
    proxy.answer, instance.url = pass_on, proxy.url
    return instance


class Watched(CompanyWithHomes):
    def new_instance(self, name: str) -> Instance:
        return watch(super().new_instance(name), self._stack)

    def call(self, target: str, fields: dict | None = None, variant: str = "", is_caller: bool = False) -> dict:
        """Make a call whose exchange is the example. A variant is a refusal, or another use of the call."""
        method, body = ("GET", "") if fields is None else ("POST", json.dumps(fields) if fields else "")
        headers = self.wallet(self.first).headers(target, body) if is_caller else {}
        status, _, response = ask(self.first.port, method, target, body or None, headers)
        if status != 200 and not variant:
            raise Failure(f"{target}: {response}")
        seen = exchange(method, target, headers.get("Authorization"), body.encode(), status, response)
        seen["name"] += variant and f", {variant}"
        EXCHANGES[seen["name"]] = seen
        return seen["response"]


class WatchedServers(Watched, ServerCompany):
    pass


def payment(dollars: int, nonce: int) -> dict:
    return {"seed_type": "hot", "seed_data": "1", "chain": "ethereum", "transaction": {
        "chainId": 8453, "nonce": nonce, "to": USDC, "value": 0, "gas": 65_000, "maxFeePerGas": 20_000_000,
        "maxPriorityFeePerGas": 1_000_000, "data": f"0xa9059cbb{int(NORTHWIND, 16):064x}{dollars * 10**6:064x}"}}


def public_key(company: Watched) -> str:
    return (company.alice.home / "alice.pub").read_text().strip()


def load_rules(company: Watched, wallet: dict, approvers: list) -> Board:
    """1,000 USDC a day go to Northwind at once, and more with two approvals."""
    board, common = Board(company), {"callers": ["payouts"], "seed_types": ["hot"]}
    dollars = common | {"chain": "ethereum", "chain_ids": [8453], "contract": "USDC", "to": ["Northwind"],
                        "method": "transfer(address,uint256)", "max_fee": "0.001 ETH"}
    (company.alice.home / "rules.json").write_text(json.dumps({
        "format": "renclave/rules/v1", "quorum_key": company.members.quorum_key, "namespace": "treasury", "version": 1,
        "valid_until": time.strftime("%Y-%m-%d", time.gmtime(time.time() + 60 * 86400)),
        "callers": company.members.callers, "approvers": [each.entry for each in approvers],
        "wallets": [{"name": "reserve", "wallet": wallet["wallet"], "wallet_id": wallet["wallet_id"]}],
        "addresses": [{"name": "Northwind", "chain": "ethereum", "address": NORTHWIND}],
        "assets": [{"symbol": "ETH", "chain": "ethereum", "chain_id": 8453},
                   {"symbol": "USDC", "chain": "ethereum", "chain_id": 8453, "contract": USDC, "decimals": 6}],
        "budgets": [{"name": "daily USDC", "limit": "1000 USDC", "window": "24h"},
                    {"name": "daily fees", "limit": "0.01 ETH", "window": "24h"}],
        "rules": [{"name": "invoices", "budgets": ["daily USDC", "daily fees"]} | dollars,
                  {"name": "large invoices", "approvals": 2, "approvers": ["alice", "bob", "dora"]} | dollars,
                  {"name": "backup", "allows": ["export"], "recipients": [public_key(company)]} | common]}))
    board.approve(company.bob, board.propose(company.alice, "--approve", "--note", "our first rules"))
    wait_until("the peer has the rules", lambda: board.version(company.instances[1]))
    return board


def use_wallets(company: Watched) -> None:
    hot, recipient = {"seed_type": "hot", "seed_data": "1"}, public_key(company)
    company.call("/derive-address", hot | {"chain": "ethereum"}, is_caller=True)
    company.call("/derive-account", hot | {"chain": "bitcoin"}, is_caller=True)
    company.call("/wallets/address", {"wallet_name": "reserve", "chain": "solana"})
    company.call("/wallets/export", hot | {"recipient": recipient}, is_caller=True)
    company.call("/generate-seed", hot | {"recipient": recipient}, "encrypted", is_caller=True)
    company.call("/sign", payment(250, 0) | {"dry_run": True}, "dry run", is_caller=True)
    company.call("/sign", payment(250, 0), "first", is_caller=True)
    company.call("/sign", payment(120, 1) | {"payment_id": "invoice-1042", "note": "hosting, May"}, is_caller=True)


def use_inbox(company: Watched, dora: KeyHolder) -> None:
    request = company.call("/sign", payment(5000, 2), "waiting", is_caller=True)["request"]
    company.call("/inbox")
    inbox = Inbox(company.first)
    inbox.call = lambda target, body=None: (200, company.call(target, body))
    inbox.approve(request, dora)
    company.call("/inbox/states", {"requests": [request]})
    approval = EXCHANGES["POST /inbox/approve"]["request"]
    company.call("/inbox/decisions", {"decisions": [approval, approval | {"request": NONCE}]})
    inbox.reject(request, dora, "Northwind has sent a corrected invoice")
    company.call("/sign", payment(6000, 2) | {"payment_id": "INV-7"}, "withdrawn", is_caller=True)
    company.call("/inbox/withdraw", {"payment_ids": ["INV-7"]}, is_caller=True)
    company.call("/stops", {"seed_type": "hot", "seed_data": "1", "chain": "ethereum", "chain_id": "8453",
                            "stops": [{"payment_id": "INV-7", "kind": "cancel", "terms": NONCE}]}, is_caller=True)
    wait_until("the peer has a copy", lambda: "POST /inbox/copies" in EXCHANGES)
    company.call("/passkeys", PasskeyHolder("fay").entry)
    company.call("/passkeys")
    caller = json.dumps({"public_key": "02" + "5e" * 32})
    company.call("/uploads", {"kind": "caller_key", "name": "refunds", "content": caller})
    EXCHANGES.pop("GET /uploads", None)
    company.call("/uploads")
    report_as_a_signer(company)


def report_as_a_signer(company: Watched) -> None:
    money = {"chain": "base", "amount": "2500 USDC"}
    company.call("/reports", {
        "signer": "3fa9c1d07b52", "caller": "payouts",
        "balances": [{"chain": "base", "address": "0x" + "52" * 20, "asset": "USDC", "balance": "48000"}],
        "payments": [{"id": "INV-0007", "state": "waiting", "final": False, **money, "open": True}],
        "open": {"count": 1, "totals": [money]}})
    EXCHANGES.pop("GET /reports", None)
    company.call("/reports")


def read_the_state(company: Watched) -> None:
    for target in ("/health", "/livez", "/readyz?verbose", "/info", "/enclave/info", "/metrics", "/openapi.json",
                   "/rules", "/budgets", "/overview", "/activity", "/enclave/manifest", "/enclave/members",
                   "/network/status", "/network/test", f"/audit/head?nonce={NONCE}"):
        company.call(target)
    EXCHANGES["GET /openapi.json"]["response"] |= {"paths": {}, "components": {}}
    now = int(time.time() * 1000)
    logs = company.call("/audit/period", {"since_ms": now - 86_400_000, "until_ms": now})["logs"]
    company.call("/audit/signatures", {"cursor": logs[0]["cursors"][0]})
    wait_until("both have copies", lambda: all(
        each["files"] for each in company.call(f"/audit/copies?since_ms={now}")["logs"]), 0.2)
    part = company.call(f"/audit/files?since_ms={now}")["logs"][0]["files"][0]
    company.call("/audit/lines", {name: part[name] for name in ("file", "from", "to")})
    company.call("/audit/rules?index=0")


def use_freeze(company: Watched, dora: KeyHolder, fay: PasskeyHolder) -> None:
    now, digest = int(time.time() * 1000), hashlib.sha256(os.urandom(32)).hexdigest()
    signed = fay.sign(f"renclave/sign-in/v1\0{digest}\0{now + 3_600_000}".encode())
    del signed["name"]
    company.call("/passkeys/sign-in", {"passkey_id": fay.entry["passkey"]["id"], "token_hash": digest,
                                       "valid_until_ms": now + 3_600_000} | signed)
    freeze = os.urandom(16).hex()
    signed = dora.sign(f"renclave/approver-freeze/v2\0{company.members.quorum_key}\0{freeze}\0{now}".encode())
    company.call("/freeze/approver", {"freeze": freeze, "since_ms": now} | signed)
    EXCHANGES.pop("POST /freeze", None)
    company.bob.run(company.first, "freeze", "--yes")
    for person in company.alice, company.bob:
        person.run(company.first, "unfreeze", "--yes")


def record_fleet(folder: pathlib.Path, stack: contextlib.ExitStack) -> None:
    company, dora = Watched(folder, stack, size=2), KeyHolder("dora")
    alice, bob, carol = company.people
    dora.entry["may_freeze"] = True
    wallet = company.call("/wallets", {"label": "reserve"})
    company.form_fleet()
    fay = PasskeyHolder("fay")
    board = load_rules(company, wallet, [dora, fay])
    use_wallets(company)
    read_the_state(company)
    use_inbox(company, dora)
    company.call("/sign/batch", {"seed_type": "hot", "seed_data": "1", "requests": [
        {name: payment(40, 2)[name] for name in ("chain", "transaction")},
        {"chain": "ethereum", "message": "hello"}]}, is_caller=True)
    proposal = board.propose_receiver(alice, "Contoso", "0x" + "33" * 20)
    company.call("/proposals")
    company.call("/proposals/drop", {"proposal": proposal, "name": "bob", "reason": "wrong address"})
    company.first.restart("gateway")  # it hands the grant over
    use_freeze(company, dora, fay)
    company.replace(carol, "dave", alice, bob)
    company.instances[1].stop()
    restart(company.first)
    for person in alice, bob:
        person.run(company.first, "unlock", FILE, code=None)


def record_server(folder: pathlib.Path, stack: contextlib.ExitStack) -> None:
    company = WatchedServers(folder, stack)
    company.load_rules(company.alice, company.bob)
    company.call(f"/machines?nonce={NONCE}")
    company.call("/machines/manifest")
    company.call("/machines/resume", {})
    company.alice.run(company.first, "freeze", "--quorum", FILE, "--yes", code=None)


def record_development(folder: pathlib.Path, stack: contextlib.ExitStack) -> None:
    company = Watched(folder, stack)
    for name in "POST /enclave/export-challenge", "POST /enclave/generate-attestation", "POST /enclave/export-key":
        EXCHANGES.pop(name, None)  # all steps are of one forwarding
    company.alice.run(None, "forward", "--from", company.first.url, "--to", company.start("empty").url)
    company.first.restart("enclave", ENCLAVE_REHEARSE_PRODUCTION="false")
    phrase = company.call("/generate-seed", {"strength": 128})["seed_phrase"]
    company.call("/validate-seed", {"seed_phrase": phrase})
    company.call("/generate-seed", {"strenght": 128}, "mistyped")
    company.call("/enclave/genesis-boot", EXCHANGES["POST /enclave/genesis-boot"]["request"])
    company.call("/enclave/genesis")


def main() -> None:
    if sys.argv[1:] != ["--page-only"]:
        EXCHANGES[KEPT] = api_examples.recorded()[KEPT]
        for record in record_fleet, record_server, record_development:
            with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
                record(pathlib.Path(folder), stack)
        lines = [json.dumps(EXCHANGES[name], separators=(",", ":")) + "\n" for name in sorted(EXCHANGES)]
        api_examples.FILE.write_text("".join(lines))
    api_examples.PAGE.write_text(api_examples.renewed(api_examples.PAGE.read_text()))


if __name__ == "__main__":
    main()
