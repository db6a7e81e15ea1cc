// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import NIOCore

@testable import HostGateway

/// Whatever counts as a plain request, NIO's decoder must read in the same way.
///
/// Input: the bytes of a client.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    // Not at the start of its buffer, so that wrong offsets show.
    var bytes = ByteBuffer(bytes: [0] + (unsafe FuzzInput(start, count).rest))
    bytes.moveReaderIndex(forwardBy: 1)
    guard let request = PlainRequest(bytes) else { return 0 }
    precondition((try? request.isWhatTheDecoderReads(in: bytes)) == true, "the decoder reads something else")
    return 0
}
