# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The examples of docs/api.md: whole exchanges in a file, and their shortened form on the page.

An exchange has a name, which begins with its call, and `target`, `authorization`, `request`, `status` and `response`.
"""

import http
import json
import re

from instances import ROOT

PAGE = ROOT / "docs/api.md"
FILE = ROOT / "Tests/System/gateway/api_examples.jsonl"
BLOCKS = re.compile(r"<!-- example: (.+?) -->\n(?:\n```http\n.*?\n```\n){0,2}", re.DOTALL)
WIDTH = 100
# These objects are shown only in the example that is named, if any.
BULKY = {"manifest_envelope": "GET /enclave/manifest", "share_commitments": "GET /enclave/manifest",
         "entry": None, "paths": None, "components": None}


def recorded() -> dict[str, dict]:
    return {each["name"]: each for each in map(json.loads, FILE.read_text().splitlines())}


def shortened(text: str, field: str) -> str:
    if field == "data" or len(text) <= 44:
        return text
    if re.fullmatch(r"[\w+/=-]+", text):
        return text[:16] + "…"
    limit = 60 if text.startswith("{") else 160
    return text if len(text) <= limit else text[:limit] + "…"


def shown(value: object, name: str, field: str = "", indent: str = "") -> str:
    """JSON with what fits on a line on one line, and with an ellipsis for what is cut."""
    if isinstance(value, dict) and BULKY.get(field, name) != name:
        return "{…}"
    if isinstance(value, list) and len(value) > 8 and isinstance(value[0], int):
        return f"[{value[0]}, {value[1]}, {value[2]}, …]"
    if not isinstance(value, dict | list):
        return json.dumps(shortened(value, field) if isinstance(value, str) else value, ensure_ascii=False)
    inner = indent + "  "
    if isinstance(value, dict):
        parts, (start, end) = [f'"{key}": {shown(each, name, key, inner)}' for key, each in value.items()], "{}"
    else:
        parts, (start, end) = [shown(each, name, field, inner) for each in value], "[]"
        count = 1 if parts and parts[0].count("\n") > 20 else 2
        if len(parts) > count and len("".join(parts)) > 60 and not name.startswith("POST /sign"):
            parts = [*parts[:count], "…"]
    line = start + ", ".join(parts) + end
    if "\n" not in line and len(inner + field + line) <= WIDTH:
        return line
    return f"{start}\n{inner}" + f",\n{inner}".join(parts) + f"\n{indent}{end}"


def blocks(exchange: dict) -> str:
    name, response = exchange["name"], exchange["response"]
    request = f"{name.split()[0]} {exchange['target']} HTTP/1.1"
    if exchange["authorization"]:
        request += f"\nAuthorization: {exchange['authorization'][:-70]}…"
    if exchange["request"] is not None:
        request += f"\nContent-Type: application/json\n\n{shown(exchange['request'], name)}"
    body = response + "…" if isinstance(response, str) else shown(response, name)
    status = f"HTTP/1.1 {exchange['status']} {http.HTTPStatus(exchange['status']).phrase}"
    return f"<!-- example: {name} -->\n\n```http\n{request}\n```\n\n```http\n{status}\n\n{body}\n```\n"


def renewed(page: str) -> str:
    """The page with all examples written again. They show today's version, whichever release was recorded."""
    exchanges = recorded()
    then = re.escape(exchanges["GET /livez"]["response"]["version"])
    now, = re.findall(r'let product = "(.*)"', (ROOT / "Sources/Protocol/Version.swift").read_text())
    version = re.compile(rf'(?:(?<=")|(?<="renclave )){then}(?=")')
    return BLOCKS.sub(lambda match: version.sub(now, blocks(exchanges[match[1]])), page)
