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
