# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The enclave's decoder of call data, beside eth_abi."""

import json
import random
import subprocess

import eth_abi
import pytest
from eth_abi.exceptions import DecodingError
from eth_utils import keccak
from instances import find_executables
from run_length import run_length


def draw(source, depth):
    """A type, the same with names, and a function that makes a value. eth_abi gets each string as bytes."""
    shape, size = source.random(), source.randint(1, 32)
    if depth < 4 and shape < 0.17:
        fields = [draw(source, depth + 1) for _ in range(source.randint(1, 3))]
        return tuple_of(source, fields)
    if depth < 4 and shape < 0.36:
        (kind, named, make), count = draw(source, depth + 1), source.choice([None, None, 1, 2])
        end = f"[{count or ''}]"
        return kind + end, named + end, lambda: [make() for _ in range(count or source.randrange(3))]
    kind, make = source.choice([
        ("bool", lambda: source.random() < 0.5), ("address", lambda: "0x" + source.randbytes(20).hex()),
        (f"uint{8 * size}", lambda: source.choice([0, 256**size - 1, source.getrandbits(8 * size)])),
        (f"int{8 * size}", lambda: source.choice([0, 256**size - 1, source.getrandbits(8 * size)]) - 256**size // 2),
        (f"bytes{size}", lambda: source.randbytes(size)),
        *((name, lambda: source.randbytes(source.choice([0, 1, 31, 32, 33, 70]))) for name in ("bytes", "string"))])
    return kind, kind, make


def tuple_of(source, fields):
    named = ", ".join(field[1] + source.choice(["", f" a{place}"]) for place, field in enumerate(fields))
    return f"({','.join(field[0] for field in fields)})", f"({named})", lambda: tuple(field[2]() for field in fields)


def plain(value):
    if isinstance(value, list | tuple):
        return [*map(plain, value)]
    if isinstance(value, bytes):
        return value.hex()
    return value if isinstance(value, bool) else str(value).lower()


def expected(kinds, data):
    """Data is exact if eth_abi decodes it, and encodes the values to the same bytes."""
    try:
        values = eth_abi.decode(kinds, data)
    except (DecodingError, OverflowError):
        return None
    again = eth_abi.encode(kinds, values)
    return [plain(values), data[len(again):].hex()] if data.startswith(again) else None


def spoiled(source, data):
    data, word = bytearray(data), 32 * source.randrange(len(data) // 32)
    match source.randrange(4):
        case 0:
            data[word + source.randrange(32)] ^= 1 << source.randrange(8)
        case 1:
            data[word + 31] = (data[word + 31] + source.choice([-32, -1, 1, 32])) % 256
        case 2:
            del data[source.randrange(len(data)):]
        case _:
            data[word:word] = bytes(32)
    return bytes(data)


@pytest.mark.random
def test_random_calls_and_a_spoiled_copy_of_each_are_decoded_as_by_eth_abi():
    source, lines, answers = random.Random(32), [], []
    count = run_length(short=1500, long=10_000)
    for _ in range(count):
        fields = [draw(source, 0) for _ in range(source.randint(1, 3))]
        canonical, named, make = tuple_of(source, fields)
        kinds, values = [field[0].replace("string", "bytes") for field in fields], make()
        data, selector = eth_abi.encode(kinds, values), keccak(text=f"f{canonical}")[:4]
        other = spoiled(source, data)
        lines += [f"f{named}\t{(selector + each).hex()}" for each in (data, other)]
        answers += [[plain(values), ""], expected(kinds, other)]
    ran = subprocess.run([find_executables() / "abi-probe"], input="\n".join(lines), capture_output=True, text=True,
                         check=True)
    for line, answer, found in zip(lines, answers, ran.stdout.splitlines(), strict=True):
        assert json.loads(found) == answer, line
    assert 0.3 < answers.count(None) / count < 0.9
