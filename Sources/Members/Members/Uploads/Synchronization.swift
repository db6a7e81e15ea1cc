// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
package import Session

/// The step with which a command begins, so that every command sees the same state: it updates the quorum file, keeps
/// the verified rules with their approvals, and delivers open freezes. Without the gateway, the saved state stays.
package struct Synchronization: Sendable {
    /// Whether the enclaves that respond have the freezes that this user knows to be open.
    package enum FreezeDelivery: Equatable, Sendable {
        case complete
        case incomplete
        /// The user's record can't be used, so it may have a freeze that wasn't sent.
        case unknown(CommandFailure)
    }

    package let copy: QuorumCopy
    /// nil if it wasn't tried.
    package private(set) var freezeDelivery: FreezeDelivery?

    /// - Parameters:
    ///   - warns: false if the command shows forks itself.
    ///   - deliveringFreezes: false for `renclave freeze`, which does that itself and must not wait for the rules.
    package init(
        of path: String, through address: GatewayAddress, warns: Bool = true, deliveringFreezes: Bool = true,
        in session: any ToolSession
    ) async throws {
        copy = try await QuorumCopy.updated(at: path, through: address, in: session)
        if warns { copy.following?.warnings.forEach(session.reporter.remark) }
        MemberFolder.updateOwn(with: copy.file, in: session)
        guard deliveringFreezes else { return }
        // Each further call to a gateway that is down would wait for its own timeout.
        if case .failure(let failure) = copy.uploads, !failure.isGatewayRefusal { return }
        freezeDelivery = await Self.exchangeRecords(with: address, under: copy.file.head.checked, in: session)
    }

    /// The part for rules and freezes, which also applies to a quorum file that travels by hand. A damaged record
    /// gives a warning here, and stops any command that depends on it.
    package static func exchangeRecords(
        with address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession
    ) async -> FreezeDelivery {
        let key = manifest.quorumKey.fingerprint
        let isMember = !MemberFolder.own(among: manifest.manifestSet.people, in: session).isEmpty
        var outcome: FreezeDelivery?
        do throws(CommandFailure) {
            // A member can also keep their key outside the tool's folder.
            if !isMember, try FreezeMemory(quorumKey: key, in: session).read().openOrders.isEmpty {
                return .complete
            }
            let delivery = try await FreezeExchange(at: address, under: manifest, in: session).deliverOpenFreezes()
            let delivered: FreezeDelivery = delivery.isComplete ? .complete : .incomplete
            outcome = delivered
            _ = try await ProvenRules.active(in: delivery.runs, at: address, under: manifest, in: session)
            let (held, seen) = (
                delivery.runs.lastActive.version, try RulesMemory(quorumKey: key, in: session).highestInForce
            )
            if held > 0, held < seen {
                session.reporter.remark(
                    "Warning: This enclave has older rules than you've seen active. To load yours, run: renclave unlock"
                )
            }
            return delivered
        } catch {
            session.reporter.remark("Warning: Couldn't update your records. \(error.sentence)")
            return outcome ?? .unknown(error)
        }
    }
}
