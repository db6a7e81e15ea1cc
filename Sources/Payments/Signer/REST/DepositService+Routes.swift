// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import URLText

extension DepositService {
    /// Reads the request of a call, and makes it.
    func answer(_ call: DepositCall, on route: SignerRoute, body: [UInt8]) async throws -> any APIObject {
        switch call {
        case .address:
            return try await address(
                AddressSelection(parameter: route.parameter, query: route.query, percentDecoded: \.percentDecoded))
        case .list:
            var selection = try DepositSelection(query: route.query, percentDecoded: \.percentDecoded)
            if !route.mayPay { selection.highest = nil }
            return try await deposits(selection)
        case .show: return try await deposit(route.parameter)
        case .credit: return try await credit(route.parameter)
        case .hold: return try await hold(route.parameter)
        case .release: return try await release(route.parameter)
        case .status: return try await status()
        case .check: return try await check(WalletToCheck(request: body))
        case .accept: return try await accept(RemainderToAccept(request: body))
        case .proofs: return try await proofs(ProofSelection(query: route.query))
        }
    }
}

extension SignerError {
    static var watchesNoDeposits: SignerError {
        SignerError(
            .notWatched, "This signer doesn't watch deposits.",
            hint: "start it with --deposits-since, as docs/guides/deposits.md describes")
    }
}
