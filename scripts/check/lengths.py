#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check that no function in Swift, C, Python or shell has more than 60 lines.

    scripts/check/lengths.py [FILE…]

A function counts from the line that declares it to its last one, with comments, empty lines and what is nested in it.
In Swift, initializers, deinitializers, subscripts, computed properties and observers are functions too.
"""

import ast
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
LIMIT = 60
# The first and the last line of each function in a text, from 1.
Spans = Iterator[tuple[int, int]]

SWIFT_TOKEN = re.compile(r'''//.*|/\*|\#*"(?:""(?=\n))?|\#+/|`.+?`|\.?\w+|[{}()\[\]=]''')
SWIFT_FUNCTIONS = {"func", "init", "deinit", "subscript", "var", "willSet", "didSet"}
# After a declaration that has no body, these words show that the next brace belongs to something else.
SWIFT_OTHERS = {"struct", "class", "enum", "actor", "protocol", "extension", "let", "case", "if", "guard", "in",
                "for", "while", "repeat", "switch", "do", "defer", "return"}
C_TOKEN = re.compile(r'''//.*|/\*(?s:.*?)\*/|^\s*\#(?:.*\\\n)*.*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\w+|\S''', re.M)


def line_at(text: str, position: int) -> int:
    return text.count("\n", 0, position) + 1


def end_of_comment(text: str, position: int) -> int:
    """Swift's comments nest."""
    depth = 1
    for mark in re.compile(r"/\*|\*/").finditer(text, position):
        depth += 1 if mark[0] == "/*" else -1
        if depth == 0:
            return mark.end()
    raise SyntaxError("a comment has no end")


def end_of_string(text: str, position: int, opening: str) -> int:
    """The end of a string or a regular expression in Swift. The code in its interpolations may have strings too."""
    hashes = "#" * opening.count("#")
    closing, escape = opening.lstrip("#") + hashes, "\\" + hashes
    marks = re.compile(rf"{re.escape(escape)}.|{re.escape(closing)}", re.DOTALL)
    while mark := marks.search(text, position):
        position = mark.end()
        if mark[0] == closing:
            return position
        if mark[0] == f"{escape}(":
            position = end_of_parentheses(text, position)
    raise SyntaxError("a string has no end")


def end_of_parentheses(text: str, position: int) -> int:
    depth = 1
    for token in swift_tokens(text, position):
        depth += {"(": 1, ")": -1}.get(token[0], 0)
        if depth == 0:
            return token.end()
    raise SyntaxError("an interpolation has no end")


def swift_tokens(text: str, position: int = 0) -> Iterator[re.Match]:
    """Words, brackets and equals signs, outside of comments and strings."""
    while token := SWIFT_TOKEN.search(text, position):
        position = token.end()
        if token[0] == "/*":
            position = end_of_comment(text, position)
        elif token[0][0] in '#"':
            position = end_of_string(text, position, token[0])
        elif not token[0].startswith("//"):
            yield token


def swift_functions(text: str) -> Spans:
    declared = None  # where the function begins whose body is expected
    around = []  # for each open bracket, what was declared before it
    for token in swift_tokens(text):
        is_assignment = token[0] == "=" and text[token.start() - 1:token.end() + 1] in (" = ", " =\n")
        if token[0] in "{([":
            around.append(declared)
            declared = None
        elif token[0] in "})]":
            if not around:
                raise SyntaxError("a bracket was not opened")
            declared = around.pop()
            if token[0] == "}" and declared is not None:
                yield line_at(text, declared), line_at(text, token.start())
                declared = None
        elif token[0] in SWIFT_FUNCTIONS:
            declared = token.start()
        elif is_assignment or token[0] in SWIFT_OTHERS:
            declared = None
    if around:
        raise SyntaxError("a bracket is not closed")


def c_functions(text: str) -> Spans:
    """A function is a block at the top level that follows a parenthesis."""
    depth, start, previous, is_function = 0, None, "", False
    for token in C_TOKEN.finditer(text):
        word = token[0].lstrip()
        if word.startswith(("//", "/*", "#")):
            continue
        start = token.start() if start is None else start
        if word == "{" and depth == 0:
            is_function = previous == ")"
        depth += {"{": 1, "}": -1}.get(word, 0)
        if depth == 0 and word in ("}", ";"):
            if word == "}" and is_function:
                yield line_at(text, start), line_at(text, token.start())
            start = None
        previous = word
    if depth != 0:
        raise SyntaxError("a brace is not closed")


def python_functions(text: str) -> Spans:
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield node.lineno, node.end_lineno


def shell_functions(text: str) -> Spans:
    """A function of several lines ends with a bracket that is indented as its name."""
    for function in re.finditer(r"(?ms)^( *)[\w-]+\(\) [{(]( +#[^\n]*)?\n.*?^\1[})]", text):
        yield line_at(text, function.start()), line_at(text, function.end())


LANGUAGES = {".swift": swift_functions, ".c": c_functions, ".h": c_functions, ".py": python_functions,
             ".sh": shell_functions}


def check(root: pathlib.Path, names: list[str] | None = None) -> tuple[int, list[str]]:
    """The number of functions in these files, by default in a whole repository, and a line for each long one."""
    names = names or subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=root,
                                    capture_output=True, text=True, check=True).stdout.split("\0")
    count, findings = 0, []
    for name in names:
        file = root / name
        if file.suffix not in LANGUAGES or name.startswith("Tests/Vectors/") or not file.exists():
            continue
        text = file.read_text("utf-8")
        try:
            spans = list(LANGUAGES[file.suffix](text))
        except SyntaxError as error:
            findings.append(f"{name}: cannot be measured: {error}")
            continue
        count += len(spans)
        findings += [f"{name}:{first}: {last - first + 1} lines" for first, last in spans if last - first + 1 > LIMIT]
    return count, findings


def main():
    count, findings = check(ROOT, sys.argv[1:])
    if findings or not (count or sys.argv[1:]):
        print(f"FAIL functions of more than {LIMIT} lines", *findings, sep="\n     ")
        sys.exit(1)
    print(f"check-lengths: ok, {count} functions")


if __name__ == "__main__":
    main()
