// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// Lets a restarted server sign by its stored rules, once it has every freeze that this gateway can learn of.
///
/// Shares and a peer's key come with the floor of versions. A key from the disk does not, so with peers it waits for
/// one of them or for a member.
struct RestartGate: EnclaveObserver {
    /// Who has told the floor.
    private enum Source {
        case none
        case peers([MachineFollower.Reply])
        case member
    }

    private static let interval = Duration.milliseconds(250)
    /// How often a server that awaits nothing asks its peers.
    private static let followingInterval = Duration.seconds(2)
    static let identifier = "resume"

    let enclave: any EnclaveAccess
    let freeze: FreezeKeeper
    /// nil without peers.
    let follower: MachineFollower?
    /// When the peers are asked next, unless the enclave waits for them.
    var nextRound = ContinuousClock.now

    /// For a call that has come before the next turn.
    ///
    /// - Returns: whether the enclave has stopped waiting.
    func resumeWithoutPeers() async -> Bool { await resume(toldBy: .none) }

    /// The member's tool has shown the enclave all that it knows. A silent peer is not waited for.
    ///
    /// - Returns: whether the enclave has stopped waiting.
    func resumeForMember() async -> Bool {
        if let own = await enclave.information(requestIdentifier: Self.identifier) {
            _ = await follower?.follow(from: own)
        }
        return await resume(toldBy: .member)
    }

    mutating func observe(_ info: EnclaveInfo?) async -> Duration {
        guard let own = info else { return Self.interval }
        guard let machine = own.machineStatus else { return Self.followingInterval + Self.interval }
        if machine.awaitsFloor { _ = await resumeWithoutPeers() }
        guard let follower, machine.awaitsFloor || ContinuousClock.now >= nextRound else { return Self.interval }
        let replies = await follower.follow(from: own)
        nextRound = .now + Self.followingInterval
        if machine.awaitsFloor { _ = await resume(toldBy: .peers(replies)) }
        return Self.interval
    }

    private func resume(toldBy source: Source) async -> Bool {
        guard let own = await enclave.information(requestIdentifier: Self.identifier) else { return false }
        guard let machine = own.machineStatus, machine.awaitsFloor else { return true }
        if let stored = machine.stored {
            guard await freeze.synchronize() else { return false }
            guard !machine.hasUnlockedItself || isKnown(floorOf: stored, from: source) else { return false }
        }
        return (try? await enclave.askMachine(.resume, Array("{}".utf8), requestIdentifier: Self.identifier)) != nil
    }

    private func isKnown(floorOf stored: MachineStatus.Stored, from source: Source) -> Bool {
        guard let follower else { return true }
        switch source {
        case .none: return false
        case .member: return true
        case .peers(let replies):
            // A peer that waits too counts, or a blackout would stop the fleet.
            var others: [MachineStatus.Stored] = []
            for case .stored(let theirs) in replies { others.append(theirs) }
            guard !others.isEmpty else { return follower.isAlone(by: replies) }
            return !others.contains { stored.isBehind($0) }
        }
    }
}
