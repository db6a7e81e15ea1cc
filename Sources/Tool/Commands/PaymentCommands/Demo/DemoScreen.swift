// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Session

/// Writes the demo's story, its commands, and the lines of their output that matter.
struct DemoScreen {
    /// The codes of ECMA-48 (SGR).
    private enum Style: String {
        case bold = "1"
        case red = "31"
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
        try write("This demo runs real processes in a temporary directory, with a trial key.")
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

    /// The lines that begin with one of the texts.
    func result(_ lines: [String], showing beginnings: [String]) throws(OutputError) {
        guard !isVerbose else { return try whole(lines) }
        for line in lines where beginnings.contains(where: { line.hasPrefix($0) }) {
            try write("    " + Self.shortened(line), line.hasPrefix("Error: ") ? .red : nil)
        }
    }

    func whole(_ lines: [String]) throws(OutputError) {
        for line in lines { try write("    " + line) }
    }

    /// Cuts addresses and ids, and keeps only the first sentence of an error or a wait.
    private static func shortened(_ line: String) -> String {
        var line = line
        let isOutcome = line.hasPrefix("Error: ") || line.hasPrefix("Waiting for approval: ")
        if isOutcome, let end = line.firstRange(of: ". ") { line = String(line[...end.lowerBound]) }
        for word in line.split(whereSeparator: { !$0.isHexDigit }) where word.count >= shortestCut {
            line = line.replacing(word, with: "\(word.prefix(4))…\(word.suffix(4))")
        }
        return line
    }

    private func write(_ line: String, _ style: Style? = nil) throws(OutputError) {
        guard hasColours, let style else { return try output.lines([line]) }
        try output.page("\u{1B}[\(style.rawValue)m\(TerminalText.printable(line))\u{1B}[0m")
    }
}
