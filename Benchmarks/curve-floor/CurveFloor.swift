// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Measures the lower limit for a signature under rules: each of its three curve operations, alone on one thread.
///
/// Prints one JSON object with the microseconds of each operation in a loop.
@main
struct CurveFloor {
    static func main() throws {
        let inputs = try Inputs()
        let operations: [String: (Int) throws -> Bool] = [
            "k256_signature": inputs.signForWallet, "signature": inputs.sign, "verification": inputs.verify,
        ]
        let figures = try operations.mapValues(repeatedly)
        print("{\(figures.map { #""\#($0)":\#($1)"# }.sorted().joined(separator: ","))}")
    }

    /// The median of three batches of about 10 ms. A first batch warms up and sets their size.
    private static func repeatedly(_ operation: (Int) throws -> Bool) throws -> Double {
        let count = max(1, Int(10_000 / max(try microseconds(4, operation) / 4, 0.1)))
        return try (0..<3).map { _ in try microseconds(count, operation) }.sorted()[1] / Double(count)
    }

    /// - Parameter operation: gets a different number each time; returns whether the result was correct.
    private static func microseconds(_ count: Int, _ operation: (Int) throws -> Bool) throws -> Double {
        let elapsed = try ContinuousClock().measure {
            for number in 0..<count where try !operation(number) { throw Failure.wrongResult }
        }
        return elapsed / .microseconds(1)
    }

    private enum Failure: Error {
        case wrongResult
    }
}
