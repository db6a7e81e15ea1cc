// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Networks
import NodeAccess
import SignerAPI

/// Solana and Tron have no nonces, so nothing there shows that the audit log was lost together with the journal. The
/// signer's EVM addresses show it for them.
struct NonceEvidence: Sendable {
    /// The addresses whose nonces the journal or the audit log explains.
    var explained: [AccountName] = []
    var unexplained: UnexplainedNonce?
    /// Why an address wasn't checked.
    var failure: String?

    /// An earlier finding stands until its own address is explained.
    func unexplained(after earlier: UnexplainedNonce?) -> UnexplainedNonce? {
        guard let earlier, !explained.contains(where: { $0.label == earlier.account }) else { return unexplained }
        return earlier
    }
}

/// An EVM address has used a nonce that no log explains.
struct UnexplainedNonce: Equatable, Sendable {
    /// Its ``AccountName/label``.
    let account: String
    /// For people.
    let sentence: String
}

extension AccountName {
    var label: String { "\(chain.id) \(address)" }
}

extension Payments {
    /// Asks once for each EVM address.
    ///
    /// - Returns: why a count is missing.
    func countUsedNonces() async -> String? {
        let failures = await accounts.filter { $0.payer.network == .ethereum }.concurrentMap { account -> String? in
            let (chain, payer) = account
            do {
                let name = AccountName(chain: try await chain.context.nodes.name(), address: payer.address)
                guard readings.status.usedCounts[name] == nil else { return nil }
                let count = try await chain.usedCount(of: payer)
                readings.update { $0.usedCounts[name] = count }
                return nil
            } catch {
                return "Only the nonces on the signer's EVM chains can show that it's complete. "
                    + SignerError(error).sentence
            }
        }
        return failures.compactMap(\.self).first
    }

    /// Compares the counts with the journal.
    ///
    /// - Parameter read: the addresses whose entries have just been imported.
    func nonceEvidence(afterReading read: [AccountName]) async throws -> NonceEvidence {
        var evidence = NonceEvidence()
        let counts = readings.status.usedCounts
        for account in knownAccounts {
            guard let count = counts[account.name] else { continue }
            guard read.contains(account.name) else {
                return NonceEvidence(failure: "The node for \(account.name.chain) has only just responded.")
            }
            do {
                if count > 0 { try await account.chain.explain(usedCount: count, of: account.payer) }
                evidence.explained.append(account.name)
            } catch let error as SignerError where error.isOf(.needsConfirmation) {
                evidence.unexplained = UnexplainedNonce(account: account.name.label, sentence: error.sentence)
                break
            } catch let error as SignerError where error.isOf(.addressInUse) {
                // Its entries weren't imported, so its nonces show nothing.
            }
        }
        return evidence
    }
}
