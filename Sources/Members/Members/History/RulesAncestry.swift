// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Rules
package import Session
import TextFormats

/// The documents from which this user's tool made a rules file.
///
/// A version number can't show that, because each edit raises it. The record goes by hash, so it follows a file that is
/// copied or renamed. A file from an editor or another machine has no ancestors.
package struct RulesAncestry: Sendable {
    private static let format = Field("renclave_parent", Whole<Int>(1...1), "The version of the format.")
    private static let parent = Field("parent", Object(RulesMark.Keys.keys), "The document that was edited.")

    /// The file itself, and then each parent.
    private var marks: [RulesMark]

    /// Reads the record.
    package init(of rules: SigningRules, in session: any ToolSession) throws(CommandFailure) {
        let folder = RecordFolder(historyOf: rules.quorumKey, in: session)
        marks = [rules.mark]
        while let child = marks.last, let hash = child.hash,
            let parent = try folder?.read(Self.name(hash), in: session, decode: Self.decode),
            parent.version < child.version
        {
            marks.append(parent)
        }
    }

    /// Records where a document came from. Editing also works without a writable home directory, so a failure is a
    /// warning.
    package static func record(_ rules: SigningRules, from source: RulesMark, in session: any ToolSession) {
        var object = JSONObject()
        object.write(format, 1)
        object.write(parent) { source.write(to: &$0) }
        do {
            try RecordFolder(historyOf: rules.quorumKey, in: session)?.write(object.finished(), to: name(rules.hash))
        } catch {
            session.reporter.remark("Warning: Can't record which rules this file came from. \(error.sentence)")
        }
    }

    private static func name(_ hash: [UInt8]) -> String { "\(Hex.encode(hash)).parent" }

    private static func decode(_ bytes: [UInt8]) throws -> RulesMark {
        let body = try JSONBody(bytes, Fields([format, parent]))
        _ = try body[format]
        return try RulesMark(body[parent])
    }

    /// Whether the file is these rules, or was made from them.
    package func includes(_ rules: SigningRules) -> Bool { marks.contains(rules.mark) }

    /// How a file relates to the active rules.
    package enum Standing: Equatable, Sendable {
        /// It was made from them, or nothing says otherwise.
        case current
        /// It was made from rules that have since been replaced.
        case outdated
        /// Its source is unknown, but had a lower version.
        case doubtful
    }

    /// - Parameter known: the hashes of the quorum's earlier rules and proposals.
    package func standing(against active: SigningRules, known: Set<[UInt8]>) -> Standing {
        if includes(active) { return .current }
        let earlier = marks.filter { $0.version <= active.version }
        if earlier.compactMap(\.hash).contains(where: known.contains) { return .outdated }
        return earlier.contains { $0.version < active.version } ? .doubtful : .current
    }
}

extension RecordFolder {
    /// For ``RulesAncestry`` and ``RulesHistory``; nil without a home directory.
    init?(historyOf quorumKey: [UInt8], in session: any ToolSession) {
        guard let state = session.stateDirectory else { return nil }
        self.init(
            Directory.path(of: "history-\(Hex.encode(quorumKey))", in: state), of: "history of rules",
            remedy: "Move it aside. Start your next change from the active rules: renclave rules get --force")
    }
}
