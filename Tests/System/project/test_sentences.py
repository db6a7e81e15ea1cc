# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The lint finds code that decides by reading a text for people."""

import pytest
import sentences


@pytest.mark.parametrize("line", [
    "missing.allSatisfy { sentence?.contains($0) == true }",
    "guard obstacles.isEmpty || accepted == error.sentence else { throw error }",
    'let messages = NodeQuotation.messages(in: json.text("explanation") ?? "")',
    'let messages = NodeQuotation.messages(in: payment.explanation ?? "")',
    'explanation.split(separator: " It responded with ")',
    'json.text("explanation")?.contains("insufficient funds")',
    'error.message.hasPrefix("The node")',
])
def test_reading_a_sentence_is_found(line):
    assert len(sentences.findings("Sources/Any.swift", line)) == 1


@pytest.mark.parametrize("line", ["error.sentence != nil", "kind == .message", "print(error.sentence)",
                                  "before?.explanation != payment.explanation"])
def test_passing_on_a_sentence_is_allowed(line):
    assert sentences.findings("Sources/Any.swift", line) == []
