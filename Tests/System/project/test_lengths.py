# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The checks of "make lint" measure functions, and count the enclave's lines."""

import subprocess

import enclave_lines
import lengths
import pytest

# A text, and the first and last line of each function in it.
SWIFT = {
    "function": ("@Test\nfunc a(\n b: Int = 1, c: () -> Void = {}\n) -> [Int] where T == U {\n if b {}\n}", [(2, 6)]),
    "initializer": ("struct A {\n init?() {\n self.init {}\n }\n deinit {\n }\n}", [(2, 4), (5, 6)]),
    "subscript": ("subscript(a: Int) -> Int {\n get { 1 }\n set {}\n}", [(1, 4)]),
    "computed property": ("var a: Int\nvar b: [Int] {\n var c = d {\n }\n}", [(2, 5)]),
    "observer": ("var a = 1 {\n didSet {\n }\n}", [(2, 3)]),
    "operator": ("static func == (a: A, b: A) -> Bool {\n}", [(1, 2)]),
    "nested": ("func a() {\n func b() {\n }\n for var c in d {\n }\n}", [(1, 6), (2, 3)]),
    "requirement": ("protocol A {\n func b()\n}\nstruct C {\n var d: Int\n enum E {\n }\n}", []),
    "comments": ("func a() { // }\n /* } /* } */ } */\n}\n// func b() {", [(1, 3)]),
    "strings": ('func a() {\n "}\\"\\(b("}")) \\\\"; #"}\\"#; #"""#; #/}"/#\n """\n }"\n """\n}', [(1, 6)]),
}
OTHERS = {
    ".c": ('#define A(b) { \\\n }\nstruct c {\n};\nint d[] = {\n};\n// e\nstatic int\nf(void) {\n "}"; \'}\';\n}',
           [(8, 11)]),
    ".py": ("class A:\n    def b(self):\n        def c():\n            pass\n", [(2, 4), (3, 4)]),
    ".sh": ("a() { b; }\nc() {\n    d() { # e\n        f\n    }\n}\n", [(2, 6)]),
}
# The lines before and after a body.
FRAMES = {".swift": ("func a() {\n", "}\n"), ".c": ("int a() {\n", "}\n"), ".py": ("def a():\n", "    b()\n"),
          ".sh": ("a() {\n", "}\n")}


@pytest.fixture
def repository(tmp_path):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    return tmp_path


@pytest.mark.parametrize("name", SWIFT)
def test_every_kind_of_function_in_swift_is_measured(name):
    text, spans = SWIFT[name]
    assert sorted(lengths.swift_functions(text)) == spans


@pytest.mark.parametrize("suffix", OTHERS)
def test_functions_in_other_languages_are_measured(suffix):
    text, spans = OTHERS[suffix]
    assert sorted(lengths.LANGUAGES[suffix](text)) == spans


@pytest.mark.parametrize("suffix", FRAMES)
def test_60_lines_pass_and_61_fail(repository, suffix):
    first, last = FRAMES[suffix]
    for count in 60, 61:
        (repository / f"{count}{suffix}").write_text(first + "    b()\n" * (count - 2) + last)
    assert lengths.check(repository) == (2, [f"61{suffix}:1: 61 lines"])


@pytest.mark.parametrize("text", ["func a() {", "}", 'let a = "', "/* /* */"])
def test_a_file_that_cannot_be_measured_fails(repository, text):
    (repository / "A.swift").write_text(text)
    assert "A.swift: cannot be measured" in lengths.check(repository)[1][0]


def test_the_enclaves_lines_are_those_of_the_modules_that_it_needs_without_word_lists(tmp_path):
    targets = {
        "renclave-enclave-server": {"dependencies": [{"byName": ["A", None]}, {"product": ["Gateway", "library"]}]},
        "A": {"dependencies": [{"target": ["B", None]}]}, "B": {"dependencies": [], "path": "Other"},
        "Gateway": {"dependencies": [{"byName": ["A", None]}]}}
    for name in ("Sources/renclave-enclave-server/main.swift", "Sources/A/Deep/A.swift", "Sources/A/Wordlists/a.txt",
                 "Sources/A/README.md", "Other/b.c", "Other/include/b.h", "Sources/Gateway/Gateway.swift"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("// a\n\nb\n")
    assert enclave_lines.linked_lines(tmp_path, targets) == {"renclave-enclave-server": 3, "A": 3, "B": 6}
