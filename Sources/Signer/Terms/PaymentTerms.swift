// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

struct PaymentTerms: Sendable {
    init(accounts: Accounts, chain: ChainIdentity, node: Node) {}
    func order(from body: [UInt8]) async throws -> PaymentOrder { throw SignerError(.failed, .notSupported, "B") }
    func check(_ body: [UInt8], in payments: Payments) async throws -> WrittenJSON {
        throw SignerError(.failed, .notSupported, "B")
    }
}
