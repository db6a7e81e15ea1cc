// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import NodeAccess

/// Why a node can't serve the reads of a ``NodeSource``.
package struct SourceFlaw: Sendable {
    /// It doesn't quote the node, because people share it, and a provider can repeat their key.
    package let sentence: String
    package let cure: String
    /// Whether the node is down, behind or rate limiting, which says nothing about what it serves.
    package let isOutage: Bool
}

/// A read that watching needs.
struct SourceTrial: Sendable {
    static let usualCure = "Enable it in the node's configuration or your provider's plan, or use another node."

    let method: String
    let cure: String
    let run: @Sendable () async throws -> Void

    init(_ method: String, cure: String = SourceTrial.usualCure, _ run: @escaping @Sendable () async throws -> Void) {
        self.method = method
        self.cure = cure
        self.run = run
    }
}

extension NodeSource {
    /// Tries each kind of read, with addresses that belong to no one. nil if some node serves them all.
    package func flaw(tokens: [Address]) async -> SourceFlaw? {
        var flaws: [SourceFlaw] = []
        for reader in readers {
            guard let flaw = await reader.flaw(tokens: tokens) else { return nil }
            flaws.append(flaw)
        }
        // A node that is down may serve them later.
        return flaws.first(where: \.isOutage) ?? flaws.first
    }
}

extension FamilyReader {
    fileprivate func flaw(tokens: [Address]) async -> SourceFlaw? {
        let block: FinalBlock
        do {
            block = try await finalBlock()
        } catch {
            let unread = ReadFailure(error)
            return SourceFlaw(
                sentence: "The node's final block can't be read. \(unread.unquoted)",
                cure: "See docs/operating/nodes.md.", isOutage: unread.isPassing || unread.concernsNode)
        }
        for trial in trials(of: tokens, at: block.number) {
            guard let unread = await ReadFailure.catching(trial.run).unread else { continue }
            // A proxy reports a port that is closed like a node that is down, so the node is asked once more.
            let isDown = await ReadFailure.catching { try await finalBlock() }.unread != nil
            let isOutage = unread.isPassing || isDown
            return SourceFlaw(
                sentence: "Watching deposits requires \(trial.method). \(unread.unquoted)",
                cure: isOutage ? "Try again later, or use another node." : trial.cure, isOutage: isOutage)
        }
        return nil
    }
}

extension ReadFailure {
    fileprivate var isPassing: Bool {
        switch self {
        case .lagging: true
        case .pruned: false
        case .failed(let failure): failure.isRateLimit || failure.isOverload
        }
    }

    fileprivate var unquoted: String {
        guard let failure, let code = failure.code else { return sentence }
        return failure.isRateLimit
            ? "The node is rate limiting requests." : "The node refused it with the code \(code)."
    }
}
