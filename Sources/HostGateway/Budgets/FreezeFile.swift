// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc

/// What a gateway knows of freezes, as signed statuses of runs.
struct KeptFreeze: Equatable, Sendable {
    /// Of a frozen run: the first one with the highest version.
    var notice: SignedText?
    /// Of a run that had higher rules in force afterwards.
    var lifting: SignedText?
    /// Of frozen runs, and orders of members. No enclave with the key has verified them yet.
    var offers: [SignedText] = []

    /// -1 without a freeze.
    var voidVersion: Int64 { notice?.status?.rulesVersion ?? -1 }

    /// Takes a status that the enclave has signed or verified. The freeze never goes down.
    mutating func note(_ signed: SignedText) {
        guard let status = signed.status else { return }
        if status.isFrozen, status.rulesVersion > voidVersion {
            notice = signed
            lifting = nil
        } else if notice != nil, lifting == nil, status.hasRules(above: voidVersion) {
            lifting = signed
        }
    }

    /// Drops a status that is not of the enclave's quorum key.
    mutating func forget(_ signed: SignedText) {
        offers.removeAll { $0 == signed }
        guard notice == signed else { return }
        notice = nil
        lifting = nil
    }
}

/// `AUDIT_FILE.freeze`, in which a freeze outlives the gateway: a line for the notice, one for its lifting, one for
/// each offer, and an empty line. It is opened before the sandbox forbids that. All pointers are valid for their counts
/// during the calls.
struct FreezeFile: Sendable {
    static let mostBytes = 256 << 10

    private let descriptor: Int32
    /// When the file was opened.
    let content: KeptFreeze

    /// nil if the folder takes no new file.
    init?(beside auditFile: String) {
        let descriptor = unsafe open("\(auditFile).freeze", O_RDWR | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else { return nil }
        self.descriptor = descriptor
        // So that a freeze also fits on a disk that fills up later.
        posix_fallocate(descriptor, 0, 32 << 10)
        let lines = [UInt8](0..<Self.mostBytes, ofFile: descriptor)
            .split(separator: 0x0A, omittingEmptySubsequences: false).prefix { !$0.isEmpty }
        var statuses = lines.map { try? SignedText(json: Array($0)) }[...]
        let notice = statuses.popFirst().flatMap(\.self)
        let lifting = statuses.popFirst().flatMap(\.self)
        content = KeptFreeze(notice: notice, lifting: lifting, offers: statuses.compactMap(\.self))
    }

    /// Nothing after the empty line counts, so the file never needs cutting.
    ///
    /// - Returns: whether the disk has it.
    func write(_ kept: KeptFreeze) -> Bool {
        let statuses: [SignedText?] = [kept.notice, kept.lifting] + kept.offers
        let lines: [[UInt8]] = statuses.map { $0?.json ?? Array("null".utf8) }
        let text: [UInt8] = lines.flatMap { $0 + [0x0A] } + [0x0A]
        // Room comes first, so that a full disk does not tear the freeze that the file has.
        guard posix_fallocate(descriptor, 0, text.count) == 0 else { return false }
        return unsafe pwrite(descriptor, text, text.count, 0) == text.count && fdatasync(descriptor) == 0
    }
}
