// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// The uploads that a gateway keeps. Each kind has its own room, so a caller's token can't push out a quorum file.
struct UploadList {
    /// For one kind. All kinds together fit into one response of a peer.
    private struct Room {
        let count: Int
        let countPerSender: Int
        let bytes: Int

        init(for kind: Upload.Kind) {
            switch kind {
            case .quorumFile: (count, countPerSender, bytes) = (16, 1, 1 << 20)
            case .memberKey: (count, countPerSender, bytes) = (256, 16, 1 << 18)
            case .callerKey, .wallet: (count, countPerSender, bytes) = (64, 16, 1 << 18)
            }
        }
    }

    /// The oldest first.
    private(set) var all: [Upload] = []

    /// Adds an upload, in place of its sender's earlier one with that kind and name. A sender who has too many loses
    /// their oldest. If the room is full, the largest goes, so no one can push out the others with a few large ones.
    mutating func add(_ upload: Upload) {
        all.removeAll { $0.hasPlace(of: upload) }
        all.append(upload)
        let room = Room(for: upload.kind)
        func places(_ isMeant: (Upload) -> Bool = { _ in true }) -> [Int] {
            all.indices.filter { all[$0].kind == upload.kind && isMeant(all[$0]) }
        }
        let own = places { $0.sender == upload.sender }
        if own.count > room.countPerSender { all.remove(at: own[0]) }
        if places().count > room.count { all.remove(at: places()[0]) }
        while true {
            let sizes = places().map { (place: $0, bytes: all[$0].json.count) }
            guard sizes.map(\.bytes).reduce(0, +) > room.bytes, let largest = sizes.max(by: { $0.bytes < $1.bytes })
            else { return }
            all.remove(at: largest.place)
        }
    }

    /// Whether its sender has uploaded the same before.
    func has(_ upload: Upload) -> Bool { all.contains { $0.hasPlace(of: upload) && $0.content == upload.content } }
}

extension Upload {
    fileprivate func hasPlace(of other: Upload) -> Bool {
        kind == other.kind && name == other.name && sender == other.sender
    }

    fileprivate var json: [UInt8] {
        var object = JSONObject()
        write(to: &object)
        return object.finished()
    }
}

// MARK: AUDIT_FILE.uploads

extension UploadList: StoredLines {
    private static let head = HashedHead(mark: "renclave_uploads")

    static let suffix = ".uploads"
    static let noun = "uploads"
    static let mostBytes = 4 << 20

    init(salvaging lines: [[UInt8]]) {
        for line in lines {
            if let upload = try? Upload(JSONBody(answer: line, Upload.fields)) { add(upload) }
        }
    }

    init?(head: [UInt8], lines: [[UInt8]]) {
        guard Self.head.covers(lines, in: head) else { return nil }
        self.init(salvaging: lines)
    }

    /// No client has heard of a change that is in only one copy, so either will do.
    func joined(with other: UploadList) -> UploadList { self }

    var lines: [[UInt8]] { Self.head.preceding(all.map(\.json)) }
}
