// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Quorum
import SecretMemory

/// Measures the lower limit for the steps of a ceremony and of key forwarding: each curve operation, and the
/// verification of an attestation document, alone on one thread.
///
/// Prints one JSON object with `{"min_us","median_us"}` for each operation: microseconds for one, over all batches.
@main
struct CurveFloor {
    static func main() throws {
        let inputs = try Inputs()
        let documents = try DocumentInputs()
        let wallets = WalletInputs()
        let timings = try [
            Timing("k256_signature", of: wallets.sign), Timing("pbkdf2", of: wallets.stretch),
            Timing("derivation", of: wallets.derive),
            Timing("key_generation") { try inputs.generateKey($0) },
            Timing("point_check") { inputs.checkPoint($0) },
            Timing("agreement") { try inputs.agree($0) },
            Timing("signature") { try inputs.sign($0) },
            Timing("verification") { try inputs.verify($0) },
            Timing("envelope_seal") { try inputs.sealEnvelope($0) },
            Timing("guarded_memory") { try inputs.takeGuardedMemory($0) },
            Timing("p384_signature") { try documents.sign($0) },
            Timing("p384_verification") { documents.verifySignature($0) },
            Timing("document_verification") { try documents.verifyDocument($0) },
        ]
        print("{\(timings.map(\.json).joined(separator: ","))}")
    }
}

/// How long one operation takes.
struct Timing {
    private static let batches = 3
    private static let batchMicroseconds = 1000.0

    let name: String
    let fastest: Double
    let median: Double

    /// Measures in batches of about a millisecond. A first batch warms up and sets their size. The benchmark runs this
    /// beside each call, because the speed of a shared machine changes from second to second.
    ///
    /// - Parameter operation: gets a different number each time; returns whether the result was correct.
    init(_ name: String, of operation: (Int) throws -> Bool) throws {
        let single = try Self.microseconds(4, operation)
        let count = max(1, Int(Self.batchMicroseconds / max(single, 0.1)))
        let each = try (0..<Self.batches).map { _ in try Self.microseconds(count, operation) }.sorted()
        self.name = name
        fastest = each[0]
        median = each[each.count / 2]
    }

    var json: String { #""\#(name)":{"min_us":\#(fastest),"median_us":\#(median)}"# }

    /// Microseconds for one operation, averaged over `count`.
    private static func microseconds(_ count: Int, _ operation: (Int) throws -> Bool) throws -> Double {
        let clock = ContinuousClock()
        var isRight = true
        let elapsed = try clock.measure {
            for number in 0..<count {
                let result = try operation(number)
                isRight = isRight && result
            }
        }
        guard isRight else { throw WrongResult() }
        return elapsed / .microseconds(1) / Double(count)
    }
}

/// An operation gave a wrong result, so its time is useless.
struct WrongResult: Error {}
