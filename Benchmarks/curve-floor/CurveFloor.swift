// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// Prints the microseconds of one verification on P-256, in a loop on one thread. Each signature of an audit log needs
/// one.
@main
struct CurveFloor {
    private enum Failure: Error {
        case wrongResult
    }

    static func main() throws {
        let entropy = EntropySource()
        // A random value is out of range about once in 2³² times.
        let scalar = try entropy.bytes(P256.scalarBytes)
        let point = try P256.publicPoint(of: scalar.span)
        let signed = try (0..<200).map { _ in
            let digest = try entropy.bytes(P256.digestBytes)
            return (digest: digest, signature: try P256.sign(digest: digest, scalar: scalar.span))
        }
        let turns = try (0..<9).map { _ in
            try ContinuousClock().measure {
                for (digest, signature) in signed {
                    guard try P256.verify(signature, digest: digest, point: point) == .valid else {
                        throw Failure.wrongResult
                    }
                }
            }
        }
        print(turns.sorted()[turns.count / 2] / .microseconds(1) / Double(signed.count))
    }
}
