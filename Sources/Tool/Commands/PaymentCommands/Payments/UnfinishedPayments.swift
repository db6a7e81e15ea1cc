// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import CommandKit
import GatewayAccess
package import Operations
import PaymentJournal
import Session
import Signer
import SignerAPI
import SignerClient

extension UnfinishedPayments {
    /// Asks the signer or reads the journal that `renclave send` uses on this machine.
    package init(in session: CommandSession) async {
        do {
            if let signer = try SignerURLOptions.usual(in: session) {
                let open = try await ReportedPayment.unfinished { try await signer.list($0).payments }
                self = .atSigner(open.compactMap(\.handle))
                return
            }
        } catch {
            let sentence = (error as? CommandFailure)?.sentence ?? (error as? SignerRefusal)?.sentence
            self = .signerFails(sentence ?? "It doesn't list its payments.")
            return
        }
        do {
            let location = try JournalOptions.location(named: nil, in: session)
            guard !Self.hasNeverPaid(with: location, in: session) else {
                self = .noSigner
                return
            }
            self = .ids(try await location?.unfinishedPayments().compactMap(\.handle) ?? [])
        } catch {
            self = .unreadable
        }
    }

    /// Whether this user has joined as a caller that has neither a journal nor a unit on this machine.
    private static func hasNeverPaid(with location: JournalLocation?, in session: CommandSession) -> Bool {
        guard case .folder(let path)? = location, let file = Profiles(in: session).callerKey?.split(separator: "/").last
        else { return false }
        let (folder, unit) = (JournalFolder(path: path), SignerFiles(caller: String(file.dropLast(".pem".count))))
        return !folder.mayHaveFile && !folder.isMoved && !MemberFiles.exists(unit.settings)
    }
}

extension CommandSession {
    /// One sentence for each chain on which the user's signer reaches no node. Its balances ask each node now.
    package func nodeOutages() async -> [String] {
        do {
            guard let signer = try SignerURLOptions.usual(in: self) else { return [] }
            let chains = Dictionary(grouping: try await signer.balances().balances, by: \.chain)
            return chains.sorted { $0.key < $1.key }.compactMap { chain, balances -> String? in
                let errors = balances.filter { $0.retryAfter == nil }.compactMap(\.error)
                guard let cause = errors.first, errors.count == balances.count else { return nil }
                return "Your signer can't pay on \(chain). \(cause)"
            }
        } catch {
            // A node that has never responded hasn't told its chain either.
            guard let refusal = error as? SignerRefusal, refusal.reason == SignerError.Cause.nodeUnavailable.rawValue
            else { return [] }
            return ["Your signer can't pay. \(refusal.sentence)"]
        }
    }
}
