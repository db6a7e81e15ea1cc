// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// What a command wants the fleet to keep, and which signed statuses show it.
package enum StateChange: Sendable {
    case rules(RulesMark)
    case freeze(Freeze)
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
        case .freeze(let freeze): return run.freezes.open.contains(freeze)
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
            return stored.rulesHash == rules.hash
        case .freeze(let freeze): return stored.freezes.open.contains(freeze)
        case .resumption: return !stored.isFrozen
        case .grant: return machine.grant == .held && machine.isWritable
        case .manifest(let hashes): return hashes.contains(stored.manifestHash)
        }
    }
}
