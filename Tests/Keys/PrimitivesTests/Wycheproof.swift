// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import VectorKit

/// A case of a Wycheproof file.
protocol WycheproofCase: Decodable {
    var tcId: Int { get }
    var comment: String { get }
    var result: WycheproofResult { get }
}

/// The expected result of a case; an implementation may accept or refuse an `acceptable` one.
enum WycheproofResult: String, Decodable {
    case valid, invalid, acceptable
}

/// Cases with common parameters.
protocol WycheproofGroup: Decodable {
    associatedtype Case: WycheproofCase
    var tests: [Case] { get }
}

/// A file with Wycheproof test cases.
struct WycheproofFile<Group: WycheproofGroup>: Decodable {
    let numberOfTests: Int
    let testGroups: [Group]

    init(_ name: String) throws {
        self = try Vectors.decode(Self.self, from: "wycheproof/\(name)")
    }

    /// Runs every case of the supported groups, and records each wrong result.
    ///
    /// - Parameters:
    ///   - others: the number of cases in unsupported groups.
    ///   - accepts: whether the implementation accepts the case and returns the expected result.
    func run(
        others: Int = 0,
        where isOurs: (Group) -> Bool = { _ in true },
        accepts: (Group, Group.Case) throws -> Bool
    ) throws {
        var count = 0
        for group in testGroups where isOurs(group) {
            for test in group.tests {
                count += 1
                let accepted = try accepts(group, test)
                guard test.result != .acceptable, accepted != (test.result == .valid) else { continue }
                Issue.record("case \(test.tcId), \(test.comment): accepted \(accepted), but it is \(test.result)")
            }
        }
        #expect(count == numberOfTests - others)
    }
}
