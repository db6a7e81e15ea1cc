// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Quorum
import Testing
import TextFormats
import VectorKit

@testable import Members
@testable import Session

@Suite("files that --force keeps")
struct KeptFileTests {
    private func copy(_ name: String, from version: Int, to folder: TrialFolder) throws -> [UInt8] {
        let source = Vectors.ownFolder.appending(path: "files/\(version)/\(name)")
        try FileManager.default.copyItem(at: source, to: URL(filePath: folder.path(of: name)))
        return try folder.bytes(name)
    }

    @Test("a member's key is kept under its fingerprint, with or without a passphrase", arguments: ["alice", "bob"])
    func member(name: String) throws {
        let folder = try TrialFolder()
        let (secret, text) = (
            try copy("\(name).secret", from: 1, to: folder), try copy("\(name).pub", from: 1, to: folder)
        )
        let mark = Hex.encode(try PublicKeyFile.key(in: text.span, "key").fingerprint).prefix(8)
        for ending in ["secret", "pub"] { _ = try KeptFile(folder.path(of: "\(name).\(ending)")) }
        #expect(try folder.bytes("\(name).secret.\(mark).old") == secret)
        #expect(try folder.bytes("\(name).pub.\(mark).old") == text)
    }

    @Test("a quorum file is kept under the fingerprint of its key, and the hint names unlock first")
    func quorum() throws {
        let folder = try TrialFolder()
        let bytes = try copy("treasury.quorum", from: 2, to: folder)
        let mark = Hex.encode(try QuorumFile(bytes).genesis.manifest.quorumKey.fingerprint).prefix(8)
        let path = folder.path(of: "treasury.quorum")
        #expect(
            "\(CommandFailure.alreadyThere(path).details)".contains("\"To load its key, run renclave unlock \(path)."))
        _ = try KeptFile(path)
        #expect(try folder.bytes("treasury.quorum.\(mark).old") == bytes)
    }
}
