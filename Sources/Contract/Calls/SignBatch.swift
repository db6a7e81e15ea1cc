// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// `POST /sign/batch`: many requests of `POST /sign` under one caller's signature.
package enum SignBatch {
    /// The bodies. The enclave reads each one as it reads that of a single call.
    package static let requests = Field(
        "requests", List(Object(WalletCalls.sign.request), Limits.batchRequests),
        "A list of `POST /sign` bodies. A body that doesn't specify a wallet source uses the one next to `requests`.")
    /// In each result.
    package static let status = Field(
        "status", Whole<Int>(200...599), "The HTTP status that the request would get on its own.")
    /// One for each request.
    package static let results = Field(
        "results", List(Sealed(), Limits.batchRequests),
        "One result per request, in order: `status`, plus the fields of the `POST /sign` response or refusal, "
            + "except `receipt`.")

    /// The declaration.
    package static let call = Call(
        .post, "/sign/batch", "Signs multiple requests, authenticated by a single caller signature.",
        body: .required(Fields([requests] + WalletCalls.sourceFields.all)),
        sample: #"'{"wallet":"rw1_…","requests":[{"chain":"ethereum","message":"hello"}]}'"#,
        answer: .object(Fields([results, RulesCalls.receipt])),
        reasons: [
            .wrongState, .badWallet, .notSupported, .frozen, .noGrant, .floorUnknown, .stateUnwritable,
            .unlistedMachine,
        ]
            + .anyCaller, roles: [.seed],
        needsEntry: true)
}
