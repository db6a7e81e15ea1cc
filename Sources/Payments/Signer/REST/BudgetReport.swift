// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Rules
import SignerAPI
import TextFormats

/// Answers `GET budgets`: what the signer's caller can still spend, by the signed status of the grant's holder.
struct BudgetReport: Sendable {
    let rules: VerifiedRules
    /// The name under which the signer calls the enclave.
    let caller: String?

    func answer() async throws -> SignerResponse {
        let ofCaller = try await rules.fresh().rules.filter { $0.callers.names.contains(caller ?? "") }
        let names = Set(ofCaller.flatMap(\.budgets).map(\.name))
        let runs = try await rules.runs()
        guard var status = runs.holder ?? runs.first else { throw SignerError.forged }
        status.budgets.removeAll { !names.contains($0.name) }
        var object = JSONObject()
        status.writeSummary(to: &object)
        return SignerResponse(WrittenJSON(valid: object.finished()))
    }
}
