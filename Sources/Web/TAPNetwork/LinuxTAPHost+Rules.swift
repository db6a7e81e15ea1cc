// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CNetwork
import Glibc

extension LinuxTAPHost {
    /// Where to look for the program. A privileged command must not take it from a path in the environment.
    private static let programs = [
        "/usr/sbin/nft", "/sbin/nft", "/usr/local/sbin/nft", "/usr/bin/nft", "/run/current-system/sw/bin/nft",
    ]
    private static let outputBytes = 262_144

    /// See ``TAPHost/ruleTables()``.
    package func ruleTables() throws(TAPError) -> [String] {
        let start = "table inet "
        return try run("list tables inet\n").split(separator: "\n").filter { $0.hasPrefix(start) }
            .map { String($0.dropFirst(start.count)) }
    }

    /// See ``TAPHost/ruleTable(_:)``.
    package func ruleTable(_ name: String) throws(TAPError) -> String {
        try run("list table inet \(name)\n")
    }

    /// See ``TAPHost/replaceRuleTable(_:with:)``.
    package func replaceRuleTable(_ name: String, with text: String) throws(TAPError) {
        // One transaction: the first line ensures that the second one always finds a table.
        _ = try run("table inet \(name)\ndelete table inet \(name)\n\(text)")
    }

    /// See ``TAPHost/removeRuleTable(_:)``.
    package func removeRuleTable(_ name: String) throws(TAPError) {
        _ = try run("delete table inet \(name)\n")
    }

    /// - Returns: the program's output.
    private func run(_ rules: String) throws(TAPError) -> String {
        // Unsafe: the path outlives the call.
        guard let program = Self.programs.first(where: { unsafe access($0, X_OK) == 0 }) else {
            throw .ruleProgramMissing
        }
        let input = Array(rules.utf8)
        var output = [UInt8](repeating: 0, count: Self.outputBytes)
        var (length, exitStatus) = (output.count, Int32(0))
        // Unsafe: all arguments outlive the call, which gets their lengths.
        let error = unsafe renclave_network_run_rules(
            program, input, input.count, &output, &length, &exitStatus)
        guard error == 0 else { throw .failed(.runningRuleProgram, errno: error) }
        let text = String(decoding: output.prefix(length), as: UTF8.self)
        guard exitStatus == 0 else {
            if text.contains("Operation not permitted") { throw .notPermitted }
            let line = text.split(separator: "\n").first.map(String.init)
            throw .ruleProgramFailed(line ?? "it exited with status \(exitStatus)")
        }
        return text
    }
}
