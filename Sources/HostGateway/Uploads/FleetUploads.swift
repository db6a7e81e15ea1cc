// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI

/// What people have uploaded to this gateway, and its copies of what they uploaded to peers.
struct FleetUploads: Equatable, Sendable {
    enum Outcome {
        case added, repeated
        /// It doesn't fit beside the smaller ones.
        case tooLarge
    }

    /// A day in milliseconds. Without a limit, a peer could date an upload so that nothing ever replaces it.
    private static let mostClockSkew: Int64 = 86_400_000

    private(set) var own = UploadList()
    private(set) var copies = UploadList()

    /// Including those that aren't listed, because their sender may have a token at another gateway.
    var all: [Upload] { merged { _ in true } }

    var senders: Set<String> { Set((own.all + copies.all).compactMap(\.sender)) }

    /// The oldest first. Keys and wallets disappear with their sender's token. A quorum file stays, because it can be
    /// the only one with the new shares.
    func listed(tokens: Set<String>) -> [Upload] {
        merged { $0.kind.isQuorumData || $0.sender.map(tokens.contains) ?? true }
    }

    private func merged(where isWanted: (Upload) -> Bool) -> [Upload] {
        let (own, copies) = (own.all.filter(isWanted), copies.all.filter(isWanted))
        return copies.isEmpty ? own : UploadList(merging: own + copies).all
    }

    /// Adds a client's upload. It is dated after its sender's earlier ones, even if a peer's clock is ahead.
    mutating func add(_ upload: Upload) -> Outcome {
        let earlier = (own.all + copies.all).filter { $0.kind == upload.kind && $0.sender == upload.sender }
        if own.has(upload), UploadList(merging: earlier).has(upload) { return .repeated }
        let time = earlier.map { $0.time + 1 }.reduce(upload.time, max)
        var longer = own
        longer.add(Upload(upload.kind, name: upload.name, content: upload.content, sender: upload.sender, time: time))
        guard longer.has(upload) else { return .tooLarge }
        own = longer
        return .added
    }

    /// Adds a peer's uploads to the copies. Nothing that a peer sends changes ``own``.
    mutating func merge(_ uploads: [Upload], at now: Int64) {
        let known = own.all + copies.all
        let new = uploads.filter { $0.time <= now + Self.mostClockSkew && !known.contains($0) }
        if !new.isEmpty { copies = UploadList(merging: copies.all + new) }
    }
}
