// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SecretMemory
import Synchronization
import TAPNetwork
import TextFormats

@testable import CommandKit
@testable import RootCommand
@testable import Session

/// A complete command line, run in a scripted environment with recorded output.
struct RecordedSession {
    /// Longer than all tests together take: they share a few threads, so an answer may have to wait for most of them.
    static let endless = Duration.seconds(3600)

    /// Standard input and the typed lines.
    struct Input: CommandInput {
        var isTerminal = false
        var piped: [UInt8] = []
        let typed = TypedLines()

        func read(limit: Int) throws(SecretInputError) -> [UInt8] {
            guard piped.count <= limit else { throw .tooLarge }
            return piped
        }

        func secret(limit: Int) throws(SecretInputError) -> SecretBytes {
            let text = try read(limit: limit)
            return try SecretBytes(locking: text.span)
        }

        func hiddenText(
            limit: Int, isWhole: (borrowing Span<UInt8>) -> Bool
        ) throws(SecretInputError) -> SecretBytes {
            var text = try line(limit: limit)
            while !isWhole(text.span) { text += try [0x0A] + line(limit: limit) }
            return try SecretBytes(locking: text.span)
        }

        func line(limit: Int) throws(SecretInputError) -> [UInt8] {
            guard let line = typed.next() else { throw .cancelled }
            return Array(line.utf8)
        }
    }

    final class TypedLines: Sendable {
        private let lines = Mutex<[String]>([])

        func type(_ texts: [String]) { lines.withLock { $0 += texts } }

        func next() -> String? { lines.withLock { $0.isEmpty ? nil : $0.removeFirst() } }
    }

    private final class Paper: Sendable {
        private let text = Mutex("")

        func add(_ more: String) { text.withLock { $0 += more } }

        var all: String { text.withLock { $0 } }
    }

    let status: CommandStatus
    let output: String
    let errors: String

    var outputLines: [String] { output.split(separator: "\n", omittingEmptySubsequences: false).map(String.init) }

    /// - Parameters:
    ///   - typed: Lines typed at a terminal; if nil, standard input is a pipe that contains `piped`.
    ///   - outputFails: Whether writing to standard output fails, as on a full disk.
    ///   - clock: The time of day.
    ///   - tap: The TAP interfaces of the machine, by default one that refuses everything.
    static func run(
        _ arguments: [String],
        environment: [String: String] = [:],
        typed: [String]? = nil,
        piped: String = "",
        terminalOutput: Bool = false,
        outputFails: Bool = false,
        timeLimit: Duration = endless,
        clock: Moment = TrialModule.moment,
        tap: any TAPControl = TrialTAP()
    ) async -> Self {
        let (output, errors) = (Paper(), Paper())
        let input = Input(isTerminal: typed != nil, piped: Array(piped.utf8))
        input.typed.type(typed ?? [])
        let session = CommandSession(
            environment: { environment[$0] },
            input: input,
            output: CommandOutput(
                isTerminal: terminalOutput,
                standardOutput: { text throws(OutputError) in
                    if outputFails { throw OutputError() }
                    output.add(text)
                },
                standardError: { text throws(OutputError) in errors.add(text) }
            ),
            timeLimit: timeLimit,
            clock: { clock },
            tap: tap
        )
        let status = await RenclaveCommand.run(arguments, in: session)
        return Self(status: status, output: output.all, errors: errors.all)
    }
}
