// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Networks
import Protocol
package import Wallets

/// Something to sign, as the client wrote it. The enclave and the tool read it with this same code.
package struct SigningRequest: Sendable {
    /// Which inputs of a PSBT are left for other wallets to sign.
    package enum ForeignInputs: Equatable, Sendable {
        case refused
        /// Those without a derivation.
        case unmarked
        /// Also those whose derivations name other master keys than this one.
        case allBut(fingerprint: [UInt8])

        var fingerprint: [UInt8]? {
            if case .allBut(let fingerprint) = self { fingerprint } else { nil }
        }
    }

    package let kind: SigningKind
    package let content: JSONNode
    package let network: Network
    /// nil if the client names none.
    let namedPath: DerivationPath?
    package var foreignInputs = ForeignInputs.refused

    package init(_ kind: SigningKind, _ content: JSONNode, on network: Network, path: DerivationPath?) {
        self.kind = kind
        self.content = content
        self.network = network
        namedPath = path
    }

    /// Reads the fields of `POST /sign` that say what is signed.
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = WalletCalls.request
        let path = try DerivationPath(in: body)
        guard let network = try body[keys.chain] else { throw NetworkName.missing }
        let field = try body.one(of: SigningKind.allCases.map(keys.content))
        guard let field, let kind = SigningKind(rawValue: field.name), let content = body[field.name] else {
            throw RequestError(
                .missingField, "transaction", "is required unless you send message, typed_data or digest")
        }
        self.init(kind, content, on: network, path: path)
    }

    /// The path of the key that signs.
    package var path: DerivationPath { namedPath ?? network.defaultPath }

    /// Lets the network's family read the content.
    ///
    /// - Throws: ``RequestError``.
    package func read() throws -> any Signable {
        guard network.signs.contains(kind) else { throw unsupported }
        try network.requireOwn(path)
        return try network.code.read(self)
    }

    var unsupported: RequestError {
        let kinds = network.signs.filter { $0 != .authorization }.map { "\"\($0.rawValue)\"" }.joined(separator: " or ")
        return content.refusal(.notSupported, "cannot be signed for \(network.name)", hint: "send \(kinds)")
    }
}

extension DerivationPath {
    /// Reads the field `path` of a wallet call; nil if it is absent.
    package init?(in body: JSONBody) throws(RequestError) {
        guard let text = try body[WalletCalls.request.path] else { return nil }
        try self.init(text)
    }
}
