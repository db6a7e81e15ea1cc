// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Session

/// Writes the demo's story, its commands, and the lines of their output that matter.
struct DemoScreen {
    /// The codes of ECMA-48 (SGR).
    private enum Style: String {
        case bold = "1"
        case yellow = "1;33"
        case cyan = "36"
    }

    private static let columns = 100
    /// From this length on, a word of hexadecimal digits loses its middle.
    private static let shortestCut = 32

    /// Whether all commands and all their output are shown.
    let isVerbose: Bool
    private let output: CommandOutput
    private let hasColours: Bool

    init(in session: CommandSession, isVerbose: Bool) {
        self.isVerbose = isVerbose
        output = session.output
        let refusesColours = !(session.environment("NO_COLOR") ?? "").isEmpty || session.environment("TERM") == "dumb"
        hasColours = output.isTerminal && !refusesColours
    }

    /// The first lines.
    func opening() throws(OutputError) {
        try write("This demo runs in a SANDBOX: the processes are real, but the chain is simulated.")
        if !isVerbose { try write("Command output is shortened. To see all of it, run: renclave demo --verbose") }
    }

    func heading(_ text: String) throws(OutputError) {
        try write("")
        try write(text, .bold)
    }

    func paragraph(_ text: String) throws(OutputError) {
        try write("")
        try write(text)
    }

    /// The demo's own words within a step, as a comment of the shell.
    func comment(_ text: String) throws(OutputError) {
        try write("  # " + text)
    }

    /// What the visitor must do.
    func request(_ lines: String...) throws(OutputError) {
        try write("")
        for line in lines { try write("  " + line, .yellow) }
        try write("")
    }

    /// A command as it is typed. One that is too wide goes on in a second line, from its last option.
    func command(_ words: [String]) throws(OutputError) {
        let line = "  $ " + words.joined(separator: " ")
        guard line.count > Self.columns, let cut = words.lastIndex(where: { $0.hasPrefix("--") }) else {
            return try write(line, .cyan)
        }
        try write("  $ " + words[..<cut].joined(separator: " ") + " \\", .cyan)
        try write("      " + words[cut...].joined(separator: " "), .cyan)
    }

    /// The lines that begin with one of the texts, each only once.
    func result(_ lines: [String], showing beginnings: [String]) throws(OutputError) {
        guard !isVerbose else { return try whole(lines) }
        var seen: Set<String> = []
        for line in lines where beginnings.contains(where: { line.hasPrefix($0) }) && seen.insert(line).inserted {
            try write("    " + Self.shortened(line))
        }
    }

    func whole(_ lines: [String]) throws(OutputError) {
        for line in lines { try write("    " + line) }
    }

    /// Cuts addresses and IDs, and drops the sentences that don't fit on the line.
    private static func shortened(_ line: String) -> String {
        var line = line
        for word in line.split(whereSeparator: { !$0.isHexDigit }) where word.count >= shortestCut {
            line = line.replacing(word, with: "\(word.prefix(4))…\(word.suffix(4))")
        }
        while line.count > columns - 4, let end = line.ranges(of: ". ").last {
            line = String(line[...end.lowerBound])
        }
        return line
    }

    private func write(_ line: String, _ style: Style? = nil) throws(OutputError) {
        guard hasColours, let style else { return try output.lines([line]) }
        try output.page("\u{1B}[\(style.rawValue)m\(TerminalText.printable(line))\u{1B}[0m")
    }
}
