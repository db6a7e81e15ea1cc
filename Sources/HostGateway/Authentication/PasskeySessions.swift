// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Synchronization

/// The tokens that passkeys have signed in with. Memory is enough, because the page repeats its sign-in if a gateway
/// doesn't know the token.
final class PasskeySessions: Sendable {
    private struct Session {
        let name: String
        let tokenHash: [UInt8]
        let validUntil: Int64
    }

    /// For one person. A further one replaces their oldest.
    private static let mostSessions = 16

    private let state = Mutex<(sessions: [Session], rulesVersion: UInt64?)>(([], nil))

    /// Adds a sign-in that the enclave has verified under a version of the rules.
    func add(_ signIn: SignIn, of name: String, rulesVersion: UInt64) {
        note(rulesVersion: rulesVersion)
        state.withLock { state in
            state.sessions.removeAll { $0.tokenHash == signIn.tokenHash }
            let own = state.sessions.indices.filter { state.sessions[$0].name == name }
            if own.count >= Self.mostSessions { state.sessions.remove(at: own[0]) }
            state.sessions.append(Session(name: name, tokenHash: signIn.tokenHash, validUntil: signIn.validUntil))
        }
    }

    /// Ends all sessions if the rules have changed or are gone, because newer ones may have removed a passkey.
    func note(rulesVersion: UInt64) {
        state.withLock { state in
            if state.rulesVersion != rulesVersion { state = ([], rulesVersion) }
        }
    }

    /// Whose token this is; nil if it is unknown or has expired.
    ///
    /// - Parameter time: milliseconds since 1970.
    func name(ofToken token: Substring, at time: Int64) -> String? {
        let hash = Array(token.utf8).sha256
        return state.withLock { $0.sessions.first { $0.tokenHash == hash && time < $0.validUntil }?.name }
    }
}
