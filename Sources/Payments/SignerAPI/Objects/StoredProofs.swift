// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract

/// The response of `GET deposit_proofs`. The signer doesn't verify what it lists, so only a reconciliation may use it.
package struct StoredProofs: APIObject {
    package static var name: String? { "DepositProofs" }

    package var seedType = ""
    package var highest: Int64 = 0
    package var proofs: [StoredProof] = []
    package var next: Int64?

    package static let members: [Member<Self>] = [
        Member(\.seedType, "seed_type", Text(), "The seed type of the watched wallets."),
        Member(\.highest, "highest", Forms.count(in: 0...CustomerNumber.all.upperBound), "The highest watched number."),
        Member(
            \.proofs, "proofs", List(Nested<StoredProof>()),
            "Up to 1,000 addresses from the journal. They aren't verified, so never give one to a customer."),
        Member(\.next, "next", Forms.count.optional, "Pass it as `after` to continue. Absent on the last page."),
    ]

    package init() {}
}

/// One wallet's address on one network, with the enclave's signature.
package struct StoredProof: APIObject {
    package var data = ""
    package var network = ""
    package var address = ""
    /// In hexadecimal.
    package var signature = ""

    package static let members: [Member<Self>] = [
        Member(\.data, "data", Text(), "The wallet's seed data."),
        Member(\.network, "network", Forms.term, "`ethereum` for all EVM chains, `solana` or `tron`."),
        Member(\.address, "address", Forms.term, "The wallet's address."),
        Member(\.signature, "proof", Forms.term, "The enclave's `proof` from `POST /derive-address`, in hexadecimal."),
    ]

    package init() {}
}
