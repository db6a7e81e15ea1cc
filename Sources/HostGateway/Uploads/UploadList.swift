// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// The uploads that a gateway keeps. Each kind has its own room, so a caller's token can't push out a quorum file.
struct UploadList: Equatable {
    /// For one kind. All kinds together fit into one response of a peer.
    private struct Room {
        let count: Int
        let countPerSender: Int
        let bytes: Int

        init(for kind: Upload.Kind) {
            switch kind {
            case .quorumFile: (count, countPerSender, bytes) = (16, 1, 1 << 20)
            case .quorumLink: (count, countPerSender, bytes) = (1024, 400, 2 << 20)
            case .memberKey: (count, countPerSender, bytes) = (256, 16, 1 << 18)
            case .callerKey, .wallet: (count, countPerSender, bytes) = (64, 16, 1 << 18)
            }
        }
    }

    /// An upload replaces the one with the same key.
    private struct Key: Equatable {
        let kind: Upload.Kind
        let name: String
        let sender: String?

        init(_ upload: Upload) { (kind, name, sender) = (upload.kind, upload.name, upload.sender) }
    }

    private struct Kept: Equatable {
        let upload: Upload
        let byteCount: Int
    }

    /// Of all kinds together.
    static let capacity = Upload.Kind.allCases.map { Room(for: $0).count }.reduce(0, +)

    private var kept: [Kept] = []

    /// The oldest first.
    var all: [Upload] { kept.map(\.upload) }

    /// Merges the uploads of several gateways. Their order doesn't matter, so a replaced upload stays replaced when a
    /// peer sends it again.
    init(merging uploads: [Upload] = []) {
        for upload in uploads.sorted(by: { $0.order < $1.order }) { add(upload) }
    }

    /// Adds an upload, in place of its sender's earlier one with that kind and name. A sender who has too many loses
    /// their oldest. If the room is full, the uploader who uses most of it loses their largest, so one uploader can't
    /// push out the others.
    mutating func add(_ upload: Upload) {
        kept.removeAll { Key($0.upload) == Key(upload) }
        kept.append(Kept(upload: upload, byteCount: upload.json.count))
        let room = Room(for: upload.kind)
        func places() -> [Int] { kept.indices.filter { kept[$0].upload.kind == upload.kind } }
        let own = places().filter { kept[$0].upload.sender == upload.sender }
        if own.count > room.countPerSender { kept.remove(at: own[0]) }
        if places().count > room.count { kept.remove(at: places()[0]) }
        while places().map({ kept[$0].byteCount }).reduce(0, +) > room.bytes {
            let use = Dictionary(places().map { (kept[$0].upload.sender, kept[$0].byteCount) }, uniquingKeysWith: +)
            func weight(_ place: Int) -> (Int, Int) {
                (use[kept[place].upload.sender, default: 0], kept[place].byteCount)
            }
            guard let heaviest = places().max(by: { weight($0) < weight($1) }) else { return }
            kept.remove(at: heaviest)
        }
    }

    /// Whether its sender has uploaded the same before.
    func has(_ upload: Upload) -> Bool {
        kept.contains { Key($0.upload) == Key(upload) && $0.upload.content == upload.content }
    }
}

extension Upload {
    fileprivate var order: (Int64, String, String, String, String) {
        (time, kind.rawValue, sender ?? "", name, content)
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

    /// One copy can be far behind, if it couldn't be opened for a while.
    func joined(with other: UploadList) -> UploadList { self == other ? self : UploadList(merging: all + other.all) }

    var lines: [[UInt8]] { Self.head.preceding(all.map(\.json)) }
}
