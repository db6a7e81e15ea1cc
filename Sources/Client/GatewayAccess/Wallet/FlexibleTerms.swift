// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// The field `flexible` of a request: its approvals leave the order open, and the fee up to a limit.
package struct FlexibleTerms: Sendable {
    private let identifier: String
    private let maxFee: String

    /// - Parameter maxFee: as a person wrote it. Only the enclave knows the symbols of its rules.
    package init(identifier: String, maxFee: String) {
        self.identifier = identifier
        self.maxFee = maxFee
    }

    /// Writes the field.
    package func write(to object: inout JSONObject) {
        object.write(WalletCalls.request.flexible) { object in
            object.write(WalletCalls.Flexible.keys.identifier, identifier)
            object.write(WalletCalls.Flexible.keys.maxFee, maxFee)
        }
    }
}

extension GatewayRefusal {
    /// Whether it is about the `max_fee` of ``FlexibleTerms``.
    package var isOfMaxFee: Bool {
        field == "\(WalletCalls.request.flexible.name).\(WalletCalls.Flexible.keys.maxFee.name)"
    }
}
