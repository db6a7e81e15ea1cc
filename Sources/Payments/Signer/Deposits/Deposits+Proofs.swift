// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Networks
import PaymentJournal
import SignerAPI
import TextFormats

extension Deposits {
    private static let proofsInPage = 1000

    /// The journal's rows as they are. A member verifies them, and must see a forged one fail.
    func proofs(_ selection: ProofSelection) async throws -> StoredProofs {
        let watch = try await wallets.watch()
        let rows = try await journal.read { try $0.wallets(afterRow: selection.after, limit: Self.proofsInPage) }
        let chains = Set(rows.map(\.network)).compactMap { ChainName($0.name) }
        return StoredProofs {
            $0.seedType = watch.seedType
            $0.highest = watch.highest
            $0.proofs = rows.map { row in
                StoredProof {
                    $0.data = String(decoding: row.data, as: UTF8.self)
                    $0.network = row.network.name
                    $0.address = chains.first { $0.network == row.network }?.address(row.address).description ?? ""
                    $0.signature = Hex.encode(row.proof)
                }
            }
            $0.next = rows.count == Self.proofsInPage ? rows.last?.row : nil
        }
    }
}
