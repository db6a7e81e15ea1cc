// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// `POST /sign/batch`: many requests of `POST /sign` under one caller's signature.
package enum SignBatch {
    /// The bodies. The enclave reads each one as it reads that of a single call.
    package static let requests = Field(
        "requests", List(Object(WalletCalls.sign.request), Limits.batchRequests),
        "Bodies of `POST /sign`. One that has no field of a source uses the source beside `requests`.")
    /// In each result.
    package static let status = Field(
        "status", Whole<Int>(200...599), "The HTTP status that the request would get alone.")
    /// One for each request.
    package static let results = Field(
        "results", List(Sealed(), Limits.batchRequests),
        "In the order of `requests`: `status`, and the fields of the answer of `POST /sign` or of a refusal, "
            + "except `receipt`.")

    /// The declaration.
    package static let call = Call(
        .post, "/sign/batch", "Signs many requests under one caller's signature.",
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
