// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension AttestationPolicy {
    /// The tolerance between clocks in milliseconds: those of the document's module, of the certificates' issuer, and
    /// of the verifier.
    package static let clockTolerance: Int64 = 60_000

    /// Checks a document, whose signature and root are verified, against this policy.
    ///
    /// - Throws: `future`, `stale`, `wrongNonce` or `otherMeasurements`, the first that applies.
    func check(_ document: AttestationDocument, at instant: AttestationVerifier.Instant) throws(AttestationError) {
        if case .at(let milliseconds) = instant {
            let age = Int128(milliseconds) - Int128(document.timestamp)
            guard age >= -Int128(Self.clockTolerance) else { throw .future }
            if let maximumAge, age > Int128(maximumAge) { throw .stale }
        }
        if let nonce, document.nonce != nonce { throw .wrongNonce }
        if let register = firstOtherRegister(in: document.registers) { throw .otherMeasurements(register: register) }
    }

    /// The first register at which no accepted set matches any more; `nil` if a set matches or measurements are not
    /// compared.
    private func firstOtherRegister(in registers: [Int: [UInt8]]) -> Int? {
        guard !measurements.isEmpty else { return nil }
        return (0..<4).first { last in
            !measurements.contains { $0.fit(registers, through: last) }
        }
    }
}

extension AttestationPolicy.Measurements {
    /// Whether the registers up to and including `last`, at most 3, match this set.
    fileprivate func fit(_ registers: [Int: [UInt8]], through last: Int) -> Bool {
        [pcr0, pcr1, pcr2, pcr3].prefix(last + 1).enumerated().allSatisfy { index, value in
            value == nil || registers[index] == value
        }
    }
}
