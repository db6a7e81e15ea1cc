// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import Quorum
package import Session

/// Whom a quorum key must trust. A manifest says it with its roots and PCR3.
package enum KeyLevel: Equatable, Sendable {
    /// Under the development root, a private root, or anything else that is neither of the others.
    case trial
    case server(ServerLevel)
    case nitro

    /// What the server level costs.
    package static let price = "Anyone with root access to an approved machine can take the key on their own."

    package init(_ enclave: NitroConfig) {
        if let level = enclave.serverLevel {
            self = enclave.machines.isEmpty ? .trial : .server(level)
        } else {
            self = KnownRoot(enclave.awsRootCertificate) == .nitro ? .nitro : .trial
        }
    }

    /// nil for an unknown name.
    package init?(name: String) {
        let all: [KeyLevel] = [.trial, .nitro] + ServerLevel.allCases.map(KeyLevel.server)
        guard let level = all.first(where: { $0.name == name }) else { return nil }
        self = level
    }

    /// For a script, and for the record of levels.
    package var name: String {
        switch self {
        case .trial: "trial"
        case .server(.membersUnlock): "server"
        case .server(.unlocksItself): "server_auto_unlock"
        case .nitro: "nitro"
        }
    }

    /// For a person.
    package var words: String {
        switch self {
        case .trial: "trial"
        case .server(.membersUnlock): "server, members unlock"
        case .server(.unlocksItself): "server, unlocks itself"
        case .nitro: "AWS Nitro Enclaves"
        }
    }

    /// Whether it is either kind of server.
    package var isServer: Bool {
        if case .server = self { true } else { false }
    }

    /// What people must know before they choose a server.
    package var warnings: [String] {
        switch self {
        case .trial, .nitro: []
        case .server(.membersUnlock): [Self.price]
        case .server(.unlocksItself):
            [Self.price, "So can anyone who steals the machine or, if it has no TPM, just its disk."]
        }
    }
}

/// Where a manifest lets the key be.
package struct KeyPlace: Equatable, Sendable {
    package let level: KeyLevel
    package let roots: [RootFingerprint]

    /// - Parameter roots: under which its enclaves attest.
    package init(level: KeyLevel, roots: [RootFingerprint]) {
        self.level = level
        self.roots = roots
    }

    private var hasPublicRoot: Bool { roots.contains { KnownRoot($0) == .development } }

    private var words: String {
        guard level == .trial else { return level.isServer ? "a server" : level.words }
        return "a trial under \(hasPublicRoot ? "the public" : "a private") root"
    }

    /// Members can change a server's machines and how it unlocks, and move from a server to Nitro.
    package func mayMove(to next: KeyPlace) -> Bool {
        switch (level, next.level) {
        case (.server, .server), (.server, .nitro), (.nitro, .nitro): true
        case (.trial, .trial): hasPublicRoot || !next.hasPublicRoot
        case (.trial, _), (.server, .trial), (.nitro, _): false
        }
    }

    /// Refuses every other move.
    package func requireMove(to next: KeyPlace) throws(CommandFailure) {
        guard mayMove(to: next) else {
            throw .failed(
                "This manifest would move the key from \(words) to \(next.words). That change of level isn't allowed.",
                hint: "Don't approve it, and don't send your share. To use a different level, create a new key with "
                    + "renclave ceremony start, and move the funds to it.")
        }
    }
}

extension CheckedManifest {
    /// Whom the key must trust under this manifest.
    package var level: KeyLevel { KeyLevel(manifest.enclave) }

    package var place: KeyPlace {
        KeyPlace(level: level, roots: manifest.enclave.roots.map { RootFingerprint(ofCertificate: $0) })
    }

    /// Whether both have the same level, and the same machines or root.
    package func hasPlace(of other: CheckedManifest) -> Bool { place == other.place }
}

extension CheckedManifest {
    /// Whether both are for the same program, with the same measurements. Servers may be other machines.
    package func hasBuild(of other: CheckedManifest) -> Bool {
        var enclave = manifest.enclave
        if level.isServer, other.level.isServer {
            enclave.awsRootCertificate = other.manifest.enclave.awsRootCertificate
        }
        enclave.qosCommit = other.manifest.enclave.qosCommit
        return enclave == other.manifest.enclave && release == other.release && manifest.pivot == other.manifest.pivot
    }

    /// Such as `renclave 0.2.0`.
    package var release: String { ManifestLink(in: manifest)?.release ?? manifest.enclave.qosCommit }
}

extension CheckedMembers {
    /// The names and keys of all members, in their order.
    package var people: [(String, QuorumPublicKey)] { Array(zip(set.members.map(\.alias), keys)) }
}
