// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Glibc
import Protocol
import Quorum
import Rules

/// The files of an account, and the enclaves that may have written them.
struct AccountOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp("The gateways' AUDIT_FILE. Name earlier files of an instance first.", valueName: "file"),
        completion: .file())
    var files: [String]

    @OptionGroup var own: QuorumOptions
    @OptionGroup var accepted: AttestationOptions

    /// Checks each entry, and passes it on. The files can be larger than the memory.
    ///
    /// - Parameter follows: whether to wait for more at the end of the last file.
    func read(
        expecting receipts: [Receipt] = [], follows: Bool = false, in session: CommandSession,
        _ take: (AccountEntry) throws -> Void
    ) async throws -> AccountCheck {
        let manifests = try own.manifests(in: session)
        guard let newest = manifests.last else { throw QuorumOptions.missing }
        // Each manifest names its own build.
        let vouching = try ReleaseTrust(of: newest, accepted, in: session).remarked(on: session.output).anyBuild()
        var check = AccountCheck(expecting: receipts)
        for (index, path) in files.enumerated() {
            let lines = try Lines(path, follows: follows && index == files.count - 1)
            check.beginFile()
            do {
                while let line = try await lines.next() {
                    guard let entry = AccountEntry(line: line) else { throw AccountCheck.Flaw.changed }
                    var key: QuorumPublicKey?
                    for manifest in manifests where key == nil {
                        if let document = entry.event.document {
                            key = try? await vouching.liveKey(in: document, under: manifest).key
                        }
                    }
                    if try check.take(entry, attested: key) { try take(entry) }
                }
            } catch let flaw as AccountCheck.Flaw {
                throw CommandFailure.failed(
                    "Line \(lines.number) of \(path) \(flaw.rawValue).",
                    hint: flaw == .gap && lines.number == 1
                        ? "If this instance has an earlier file, name that first."
                        : "Keep the file as it is, and compare it with your copies.")
            }
        }
        return check
    }
}

/// The lines of a file, read piece by piece.
private final class Lines {
    /// Longer than any entry.
    private static let pieceBytes = 65_536

    private let file: ReadableFile
    private let follows: Bool
    private var rest: ArraySlice<UInt8> = []
    private(set) var number = 0

    init(_ path: String, follows: Bool) throws(CommandFailure) {
        do {
            file = try ReadableFile(MemberFiles.isStandardInput(path) ? "/dev/stdin" : path)
        } catch {
            throw error.failure(of: "The account \(path)")
        }
        self.follows = follows
    }

    deinit { file.close() }

    func next() async throws -> [UInt8]? {
        number += 1
        // A running gateway may be in the middle of a line.
        var hasWaited = false
        while true {
            if let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                defer { rest = rest[(end + 1)...] }
                return Array(rest[..<end])
            }
            guard rest.count <= Self.pieceBytes else { throw AccountCheck.Flaw.changed }
            var piece = [UInt8](repeating: 0, count: Self.pieceBytes)
            // The buffer has room for the count.
            let count = unsafe Glibc.read(file.descriptor.number, &piece, piece.count)
            guard count >= 0 else { throw CommandFailure.system("The account cannot be read", errno) }
            rest = (Array(rest) + piece.prefix(count))[...]
            guard count == 0 else { continue }
            if !follows, rest.isEmpty { return nil }
            if !follows, hasWaited { throw AccountCheck.Flaw.cut }
            try await Task.sleep(for: .milliseconds(200))
            hasWaited = true
        }
    }
}
