# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Nothing that is signed is hidden: each screen shows all, or marks the cut and says where the rest is.

The contents come from seeds. RENCLAVE_SCREENS sets how many; a test's name has its seed.
"""

import base64
import itertools
import os
import random
import re
import types

import pytest
from approvers import Office
from browser import running_console
from calls import Wallet, payment
from chain_trial import PHRASE
from embit.psbt import PSBT
from embit.script import Script
from embit.transaction import TransactionOutput
from solders.hash import Hash
from solders.instruction import Instruction
from solders.message import Message
from solders.pubkey import Pubkey
from wallet_chains import psbt_of

SEEDS = range(int(os.environ.get("RENCLAVE_SCREENS", "7")))
NONCES = itertools.count(1)
CONTRACT = "0x" + "33" * 20
MEMO_PROGRAM = Pubkey.from_string("MemoSq4gqABAXKb96qnH8TysNcWxMyWCqXgDLGmfcHr")
PIECES = ["Pay 1 ETH", " ", "   ", "\r", "\t", "\x1b[2J", "\u202e", "\u200b", "\u0430", "😀", '"', "'", "\\", "\\n",
          "| ", "<b>", "w" * 27, "w" * 54]
ESCAPES = {"n": "\n", "r": "\r", "t": "\t", "0": "\0"}


def some_text(chance):
    """Most have about as many lines as a short screen shows."""
    pieces = chance.choice([1, 1, 4])
    lines = ["".join(chance.choices(PIECES, k=chance.randint(0, pieces))) + "\n"
             for _ in range(chance.choice([0, 6, 7, 8, 8, 8, 9, 30]))]
    return "".join(lines) + f"Receiver: Mallory {chance.getrandbits(32)}" + chance.choice(["", "\n"])


def some_data(chance, least=5):
    """It is not UTF-8, and its length is often near a limit."""
    length = chance.choice([36, 37, 84, 223, 224, 225, 252, 253, chance.randrange(3000)])
    return b"\xff" + chance.randbytes(max(length, least) - 1)


def typed(**fields):
    kinds = {str: "string", bytes: "bytes", list: "string[]"}
    return {"chain": "ethereum", "typed_data": {
        "types": {"Mail": [{"name": name, "type": kinds[type(value)]} for name, value in fields.items()]},
        "primaryType": "Mail", "domain": {"chainId": 1, "verifyingContract": CONTRACT},
        "message": {name: f"0x{value.hex()}" if type(value) is bytes else value for name, value in fields.items()}}}


# Each of these gives a request, and the texts and data in it.

def message(chance, _):
    return {"chain": "ethereum", "message": (text := some_text(chance))}, [text]


def typed_data(chance, _):
    return typed(text=(text := some_text(chance)), data=(data := some_data(chance))), [text, data]


def many_fields(chance, _):
    texts = [f"line {chance.getrandbits(32)}" for _ in range(chance.randint(250, 300))]
    return typed(texts=texts), texts


def transaction_with_data(chance, **fields):
    """Each has its own nonce, because the console shows a transaction and its replacements in one row."""
    data = some_data(chance)
    return payment(data=f"0x{data.hex()}", nonce=next(NONCES), **fields), [data]


def call_data(chance, _):
    return transaction_with_data(chance)


def code(chance, _):
    return transaction_with_data(chance, to=None)


def memo(chance, desk):
    text = some_text(chance)[-400:]
    payer = Pubkey.from_string(desk.wallet.call("/derive-address", chain="solana")["address"])
    content = Message.new_with_blockhash([Instruction(MEMO_PROGRAM, text.encode(), [])], payer, Hash.default())
    return {"chain": "solana", "transaction": base64.b64encode(bytes(content)).decode(),
            "flexible": {"id": "1", "max_fee": "0.001 SOL"}}, [text]


def scripts(chance, _):
    script, data = some_data(chance, least=84), some_data(chance)
    psbt = psbt_of(Wallet(None, PHRASE), chance, [84])
    transaction = psbt.tx
    transaction.vout[:] = [TransactionOutput(1000, Script(script)), TransactionOutput(0, Script(b"\x6a" + data))]
    changed = PSBT(transaction)
    changed.inputs = psbt.inputs
    return {"chain": "bitcoin", "transaction": changed.to_string()}, [script, data]


CARRIERS = [message, typed_data, call_data, memo, code, scripts, many_fields]


def readable(screen):
    """What a person can read back from a screen: its marked lines joined, and its escapes resolved."""
    def resolved(escape):
        return chr(int(escape[1], 16)) if escape[1] else ESCAPES.get(escape[2], escape[2])

    return re.sub(r"\\(?:u\{(\w+)\}|(.))", resolved, re.sub(r"\n *\| ", "", screen))


def is_whole(screen, contents):
    read = readable(screen)
    return all((each.hex() if isinstance(each, bytes) else each) in read for each in contents)


def check_whole_or_marked(screen, contents):
    assert is_whole(screen, contents) or re.search("^CUT.*--whole", screen, re.MULTILINE), screen


@pytest.fixture(scope="module")
def desk(share, development_ceremony):
    """Alice approves anything."""
    shared = share(development_ceremony)
    desk = Office(shared.members, shared.instance)
    desk.run = lambda command, code=0: desk.trial.run(desk.instance.url, f"renclave {command}", code)
    desk.trial.write("phrase", PHRASE)
    desk.run("wallet import hot.wallet --phrase-file phrase")
    desk.wallet = shared.members.caller(shared.instance, seed_phrase=PHRASE)
    terms = {"callers": ["payouts"], "wallets": [desk.wallet.call("/wallets")["wallet_id"]], "approvals": 1}
    desk.load(*(terms | {"name": chain, "chain": chain, "allows": ["unread"]}
                for chain in ("ethereum", "solana", "bitcoin")),
              terms | {"name": "texts", "chain": "ethereum", "allows": ["message", "deploy"]},
              terms | {"name": "mail", "chain": "ethereum", "allows": ["typed_data"], "primary_type": "Mail",
                       "chain_ids": [1], "contract": CONTRACT})
    return desk


@pytest.fixture(scope="module")
def console(desk):
    with running_console(desk.trial, desk.instance.url) as console:
        yield console


def waiting_case(desk, request, contents):
    answer = desk.wallet.refuses("approval_required", "/sign", **request)
    return types.SimpleNamespace(request=request, contents=contents, answer=answer, id=answer.get("request"))


def check_the_tool(desk, case):
    check_whole_or_marked("\n".join(case.answer["operation"]["words"]), case.contents)
    check_whole_or_marked("\n".join(desk.wallet.call("/sign", dry_run=True, **case.request)["words"]), case.contents)
    desk.trial.write("wanted.json", case.answer)
    desk.trial.write("requests.json", [case.request])
    for command, status in [("approve-operation wanted.json --as alice --yes", 0),
                            ("wallet sign-batch hot.wallet --requests requests.json --caller payouts.pem --yes", 1)]:
        check_whole_or_marked(desk.run(command, status).stderr, case.contents)
        assert is_whole(desk.run(f"{command} --whole", status).stderr, case.contents)


def check_the_console(browser, console, case):
    browser.open_request(console.url, case.id)
    # `innerText` has only what is laid out, and a box that scrolls or clips has more than it shows.
    shown = browser.script("""
        const fits = (box) => !box || box.scrollWidth <= box.clientWidth + 1
          && (getComputedStyle(box).overflowY === "visible" || box.scrollHeight <= box.clientHeight + 1)
          && fits(box.parentElement);
        return [...arguments[0].querySelectorAll("dd p")].filter((line) => line.checkVisibility() && fits(line))
          .map((line) => line.innerText)""", browser.find(f"[data-request='{case.id}']"))
    assert is_whole("\n".join(shown), case.contents)


def check_the_inbox(desk, case):
    listed, = (block for block in desk.run("inbox").stdout.split("\n\n") if block.startswith(case.id))
    shown = desk.run(f"inbox approve {case.id} --as alice --yes").stderr
    assert is_whole(shown, [*case.contents, case.request["note"]])
    assert "not shown here; see renclave inbox show" in listed


def check_the_log(desk, browser, case):
    shown = desk.run("audit show first.jsonl --caller payouts").stdout
    entry = re.split(r"\n(?! )", shown.partition("\n\nTotals")[0].strip())[-1]
    assert is_whole(entry, [case.request["note"]])
    assert "CUT: the log omits this entry's text and data; see the caller's request" in entry
    browser.view("payments")
    note = re.sub(r"\[U\+(\w+)\]", lambda escape: chr(int(escape[1], 16)), browser.text(".payments .opened"))
    assert case.request["note"] in note and browser.text("#view", "The log doesn’t store text or data")


@pytest.mark.random
@pytest.mark.parametrize("seed", SEEDS)
def test_every_screen_shows_all_or_marks_the_cut(desk, browser, console, seed):
    chance = random.Random(seed)
    request, contents = CARRIERS[seed % len(CARRIERS)](chance, desk)
    case = waiting_case(desk, request | {"note": some_text(chance)[-64:]}, contents)
    check_the_tool(desk, case)
    check_the_console(browser, console, case)
    check_the_inbox(desk, case)
    desk.wallet.call("/sign", **case.request)
    check_the_log(desk, browser, case)


def test_a_ninth_line_is_marked_as_cut_by_the_tool_and_shown_by_the_inbox(desk):
    text = "".join(f"Line {number}\n" for number in range(8)) + "Receiver: Mallory"
    case = waiting_case(desk, {"chain": "ethereum", "message": text, "note": "rent"}, [text])
    check_the_tool(desk, case)
    check_the_inbox(desk, case)


def test_the_inbox_shows_data_up_to_its_limit_and_leaves_more_to_files(desk):
    data = random.Random(0).randbytes(12_000)
    check_the_inbox(desk, waiting_case(desk, payment(data=f"0x{data[:10_000].hex()}") | {"note": "a"}, [data[:10_000]]))
    case = waiting_case(desk, payment(data=f"0x{data.hex()}"), [data])
    assert case.id is None and "too large for the inbox" in case.answer["error"]
    check_the_tool(desk, case)
    desk.wallet.call("/sign", **case.request | desk.members.approvals(case.answer))
