// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess

/// A call of `POST /sign` that is ready to be sent, alone or in a batch.
struct SignatureRequest<Value>: Sendable {
    let body: [UInt8]
    /// Checks an answer with the status 200, and makes the result of it.
    let result: @Sendable (WalletClient.Exchange) throws -> Value

    /// The same request, with its result in another form.
    func map<Other>(_ convert: @escaping @Sendable (Value) -> Other) -> SignatureRequest<Other> {
        SignatureRequest<Other>(body: body) { [result] in convert(try result($0)) }
    }
}
