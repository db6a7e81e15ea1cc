// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import ProcessKit
import Protocol

/// Decodes a message of either direction, as its operation does; whatever decodes must be read as the
/// same once it is written again.
///
/// Input: length of the secret part (`u16`, little-endian), then the plain part.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    var input = unsafe FuzzInput(start, count)
    let secretCount = Int(input.integer())
    let plain = Array(input.rest)
    let head = Message.requestHead(ofPlainPrefix: plain)
    guard let message = try? Message(plain: plain, secretCount: secretCount) else { return 0 }

    if case .request(let decodedHead, _) = message {
        precondition(head == decodedHead, "the head alone is another than the head of the whole")
    } else {
        precondition(head == nil, "a head was read from what is no request")
    }
    check(plain, secretCount)
    return 0
}

private func check(_ plain: [UInt8], _ secretCount: Int) {
    guard let whole = read(plain, secretCount) else { return }
    // An answer's unknown fields and their secrets are skipped, so it cannot be written as it was.
    if case .reply = whole { return }
    guard let encoded = try? whole.encoded(secretCount: secretCount) else {
        preconditionFailure("what was read cannot be written")
    }
    precondition(read(encoded, secretCount) == whole, "what was written is read as another message")
    precondition((try? whole.encoded(secretCount: secretCount + 1)) == nil, "secrets are not counted")
    precondition(read(encoded, secretCount + 1) == nil, "secret bytes are left over")
}

/// Reads a message to its end; `nil` also where no operation has its tag.
private func read(_ plain: [UInt8], _ secretCount: Int) -> Message? {
    (try? Message(plain: plain, secretCount: secretCount).read()) ?? nil
}
