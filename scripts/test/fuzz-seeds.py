# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Give the fuzz targets the cases in Tests/Fixtures/chains, and the examples of rules, as first inputs.

    scripts/test/fuzz-seeds.py FOLDER
"""

import base64
import binascii
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

CASES = pathlib.Path(__file__).resolve().parents[2] / "Tests/Fixtures/chains"
TARGETS = {"evm": "FuzzEthereum", "bitcoin": "FuzzPSBT", "solana": "FuzzSolana", "tron": "FuzzTron", "xrp": "FuzzXRP",
           "stellar": "FuzzStellar", "cosmos": "FuzzCosmos", "aptos": "FuzzAptos", "sui": "FuzzSui"}


def content(value: str | dict[str, Any]) -> bytes:
    """The bytes that a field stands for; JSON stays as it is."""
    if not isinstance(value, str):
        return json.dumps(value).encode()
    try:
        return bytes.fromhex(value.removeprefix("0x"))
    except ValueError:
        try:
            return base64.b64decode("".join(value.split()), validate=True)
        except binascii.Error:
            return value.encode()


def seeds(case: pathlib.Path) -> Iterator[tuple[str, bytes]]:
    """Each target that can start from a case, with its input."""
    request = json.loads(case.read_text())["request"]
    yield "FuzzRules", json.dumps(request | {"wallet_id": "00" * 32}).encode()
    if "typed_data" in request:
        yield "FuzzTypedData", content(request["typed_data"])
    if "transaction" in request and case.parent.name in TARGETS:
        yield TARGETS[case.parent.name], content(request["transaction"])


pathlib.Path(sys.argv[1], "FuzzRules").mkdir(parents=True, exist_ok=True)
for path in (CASES.parents[2] / "examples/rules").glob("*.json"):
    pathlib.Path(sys.argv[1], "FuzzRules", path.name).write_bytes(path.read_bytes())
for path in CASES.glob("*/*.json"):
    for target, seed in seeds(path):
        folder = pathlib.Path(sys.argv[1], target)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / f"{path.parent.name}-{path.stem}").write_bytes(seed)
