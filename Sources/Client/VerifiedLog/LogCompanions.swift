// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI
package import GatewayAccess
import Primitives
package import Session
import TextFormats

/// The files that a gateway keeps beside its audit log: each version of the rules, and the uploaded changes of the
/// quorum. With them, any backup can verify the log. Nothing is verified here, and an unreadable file proves nothing.
package struct LogCompanions: Sendable {
    /// Where an archive, or a folder of evidence, has them.
    package static let folder = "records"
    private static let rulesSuffix = ".rules"
    private static let uploadSuffixes = [".uploads", ".uploads.copy", ".uploads.peers", ".uploads.peers.copy"]
    /// Twice what a gateway copies from its peers.
    private static let mostBytes = 512 << 20

    private let paths: [String]

    /// Finds those that belong to these log files and archives. A folder among the files is an archive too.
    package init(ofFiles files: [String], archives: [String] = []) {
        var folders = archives + files.filter(MemberFiles.isDirectory)
        for folder in files.filter({ !MemberFiles.isStandardInput($0) }).map(StagedFile.directory) {
            let isOfPeer = folder.split(separator: "/").dropLast().last?.hasSuffix(".copies") == true
            folders += [isOfPeer ? "\(folder)/../.." : folder, "\(folder)/../\(Self.folder)"]
        }
        paths = Set(folders + folders.map { Directory.path(of: Self.folder, in: $0) }).sorted().flatMap { folder in
            Directory.files(in: folder).filter {
                ([Self.rulesSuffix] + Self.uploadSuffixes).contains(where: $0.hasSuffix)
            }
            .map { Directory.path(of: $0, in: folder) }.filter(MemberFiles.isRegular)
        }
    }

    private var rulesPaths: [String] { paths.filter { $0.hasSuffix(Self.rulesSuffix) } }

    /// The quorum files and single changes.
    package var uploads: [Upload] { Self.uploads(in: uploadPaths.flatMap { (try? Self.lines(of: $0)) ?? [] }) }

    private var uploadPaths: [String] { paths.filter { !$0.hasSuffix(Self.rulesSuffix) } }

    private static func uploads(in lines: [[UInt8]]) -> [Upload] {
        lines.compactMap { try? Upload(JSONBody(answer: $0, Upload.fields)) }.filter(\.kind.isQuorumData)
    }

    /// Passes on each version, with the approvals that it claims.
    package func forEachRules(_ take: (ApprovedRules) throws -> Void) rethrows {
        for line in rulesPaths.lazy.flatMap({ (try? Self.lines(of: $0)) ?? [] }) {
            if let approved = try? ApprovedRules(JSONBody(answer: line, RulesCalls.held)) { try take(approved) }
        }
    }

    private static func lines(of path: String) throws -> [[UInt8]] {
        let file = try StoredLog.opened(path)
        defer { file.close() }
        return try CommandFailure.explaining { try file.descriptor.read(limit: mostBytes) }
            .split(separator: UInt8(ascii: "\n")).map(Array.init)
    }

    // MARK: Taking them along

    /// Adds them all to an archive.
    func copy(to archive: String) throws {
        for path in rulesPaths {
            for line in try Self.lines(of: path) { try Self.save(rules: line, in: archive) }
        }
        try Self.save(Self.uploads(in: uploadPaths.flatMap(Self.lines)), in: archive)
    }

    static func save(rules line: [UInt8], in archive: String) throws(CommandFailure) {
        try save(line, as: rulesSuffix, in: archive)
    }

    /// Saves uploads where a reader of that folder's logs finds them.
    package static func save(_ uploads: [Upload], in archive: String) throws(CommandFailure) {
        for upload in uploads {
            var object = JSONObject()
            Upload(upload.kind, name: upload.name, content: upload.content, sender: nil, time: 0).write(to: &object)
            try save(object.finished(), as: uploadSuffixes[0], in: archive)
        }
    }

    /// The name depends only on the content, so a repeat adds nothing, and a fleet can share one folder.
    private static func save(_ line: [UInt8], as suffix: String, in archive: String) throws(CommandFailure) {
        let folder = Directory.path(of: Self.folder, in: archive)
        let path = Directory.path(of: "\(Hex.encode(SHA256.digest(line)).prefix(32))\(suffix)", in: folder)
        guard !MemberFiles.exists(path) else { return }
        try Directory.make(folder)
        let bytes = line + [UInt8(ascii: "\n")]
        try StagedFile(bytes.span, for: path, mode: 0o640).publish(replacing: true)
    }
}

extension GatewayClient {
    /// Passes on each version of the rules that the gateway keeps, with the approvals that it claims.
    package func forEachKeptRules(_ take: (ApprovedRules) throws -> Void) async throws {
        try await forEachKeptLine { line in
            if let approved = try? ApprovedRules(JSONBody(answer: line, RulesCalls.held)) { try take(approved) }
        }
    }

    /// The same as the lines of `AUDIT_FILE.rules`.
    func forEachKeptLine(_ take: ([UInt8]) async throws -> Void) async throws {
        // Far more than a change each day for ten years. It ends a gateway that never stops.
        for index in 0..<10_000 {
            let answer = try await call(AuditCalls.rules, option: true, value: "\(index)")
            let kept = try answer.read(AuditCalls.rules, from: address) { body throws(RequestError) in
                try body[AuditCalls.version]
            }
            guard let kept else { return }
            try await take(kept)
        }
    }

    /// The quorum files and single changes that members have left with the gateway.
    func quorumUploads() async throws -> [Upload] {
        let answer = try await call(UploadCalls.list, [])
        return try answer.read(UploadCalls.list, from: address) { body throws(RequestError) in
            try body[UploadCalls.uploads].compactMap { try? Upload($0) }.filter(\.kind.isQuorumData)
        }
    }
}
