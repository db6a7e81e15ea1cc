// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Session

@Suite("the arguments of renclave share decrypt")
struct ShareDecryptArgumentsTests {
    @Test(
        "misuse ends with exit status 2",
        arguments: [
            [], ["--share", "a"], ["--key", "k"], ["--key", "k", "--share", "a", "--genesis", "b", "--alias", "c"],
            ["--key", "k", "--genesis", "b"], ["--key", "k", "--share", "a", "--alias", "c"],
            ["--key", "k", "--share", "a", "--request", "r"], ["--key", "k", "--share", "a", "hunter2"],
            ["--key", "-", "--share", "-"], ["--key", "-", "--genesis", "-", "--alias", "bob"],
            ["--key", "k", "--share", "a", "--json", "--output", "o"], ["--key", "k", "--share", "a", "--output", "-"],
        ]
    )
    func misuse(arguments: [String]) async {
        let run = await RecordedSession.run(["share", "decrypt"] + arguments)
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
        #expect(!run.errors.contains("hunter2"))
    }
}
