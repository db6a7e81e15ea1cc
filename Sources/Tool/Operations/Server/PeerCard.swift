// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import NIOSSL
import Session
import TextFormats

/// `NAME.peer`: how other gateways reach and recognise a server's gateway. It has no secret.
struct PeerCard {
    private static let mark = "renclave_peer"

    let name: String
    let address: ServerAddress
    /// The gateway's certificate, in PEM.
    let certificate: String
    /// SHA-256 of the token that it sends to its peers.
    let tokenHash: [UInt8]

    static func decode(_ bytes: [UInt8]) -> PeerCard? {
        guard let json = try? JSONValue(parsing: bytes), json.member(mark) == JSONValue.number(1),
            case .string(let name)? = json.member("name"), name.isPlainName,
            case .string(let url)? = json.member("url"), let address = ServerAddress(url),
            case .string(let certificate)? = json.member("certificate"), !certificate.isEmpty,
            (try? NIOSSLCertificate.fromPEMBytes(Array(certificate.utf8)))?.count == 1,
            case .string(let digits)? = json.member("token_sha256"), let hash = Hex.decode(digits), hash.count == 32
        else { return nil }
        return PeerCard(name: name, address: address, certificate: certificate, tokenHash: hash)
    }

    static func read(_ path: String, in session: any ToolSession) throws(CommandFailure) -> PeerCard {
        guard let card = decode(try MemberFiles.read(path, "file", in: session)) else {
            throw .failed(
                "\(path) is not a peer file that this release can read.",
                hint: "renclave server init writes NAME.peer, and keeps a copy in \(ServerFiles.peerCard).")
        }
        return card
    }

    var text: [UInt8] {
        let json = JSONValue.fields([
            Self.mark: .number(1), "name": .string(name), "url": .string(address.gateway.text),
            "certificate": .string(certificate), "token_sha256": .hex(tokenHash),
        ])
        return Array("\(json.line)\n".utf8)
    }

    /// The text of an invitation to this gateway, whose new token is added to the list.
    func invitation(for name: String, as role: Role, in tokens: inout TokenList) throws(CommandFailure) -> [UInt8] {
        let token = try tokens.create(name, role)
        return try Invitation(
            name: name, role: role.rawValue, address: address.gateway, certificate: certificate, token: token
        ).text
    }
}
