// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import ProcessKit

/// A model in `Models/`, which spin simulates so that a test can replay its steps against the real decisions.
///
/// The model prints each step as one line that begins with `step`, such as `printf("step give %d %d\n", from, to)`.
/// A simulation defines `TRACE`, so that a model can leave its printing out of a search.
package struct Model: Sendable {
    /// Spin did not run, rejected the model, or found a violation.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    private let name: String
    private let defines: [String: Int]

    /// - Parameters:
    ///   - name: of the file, without `.pml`.
    ///   - defines: for the preprocessor.
    package init(_ name: String, defines: [String: Int] = [:]) {
        self.name = name
        self.defines = defines
    }

    /// The steps of one random simulation. The same seed gives the same steps with the same version of spin.
    ///
    /// - Parameter statements: how many the simulation executes at most. A step usually takes many.
    package func trace(seed: Int, statements: Int) throws -> [ModelStep] {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let definitions = defines.map { "-D\($0.key)=\($0.value)" }.sorted() + ["-DTRACE"]
        // Spin writes a file into its working directory, and finds its preprocessor on the PATH.
        let spin = try ChildProcess(
            "/usr/bin/env", ["-C", folder.path, "spin"] + definitions + ["-T", "-n\(seed)", "-u\(statements)", path],
            environment: ["PATH": ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin"],
            logPath: folder.file("output"))
        let end = try spin.waitForEnd(within: 600)
        let lines = spin.logBytes.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
        let steps = lines.compactMap(ModelStep.init)
        let errors = lines.filter { $0.hasPrefix("spin: ") && $0.contains("Error") }
        guard end == .exited(0), errors.isEmpty, !steps.isEmpty else {
            let output = (errors.isEmpty ? lines : errors).prefix(20).joined(separator: "\n")
            throw Failure(description: "spin failed on \(name) with seed \(seed) (make setup installs it):\n\(output)")
        }
        return steps
    }

    private var path: String {
        var root = URL(filePath: #filePath)
        for _ in 1...4 { root.deleteLastPathComponent() }
        return root.appending(path: "Models/\(name).pml").path
    }
}

/// One line that a model has printed: `step give 0 2` has the name `give`, and the numbers 0 and 2.
package struct ModelStep: Sendable, CustomStringConvertible {
    package let name: String
    /// The arguments that are integers, in their order.
    package let numbers: [Int]
    /// The other arguments, such as an `mtype` that is printed with `%e`.
    package let words: [String]
    package let description: String

    /// nil for a line that is not a step.
    package init?(_ line: String) {
        let parts = line.split(separator: " ").map(String.init)
        guard parts.count >= 2, parts[0] == "step" else { return nil }
        name = parts[1]
        numbers = parts.dropFirst(2).compactMap { Int($0) }
        words = parts.dropFirst(2).filter { Int($0) == nil }
        description = parts.dropFirst().joined(separator: " ")
    }

    /// The number at a position, from 0.
    package subscript(position: Int) -> Int { numbers[position] }
}
