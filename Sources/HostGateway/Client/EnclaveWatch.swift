// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import ServiceLifecycle

/// A part of the gateway that acts on the enclave's state.
protocol EnclaveObserver: Sendable {
    /// Identifies its calls in the enclave's log.
    static var identifier: String { get }

    /// - Parameter info: nil if the enclave doesn't respond.
    /// - Returns: the time until the next observation.
    mutating func observe(_ info: EnclaveInfo?) async -> Duration
}

/// Shows an observer the enclave's state until the gateway stops.
///
/// Each observer has its own watch. So it always acts on a fresh state, and one that waits for a peer delays no other.
struct EnclaveWatch<Observer: EnclaveObserver>: ServiceLifecycle.Service {
    let enclave: any EnclaveAccess
    let observer: Observer
    /// The time before the first observation.
    var delay = Duration.zero

    func run() async {
        await cancelWhenGracefulShutdown {
            var (observer, pause) = (observer, delay)
            while (try? await Task.sleep(for: pause)) != nil {
                pause = await observer.observe(enclave.information(requestIdentifier: Observer.identifier))
            }
        }
    }
}
