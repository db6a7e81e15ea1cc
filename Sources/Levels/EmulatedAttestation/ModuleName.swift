// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The name of an emulated module. It has the form of an EC2 instance and its enclave, except for the first word.
package struct ModuleName {
    /// `emulated-` and 17 hexadecimal digits.
    let instance: String
    /// `module_id` of a document: the instance, `-enc` and 16 hexadecimal digits.
    let text: String

    /// A random, unique name.
    package init() {
        instance = "emulated-\(Self.digits(17))"
        text = "\(instance)-enc\(Self.digits(16))"
    }

    /// Random hexadecimal digits, in lower case.
    static func digits(_ count: Int) -> String {
        (0..<count).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined()
    }
}
