// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

@testable import NodeCache
@testable import PaymentEngine

/// A screening program that remembers what it has allowed.
final class SimulatedScreening {
    /// Returns nil to hang.
    var decide: (_ id: String) -> ScreeningVerdict?
    /// For each ID, when it gave the consents that no request for a signature has used yet.
    fileprivate var consents: [String: [Moment]] = [:]

    init(_ decide: @escaping (String) -> ScreeningVerdict?) { self.decide = decide }

    func verdict(on id: String, at now: Moment) -> ScreeningVerdict? {
        let verdict = decide(id)
        if verdict == .allow { consents[id, default: []].append(now) }
        return verdict
    }
}

extension Simulation {
    /// Each request for a signature needs a recent consent of its own, unless it replaces a sent transaction.
    func checkScreening(of order: SignatureOrder<Family>) throws {
        guard let screening, let id = order.id, try signer.payment(withID: id)?.firstTransaction == nil else { return }
        guard let time = screening.consents[id]?.popLast(), !now.hasReached(time.adding(.seconds(62))) else {
            throw Violation(description: "\(id) is signed without the screening program's consent")
        }
    }

    /// The usual faults, with a program that changes its mind.
    func runWithScreening() async throws {
        signer.settings.screens = true
        screening = SimulatedScreening { [unowned self] _ in
            if dice.chance(3) { return nil }
            if dice.chance(5) { return .deny(reason: "listed") }
            return dice.chance(10) ? .later(failure: nil) : .allow
        }
        try await run()
    }

    /// Restarts the signer with or without the program.
    func restart(screens: Bool) throws {
        crash()
        signer.settings.screens = screens
        try startSigner()
    }
}
