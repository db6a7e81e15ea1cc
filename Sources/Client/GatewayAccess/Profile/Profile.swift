// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
package import Quorum
package import Session
import TextFormats

/// What a user keeps for one quorum: the invitations to its gateways, and where their quorum file is.
///
/// It has the file's path instead of its contents, which would miss later approvals. There's no stored default among
/// several profiles, because a choice in one shell would redirect payments in another.
package struct Profile: Equatable, Sendable {
    /// A quorum file that the user has approved or named. It never comes from an invitation.
    package struct QuorumLink: Equatable, Sendable {
        /// Absolute.
        package let path: String
        /// The fingerprint of the quorum key that the file must have.
        package let key: [UInt8]
    }

    private static let format = VersionedFormat(noun: "profile", fields: ["gateways", "quorum_file", "quorum_key"])

    package let name: String
    /// Each has its own address. Commands call the first by default.
    package var gateways: [Invitation] = []
    package var quorum: QuorumLink?

    /// The invitation for exactly this address.
    package func invitation(for address: GatewayAddress) -> Invitation? {
        gateways.first { $0.isFor(address) }
    }

    /// Adds an invitation, in place of an earlier one for its address.
    package mutating func add(_ invitation: Invitation) {
        guard let place = gateways.firstIndex(where: { $0.isFor(invitation.address) }) else {
            return gateways.append(invitation)
        }
        gateways[place] = invitation
    }

    /// Remembers a quorum file and its key.
    package mutating func link(_ path: String, of key: QuorumPublicKey) throws(CommandFailure) {
        let whole = path.hasPrefix("/") ? path : Directory.path(of: path, in: FileManager.default.currentDirectoryPath)
        guard !MemberFiles.isStandardInput(path), MemberFiles.isRegular(whole) else {
            throw .misuse("The quorum file must be a regular file, because the profile stores its path.")
        }
        quorum = QuorumLink(path: whole, key: key.fingerprint)
    }
}

// MARK: As a file

extension Profile {
    init(named name: String, _ bytes: [UInt8]) throws(CommandFailure) {
        self.init(name: name)
        let json = try VersionedFormat.json(in: bytes)
        try Self.format.check(json)
        guard case .array(let list) = json.member("gateways"), !list.isEmpty else {
            throw .failed("It has no list of gateways.")
        }
        for entry in list { add(try Invitation(json: entry)) }
        guard gateways.count == list.count else { throw .failed("It lists the same gateway twice.") }
        guard let path = try json.optionalText("quorum_file") else { return }
        guard path.hasPrefix("/"), let key = Hex.decode(try json.requiredText("quorum_key")), key.count == 32 else {
            throw .failed("Its quorum_file must be an absolute path, and its quorum_key must be a key fingerprint.")
        }
        quorum = QuorumLink(path: path, key: key)
    }

    /// In a backup that was restored to another home, the quorum file is still beside the profile.
    func restored(in folder: String) -> Profile {
        guard let quorum, !MemberFiles.exists(quorum.path) else { return self }
        let parts = quorum.path.split(separator: "/").map(String.init)
        guard parts.dropLast().suffix(2) == ["renclave", name], let file = parts.last else { return self }
        var moved = self
        moved.quorum = QuorumLink(path: Directory.path(of: file, in: folder), key: quorum.key)
        return moved
    }

    var text: [UInt8] {
        JSONValue.fields([
            Self.format.mark: .number(Self.format.version), "gateways": .array(gateways.map(\.json)),
            "quorum_file": quorum.map { .string($0.path) }, "quorum_key": quorum.map { .hex($0.key) },
        ]).compact() + [UInt8(ascii: "\n")]
    }
}
