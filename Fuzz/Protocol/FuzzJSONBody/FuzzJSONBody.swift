// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import Protocol
import TextFormats

@testable import Contract
@testable import GatewayAPI

/// Reads the bodies of the calls about phrases, and what is accepted once more as a client writes it.
///
/// Input: the body.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let input = unsafe FuzzInput(start, count)
    let body = Array(input.rest)
    check { () throws(RequestError) in
        let request = try SeedRequest(body)
        let again = try? SeedRequest(request.json)
        precondition(again?.strength == request.strength && again?.language == request.language, "another list")
        precondition(again?.passphrase?.bytes == request.passphrase?.bytes, "another passphrase")
        precondition(isSame(again?.origin?.type, request.origin?.type), "another type")
        precondition(isSame(again?.origin?.data, request.origin?.data), "other data")
    }
    check { () throws(RequestError) in
        let request = try PhraseRequest(body)
        let again = try? PhraseRequest(request.json)
        precondition(
            again?.phrase.bytes == request.phrase.bytes && again?.language == request.language, "another phrase")
    }
    return 0
}

private func isSame(_ text: String?, _ other: String?) -> Bool {
    text.map { Array($0.utf8) } == other.map { Array($0.utf8) }
}

private func check(_ read: () throws(RequestError) -> Void) {
    do throws(RequestError) {
        try read()
    } catch {
        let reasons: [Reason] = [.invalidJSON, .duplicateKey, .missingField, .unknownField, .wrongType, .outOfRange]
        precondition(reasons.contains(error.reason), "a reason that is none for a body")
        FuzzKit.checkError(error.field, error.message, error.hint)
    }
}
