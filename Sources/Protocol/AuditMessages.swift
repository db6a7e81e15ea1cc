// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// The enclave's signed word that its audit log has an entry.
package struct Receipt: Codable, Equatable, Sendable {
    /// What the first entry of an audit log has as the hash of the one before it.
    package static var noEntry: [UInt8] { [UInt8](repeating: 0, count: 32) }

    /// 16 bytes that name one start of one enclave.
    package let run: [UInt8]
    /// Counts the entries of the run, from 0.
    package let number: UInt64
    package let hash: [UInt8]
    /// By the run's live key.
    package let signature: [UInt8]
    /// Set in a head, which says that this was the last entry when the nonce arrived.
    package let nonce: [UInt8]?

    package init(run: [UInt8], number: UInt64, hash: [UInt8], signature: [UInt8], nonce: [UInt8]? = nil) {
        self.run = run
        self.number = number
        self.hash = hash
        self.signature = signature
        self.nonce = nonce
    }

    /// Reads a receipt, a head, or the same fields of an entry that has a signature.
    package init?(_ json: JSONValue) {
        guard json.member("signature") != nil else { return nil }
        self.init(ofEntry: json)
    }

    /// Reads these fields of any entry. The signature is empty if a later entry has it.
    package init?(ofEntry json: JSONValue) {
        func bytes(_ name: String) -> [UInt8]? {
            if case .string(let text) = json.member(name) { Hex.decode(text) } else { nil }
        }
        guard case .integer(let integer) = json.member("number"), let number = integer.uint64, let run = bytes("run"),
            let hash = bytes("hash"), let signature = json.member("signature") == nil ? [] : bytes("signature"),
            run.count == 16, hash.count == 32
        else { return nil }
        self.init(run: run, number: number, hash: hash, signature: signature, nonce: bytes("nonce"))
    }

    package var json: JSONValue {
        .fields([
            "run": .hex(run), "number": .number(number), "hash": .hex(hash), "nonce": nonce.map(JSONValue.hex),
            "signature": .hex(signature),
        ])
    }
}

/// Fetches the entries that the gateway's file lacks. The enclave keeps each entry until this says that it is written.
///
/// The request's identifier names the gateway. The enclave refuses a second one with ``EnclaveError/Code/busy``, and
/// a file that its entries do not follow with ``EnclaveError/Code/outOfRange``.
package struct EntriesRequest: Codable, Equatable, Sendable {
    /// The last entry on the disk.
    package let written: Receipt?

    package init(written: Receipt?) {
        self.written = written
    }
}

/// The next entries.
package struct EntriesResult: Codable, Equatable, Sendable {
    /// One line of JSON for each.
    package let lines: [UInt8]
    /// How many more there are.
    package let remaining: UInt32
    /// The last one in `lines`.
    package let last: Receipt?

    package init(lines: [UInt8], remaining: UInt32, last: Receipt?) {
        self.lines = lines
        self.remaining = remaining
        self.last = last
    }
}

/// Asks for the signed head of the audit log.
package struct HeadRequest: Codable, Equatable, Sendable {
    package let nonce: [UInt8]
    package let context: CallContext?

    package init(nonce: [UInt8], context: CallContext?) {
        self.nonce = nonce
        self.context = context
    }
}
