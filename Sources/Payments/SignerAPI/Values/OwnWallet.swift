// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import TextFormats

/// One of the quorum's own wallets as a recipient: the field `to_wallet`.
package enum OwnWallet: Equatable, Sendable {
    case named(String)
    case derived(type: String, data: String)

    private static var keys: WalletCalls.ToWallet { WalletCalls.ToWallet.keys }

    package init(_ node: JSONNode) throws(RequestError) {
        let (keys, body) = (Self.keys, try Object(Self.keys).read(node))
        switch try (body[keys.name], body[keys.seedType], body[keys.seedData]) {
        case (let name?, nil, nil): self = .named(name)
        case (nil, let type?, let data?): self = .derived(type: type, data: data)
        default: throw node.refusal(.missingField, "must have either wallet_name, or seed_type and seed_data")
        }
    }

    package var json: JSONValue {
        switch self {
        case .named(let name): .fields([Self.keys.name.name: .string(name)])
        case .derived(let type, let data):
            .fields([Self.keys.seedType.name: .string(type), Self.keys.seedData.name: .string(data)])
        }
    }

    /// Adds it to a request to the enclave.
    package func write(to request: inout JSONObject) {
        request.write(WalletCalls.request.toWallet) { object in
            switch self {
            case .named(let name): object.write(Self.keys.name, name)
            case .derived(let type, let data):
                object.write(Self.keys.seedType, type)
                object.write(Self.keys.seedData, data)
            }
        }
    }
}
