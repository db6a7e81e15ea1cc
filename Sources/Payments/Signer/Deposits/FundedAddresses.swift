// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import DepositBook
import Intent
import PaymentJournal

/// The addresses of one chain that hold a watched token, whose outflows a round reads. It's valid for one term.
///
/// They are listed once for each set of tokens. After that, only those whose books have changed are looked up.
struct FundedAddresses: Sendable {
    /// One short reading of the journal, which finds addresses.
    typealias Query = @Sendable (Records) throws -> [[UInt8]]

    private static let rowsInPage = 1000

    private(set) var addresses = AddressSet()
    /// nil until a listing is complete.
    private var listedTokens: Set<Address>?
    /// They stay until they are looked up, so a failed reading loses none.
    private var changed: Set<[UInt8]> = []

    /// - Parameter new: the addresses whose books have had a commit.
    mutating func note(changed new: Set<[UInt8]>) { changed.formUnion(new) }

    mutating func update(
        for tokens: [Address], on chain: ChainName, reading read: (@escaping Query) async throws -> [[UInt8]]
    ) async throws {
        if listedTokens != Set(tokens) {
            (addresses, listedTokens, changed) = (AddressSet(), nil, [])
            for token in tokens {
                var last: [UInt8]? = []
                while let after = last {
                    let page = try await read {
                        try $0.addresses(holding: token, on: chain, after: after, limit: Self.rowsInPage)
                    }
                    for address in page { addresses.insert(address) }
                    last = page.count == Self.rowsInPage ? page.last : nil
                }
            }
            listedTokens = Set(tokens)
        }
        for page in Array(changed).pages(of: Self.rowsInPage) {
            let found = try await read { records in
                try tokens.flatMap { token -> [[UInt8]] in
                    try records.statuses(of: page, token: token, on: chain).filter(\.value.holdsMoney).map(\.key)
                }
            }
            for address in Set(page).subtracting(found) { addresses.remove(address) }
            for address in found { addresses.insert(address) }
        }
        changed = []
    }
}
