// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import PaymentLists
import QuotedText
package import SignerAPI

extension Deposit {
    /// Turns the results of deposits that were probably misread into failures.
    ///
    /// - Parameter results: one for each deposit.
    /// - Returns: one message for each kind of oddity among those.
    package static func failMisread(_ deposits: [Deposit], in results: inout [SweepResult]) -> [String] {
        Oddity.allCases.compactMap { oddity in
            let places = deposits.indices.filter { deposits[$0].oddity == oddity }
            guard let first = places.first, places.allSatisfy({ results[$0].isUnused }) else { return nil }
            func problem(at place: Int) -> String {
                "The seed data \(deposits[place].data.shown) names an unused wallet, and \(oddity.explanation) "
                    + "If it is right as it is, add --exact."
            }
            for place in places {
                results[place].state = .failed
                results[place].problem = problem(at: place)
            }
            return problem(at: first) + (places.count > 1 ? " The same applies to \(places.count - 1) more." : "")
        }
    }
}
