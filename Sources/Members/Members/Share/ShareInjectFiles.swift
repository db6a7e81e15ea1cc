// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI
import Protocol
import Quorum
import QuotedText
package import Session
import TextFormats

/// Reads shares from files for the call that sends them to an enclave.
package struct ShareInjectFiles: Sendable {
    /// In the order of the files.
    package let shares: [OfferedShare]
    /// Whether any share is decrypted, and so a secret while it is sent.
    package let arePlain: Bool

    /// Reads the files. Warns if other users have access to a decrypted share.
    ///
    /// - Parameters:
    ///   - names: paths, or `-` for standard input. Errors count the files from 1, because a name may be a secret.
    ///   - sealed: files of sealed shares with the aliases of their members. Each approval is in a file beside it.
    package init(
        reading names: [String],
        sealed: [(name: String, alias: String)] = [],
        in session: any ToolSession
    ) throws(CommandFailure) {
        var shares: [OfferedShare] = []
        var arePlain = false
        for (index, name) in names.enumerated() {
            guard MemberFiles.isStandardInput(name) || MemberFiles.exists(name) else {
                throw .failed("File \(index + 1) does not exist.")
            }
            var bytes = try MemberFiles.read(name, "share in file \(index + 1)", isNamed: false, in: session)
            defer { bytes.erase() }
            let found = try Self.shares(in: bytes, place: index + 1)
            let isPlain = found.contains { if case .plain = $0.content { true } else { false } }
            guard !isPlain || bytes.count <= SecretOrigin.limit else {
                throw .failed(
                    "File \(index + 1) contains decrypted shares and exceeds the limit of \(SecretOrigin.limit) bytes.")
            }
            if isPlain { try MemberFiles.requirePrivate(name, "share", in: session) }
            arePlain = arePlain || isPlain
            shares += found
        }
        for (name, alias) in sealed { shares.append(try Self.sealedShare(name, alias, in: session)) }
        self.shares = shares
        self.arePlain = arePlain
    }

    /// Reads a file of `share seal --output`. Any other content could be a secret share, and is never sent.
    private static func sealedShare(
        _ name: String,
        _ alias: String,
        in session: any ToolSession
    ) throws(CommandFailure) -> OfferedShare {
        let whose = "sealed share from \(alias.quoted)"
        guard MemberFiles.exists(name) else { throw .failed("The file containing the \(whose) doesn't exist.") }
        let envelope = try MemberFiles.read(name, "sealed share", in: session)
        guard envelope.count == SealedShare.byteCount, Envelope.looksLikeEnvelope(envelope.span) else {
            throw .failed("The \(whose) is not an envelope of \(SealedShare.byteCount) bytes.")
        }
        let approvalName = "\(name).approval"
        guard MemberFiles.exists(approvalName) else {
            throw .failed(
                "The approval for the \(whose) is missing: \(approvalName).",
                hint: "renclave share seal --output FILE writes both files."
            )
        }
        let bytes = try MemberFiles.read(approvalName, "approval", in: session)
        guard let signature = try? ApprovalOfShare(bytes).bytes
        else { throw .failed("The approval for the \(whose) doesn't contain a 64-byte signature.") }
        return OfferedShare(memberAlias: alias, .sealed(envelope, approval: signature))
    }

    /// Reads only the fields of the API, so that nothing else in a file is ever sent.
    private static func shares(in bytes: [UInt8], place: Int) throws(CommandFailure) -> [OfferedShare] {
        var scanner = JSONScanner()
        do {
            try scanner.scan(bytes.span)
        } catch {
            throw noShare(place, "It is not valid JSON: \(error.words(in: bytes.span)).")
        }
        do {
            return try SharesBody.shares(in: bytes)
        } catch {
            throw noShare(place, error.message)
        }
    }

    private static func noShare(_ place: Int, _ sentence: String) -> CommandFailure {
        .failed(
            "File \(place) doesn't contain a valid share. \(sentence)",
            hint: #"Use the output of share seal: {"member_alias":"…","sealed_share":[…],"approval":{"signature":[…]}}"#
        )
    }
}
