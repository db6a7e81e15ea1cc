// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks
package import TextFormats

/// The name of a network.
package struct NetworkName: Form {
    package init() {}

    package var rule: String { "one of \(Self.names)" }

    package func schema(_ side: Side) -> JSONValue { ["enum": .array(Network.all.map { .string($0.name) })] }

    package func read(_ node: JSONNode) throws(RequestError) -> Network {
        guard let network = Network(named: try node.string()) else {
            throw node.refusal(
                .unknownChain, "isn't a supported chain", hint: "\(Self.hint); use ethereum for all EVM chains")
        }
        return network
    }

    package func write(_ value: Network, to buffer: inout [UInt8]) {
        buffer.writeJSON(value.name)
    }

    /// The refusal of a request that names no network.
    package static var missing: RequestError { RequestError(.missingField, "chain", "is required", hint: hint) }

    private static var names: String { Network.all.map(\.name).joined(separator: ", ") }
    private static var hint: String { "the supported chains are \(names)" }
}
