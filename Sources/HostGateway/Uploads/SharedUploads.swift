// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Logging
import ServiceLifecycle
import Synchronization

/// The fleet's uploads: this gateway's, with their file, and those that its peers list.
final class SharedUploads: ServiceLifecycle.Service {
    private let own: Mutex<UploadList>
    private let writer: MirroredFileWriter<UploadList>
    private let lock: GatewayLock
    private let peers: Peers?

    init(file: MirroredFile<UploadList>?, lock: GatewayLock, peers: Peers?, logger: Logger) {
        own = Mutex(file?.content ?? UploadList())
        writer = MirroredFileWriter(file, logger: logger)
        self.lock = lock
        self.peers = peers
    }

    /// The members and callers who have a token here.
    var invited: [Invitee] { lock.invitees.filter { $0.role == .member || $0.role == .seed } }

    /// Returns when the upload is on the disk. If that fails, it stays in memory.
    ///
    /// - Returns: whether it is new.
    /// - Throws: if it doesn't fit beside the smaller ones. Nothing has changed then.
    func add(_ upload: Upload) async throws -> Bool {
        let isNew = try own.withLock { list in
            guard !list.has(upload) else { return false }
            var longer = list
            longer.add(upload)
            guard longer.has(upload) else {
                throw RequestError(
                    .outOfRange, "content", "is too large for the remaining upload space",
                    hint: "send it as a file instead")
            }
            list = longer
            return true
        }
        await save()
        return isNew
    }

    /// The oldest first.
    func all(asksPeers: Bool, requestIdentifier: String) async -> [Upload] {
        let copies = await (asksPeers ? peers : nil)?.collect(requestIdentifier: requestIdentifier) { peer in
            try? JSONBody(answer: await peer.ask(UploadCalls.list), UploadCalls.list)[UploadCalls.uploads]
                .compactMap { try? Upload($0) }
        }
        guard let copies, !copies.isEmpty else { return listed }
        var merged = UploadList()
        for upload in (listed + copies.joined()).sorted(by: { $0.time < $1.time }) { merged.add(upload) }
        return merged.all
    }

    /// Keys and wallets disappear with their sender's token. A quorum file stays, because it can be the only one with
    /// the new shares.
    private var listed: [Upload] {
        let names = Set(lock.invitees.map(\.name))
        return own.withLock { $0.all }.filter { $0.kind == .quorumFile || $0.sender.map(names.contains) ?? true }
    }

    private func save() async {
        await writer.save { [self] in own.withLock { $0 } }
    }

    func run() async {
        let remedy =
            "keys and files that members and callers uploaded may be lost, so run renclave status to see who needs "
            + "to upload again"
        await writer.run(remedy: remedy) { [self] in own.withLock { $0 } }
    }
}
