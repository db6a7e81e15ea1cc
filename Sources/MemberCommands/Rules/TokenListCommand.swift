// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import TextFormats

/// `renclave token list`
struct TokenListCommand: MemberCommand {
    private typealias Holder = (name: String, role: Role, hash: [UInt8])

    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List who has a token for a gateway, and in which role.",
        discussion: """
            It prints no token and no hash. The exit status is 1 if a line of the file is invalid. The example names \
            the file of a server.
            """,
        examples: ["sudo renclave token list --file /var/lib/renclave/tokens"])

    @Option(help: ArgumentHelp("The gateway's API_TOKENS_FILE.", valueName: "file"), completion: .file())
    var file: String

    @Flag(help: "Print one JSON object: tokens, each with name and role.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        // A token may be in the place of the file's name, or in an invalid line. So neither is repeated.
        let bytes = try MemberFiles.read(file, "file of tokens", isNamed: false, in: session)
        let (holders, invalidLines) = Self.holders(in: bytes)
        if json {
            let tokens = holders.map {
                JSONValue.fields(["name": .string($0.name), "role": .string($0.role.rawValue)])
            }
            try session.output.json(JSONValue.fields(["tokens": .array(tokens)]).line)
        } else if holders.isEmpty {
            session.output.remark("The file lists no token. To add one, see: renclave token create --help")
        } else {
            var table = LabelledLines()
            table.add("NAME", "ROLE")
            for holder in holders { table.add(holder.name, holder.role.rawValue) }
            try session.output.lines(table.lines)
        }
        guard let first = invalidLines.first else { return .done }
        let more = invalidLines.count > 1 ? " Invalid lines: \(invalidLines.count)." : ""
        throw CommandFailure.failed(
            "Line \(first) is invalid, and gives no access.\(more)",
            hint: "Each line has a name, a role and the SHA-256 of a token of its own.")
    }

    /// Reads the file as the gateway does: `#` begins a comment, and a hash counts only in its first line.
    private static func holders(in bytes: [UInt8]) -> (holders: [Holder], invalidLines: [Int]) {
        let text = String(decoding: bytes.dropFirst(SavedText.markLength(bytes.span)), as: UTF8.self)
        var holders: [Holder] = []
        var invalidLines: [Int] = []
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let words = line.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace).map(String.init)
            if let holder = holder(words), !holders.contains(where: { $0.hash == holder.hash }) {
                holders.append(holder)
            } else if !words.isEmpty {
                invalidLines.append(index + 1)
            }
        }
        return (holders, invalidLines)
    }

    private static func holder(_ words: [String]) -> Holder? {
        guard words.count == 3, words[0].isPlainName, let role = Role(rawValue: words[1]),
            let hash = Hex.decode(words[2]), hash.count == 32
        else { return nil }
        return (words[0], role, hash)
    }
}
