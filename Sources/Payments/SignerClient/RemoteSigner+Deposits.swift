// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
package import SignerAPI

extension RemoteSigner: DepositService {
    package func address(_ selection: AddressSelection) async throws -> ProvenAddress {
        try await send(.deposit(.address), about: "\(selection.number)", query: selection.query)
    }

    package func deposits(_ selection: DepositSelection) async throws -> ListedDeposits {
        try await send(.deposit(.list), query: selection.query)
    }

    package func deposit(_ id: String) async throws -> ReportedDeposit { try await send(.deposit(.show), about: id) }

    package func credit(_ id: String) async throws -> ReportedDeposit { try await send(.deposit(.credit), about: id) }

    package func hold(_ id: String) async throws -> ReportedDeposit { try await send(.deposit(.hold), about: id) }

    package func release(_ id: String) async throws -> ReportedDeposit { try await send(.deposit(.release), about: id) }

    package func status() async throws -> WatchStatus { try await send(.deposit(.status)) }

    package func check(_ wallet: WalletToCheck) async throws -> CheckedWallet {
        try await send(.deposit(.check), wallet)
    }

    package func accept(_ remainder: RemainderToAccept) async throws -> CheckedWallet {
        try await send(.deposit(.accept), remainder)
    }

    package func proofs(_ selection: ProofSelection) async throws -> StoredProofs {
        try await send(.deposit(.proofs), query: selection.query)
    }
}

extension DepositService {
    /// Follows the pages until it has the selection's `limit`, which can be more than a page's.
    ///
    /// - Returns: also the IDs of those that the signer has left out. They count toward the limit.
    package func allDeposits(
        _ selection: DepositSelection
    ) async throws -> (found: [ReportedDeposit], unverified: [String]) {
        var (found, unverified, page) = ([ReportedDeposit](), [String](), selection)
        while case let room = selection.limit - Int64(found.count + unverified.count), room > 0 {
            page.limit = min(room, DepositSelection.limits.upperBound)
            let listed = try await deposits(page)
            found += listed.deposits
            unverified += listed.unverified ?? []
            guard let next = listed.next else { break }
            guard let cursor = DepositCursor(next), cursor != page.after else { throw CommandFailure.unexpectedAnswer }
            page.after = cursor
        }
        return (found, unverified)
    }
}
