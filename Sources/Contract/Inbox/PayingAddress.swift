// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
package import TextFormats

/// The address that a stopped or rejected payment is from, as the audit log names it.
package struct PayingAddress: Equatable, Sendable {
    /// The network's name.
    package let chain: String
    package let chainID: String?
    /// In the one form in which the enclave writes it.
    package let address: String

    package init(chain: String, chainID: String?, address: String) {
        self.chain = chain
        self.chainID = chainID
        self.address = address
    }

    /// With the field names of an intent.
    package var json: JSONValue {
        .fields(["chain": .string(chain), "chain_id": chainID.map(JSONValue.string), "from": .string(address)])
    }
}

extension ApprovalText {
    /// nil unless the summary names one address that pays. A person's signature covers these lines, and no caller can
    /// choose their labels.
    package var payer: PayingAddress? {
        func line(_ label: SummaryLabel) -> String? { summary.first { $0.label == label.rawValue }?.text }
        // A name in parentheses can follow the value.
        func value(_ label: SummaryLabel) -> String? { line(label).map { text in String(text.prefix { $0 != " " }) } }
        guard let address = value(.from), let shown = line(.chain),
            let network = Network.all.first(where: { $0.shown == shown })
        else { return nil }
        return PayingAddress(chain: network.name, chainID: value(.chainID), address: address)
    }
}
