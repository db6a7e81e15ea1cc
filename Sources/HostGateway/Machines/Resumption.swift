// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import ServiceLifecycle

/// Lets a restarted server sign by its stored rules, once it has every freeze that this gateway can learn of.
///
/// Shares and a peer's key come with the floor of versions. A key from the disk does not, so with peers it waits for
/// one of them or for a member.
struct Resumption: ServiceLifecycle.Service {
    /// Who has told the floor.
    private enum Source {
        case none
        case peers([MachineFollower.Reply])
        case member
    }

    private static let interval = Duration.milliseconds(250)
    /// How often a server that awaits nothing asks its peers.
    private static let followingInterval = Duration.seconds(2)
    private static let identifier = "resume"

    let enclave: any JoiningEnclave
    let freeze: FreezeKeeper
    /// nil without peers.
    let follower: MachineFollower?

    func run() async {
        await cancelWhenGracefulShutdown {
            var nextRound = ContinuousClock.now
            repeat { await turn(&nextRound) } while (try? await Task.sleep(for: Self.interval)) != nil
        }
    }

    /// For a call that has come before the next turn.
    ///
    /// - Returns: whether the enclave has stopped waiting.
    func resumeWithoutPeers() async -> Bool { await resume(toldBy: .none) }

    /// The member's tool has shown the enclave all that it knows. A silent peer is not waited for.
    ///
    /// - Returns: whether the enclave has stopped waiting.
    func resumeForMember() async -> Bool {
        if let own = await information() { _ = await follower?.follow(from: own) }
        return await resume(toldBy: .member)
    }

    private func turn(_ nextRound: inout ContinuousClock.Instant) async {
        guard let own = await information() else { return }
        guard let machine = own.machineStatus else {
            try? await Task.sleep(for: Self.followingInterval)
            return
        }
        if machine.awaitsFloor { _ = await resumeWithoutPeers() }
        guard let follower, machine.awaitsFloor || ContinuousClock.now >= nextRound else { return }
        let replies = await follower.follow(from: own)
        nextRound = .now + Self.followingInterval
        if machine.awaitsFloor { _ = await resume(toldBy: .peers(replies)) }
    }

    private func resume(toldBy source: Source) async -> Bool {
        guard let own = await information() else { return false }
        guard let machine = own.machineStatus, machine.awaitsFloor else { return true }
        if let stored = machine.stored {
            guard await freeze.store(beyond: stored) else { return false }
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
            return !others.contains { stored.hasLowerFloor(than: $0) }
        }
    }

    private func information() async -> EnclaveInfo? {
        guard enclave.isConnected else { return nil }
        return try? await enclave.ask(.info, NoFields(), requestIdentifier: Self.identifier)
    }
}
