// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TAPNetwork

/// A machine whose TAP interface is set by a test.
struct TrialTAP: TAPControl {
    var upResult: Result<[TAPChange], TAPError> = .failure(.notPermitted)
    /// Whether there is NAT after `up`.
    var hasNAT = false
    var downResult: Result<[TAPChange], TAPError> = .failure(.notPermitted)
    var renewResult: Result<[TAPName], TAPError> = .failure(.notPermitted)
    var statusResult: Result<TAPStatus, TAPError> = .failure(.notPermitted)
    /// The settings that `up` must get; nil for any.
    var expected: TAPSettings?
    /// The `keepsForwarding` that `down` must get; nil for any.
    var expectedKeeping: Bool?

    func up(_ settings: TAPSettings) throws(TAPError) -> TAPCompletion {
        if let expected, expected != settings { throw .ruleProgramFailed("asked for \(settings)") }
        return TAPCompletion(changes: try upResult.get(), hasNAT: hasNAT)
    }

    func down(_: TAPName, keepsForwarding: Bool) throws(TAPError) -> [TAPChange] {
        if let expectedKeeping, expectedKeeping != keepsForwarding { throw .ruleProgramFailed("asked for another") }
        return try downResult.get()
    }

    func renew() throws(TAPError) -> [TAPName] { try renewResult.get() }

    func status(_: TAPName) throws(TAPError) -> TAPStatus { try statusResult.get() }
}
