// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

extension AttestationPolicy {
    /// The maximum size of a policy file in bytes.
    public static let maximumFileByteCount = 65_536

    /// Reads a policy file, a JSON object such as
    ///
    ///     {
    ///       "measurements": [{"pcr0": "96 digits", "pcr1": "96 digits", "pcr2": "96 digits", "pcr3": "96 digits"}],
    ///       "max_age_seconds": 300,
    ///       "roots": ["64 digits"]
    ///     }
    ///
    /// Every member is optional, and so is `pcr3`. Without `roots`, only the root of AWS is accepted. A list must not
    /// be empty. Instead of `measurements`, a file may have `Measurements` as printed by `nitro-cli build-enclave`.
    /// Unknown and duplicate members are refused, digits must be hexadecimal and complete, and the age must be a whole
    /// number without exponent or sign.
    ///
    /// - Parameter json: at most ``maximumFileByteCount`` bytes in UTF-8.
    /// - Throws: ``AttestationError/badPolicy``.
    public init(parsing json: [UInt8]) throws(AttestationError) {
        do {
            try self.init(file: json)
        } catch {
            throw .badPolicy
        }
    }

    /// Reads a policy file, with an error that says what is wrong.
    package init(file json: [UInt8]) throws(PolicyFileFault) {
        guard json.count <= Self.maximumFileByteCount else {
            throw PolicyFileFault(words: "it is larger than \(Self.maximumFileByteCount) bytes")
        }
        let value: JSONValue
        do {
            value = try JSONValue(parsing: json)
        } catch {
            throw PolicyFileFault(words: error.words(in: json.span))
        }
        self = try PolicyFileReader.policy(value)
    }
}
