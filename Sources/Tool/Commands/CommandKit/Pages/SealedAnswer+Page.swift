// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import KeyImport
package import Members
import Networks
import SecretMemory
package import Session
import TextFormats
package import Wallets

extension SealedAnswer {
    /// Prints the phrase or the key in it.
    package func give(
        openedWith recipient: MemberKey, json: Bool, showingEntropy: Bool, to output: CommandOutput
    ) throws {
        let text = try open(with: recipient)
        if let key = try CommandFailure.explaining({ try KeyText.read(text.span, memory: .guarded) }) {
            try PlainKey.checking(key).give(json: json, to: output)
        } else {
            try OpenedSeed(text).give(json: json, showingEntropy: showingEntropy, to: output)
        }
    }
}

extension PlainKey {
    /// A key from an export or a sealed wallet.
    package static func checking(_ key: ImportedKey) throws(CommandFailure) -> PlainKey {
        do {
            return try key.secret.withBytes { secret throws(KeyFault) in try PlainKey(copying: secret, on: key.network)
            }
        } catch {
            throw CommandFailure(error)
        }
    }

    /// Prints the key, or JSON with it. `wallet import --key-file` reads both.
    package func give(json isJSON: Bool, to output: CommandOutput) throws {
        output.remark("Anyone who sees this key can take everything that \(address) holds on \(network):")
        guard isJSON else { return try output.lines([revealed()]) }
        let fields = JSONValue.fields([
            "private_key": .string(revealed()), "chain": .string(network.name), "address": .string("\(address)"),
        ])
        try output.json(fields.line)
    }
}

extension CommandFailure {
    /// What is wrong with a single key.
    package init(_ fault: KeyFault) {
        self = .failed(fault.words.sentence, hint: fault.words.hint)
    }
}
