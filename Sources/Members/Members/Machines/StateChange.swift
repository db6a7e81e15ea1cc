// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// What a command wants the fleet to keep, and which signed statuses show it.
package enum StateChange: Sendable {
    case rules(RulesMark)
    /// An enclave of an earlier release shows the freeze as this void version; nil before that is sent.
    case freeze(Freeze, voiding: UInt64?)
    /// No freeze is open.
    case resumption
    /// A run has the grant.
    case grant
    /// One of the manifests with these hashes.
    case manifest([[UInt8]])

    /// Whether a run shows that the change is active.
    package func isActive(in run: RunStatus) -> Bool {
        switch self {
        case .rules(let rules):
            guard case .held = run.rules else { return false }
            return run.lastActive.matches(rules)
        case .freeze: return isFrozen(run.freezes, isOfEarlierRelease: run.isOfEarlierRelease)
        case .resumption: return !run.isFrozen
        case .grant: return run.grant != nil
        case .manifest: return false
        }
    }

    /// Whether a server shows that the change is on its disk.
    ///
    /// - Parameter quorumKey: the fingerprint.
    package func isStored(by machine: MachineStatus, quorumKey: [UInt8]) -> Bool {
        guard let stored = machine.stored, stored.quorumKey == quorumKey else { return false }
        switch self {
        case .rules(let rules):
            guard stored.freezes.openVoidedVersion == nil, stored.rulesVersion == rules.version else { return false }
            return stored.isOfEarlierRelease || stored.rulesHash == rules.hash
        case .freeze: return isFrozen(stored.freezes, isOfEarlierRelease: stored.isOfEarlierRelease)
        case .resumption: return !stored.isFrozen
        case .grant: return machine.grant == .held && machine.isWritable
        case .manifest(let hashes): return hashes.contains(stored.manifestHash)
        }
    }

    private func isFrozen(_ log: FreezeLog, isOfEarlierRelease: Bool) -> Bool {
        guard case .freeze(let freeze, let voiding) = self else { return false }
        guard isOfEarlierRelease else { return log.open.contains(freeze) }
        guard let voiding, let voided = log.openVoidedVersion else { return false }
        return voided >= voiding
    }
}
