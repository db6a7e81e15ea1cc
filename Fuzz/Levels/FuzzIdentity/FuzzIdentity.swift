// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import MachineIdentity

/// Reads the identity of a machine.
///
/// Input: the content of its file.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let text = Array(unsafe FuzzInput(start, count).rest)
    do {
        _ = try ServerIdentity(text: text.span)
        precondition(text.starts(with: ServerIdentity.firstLine), "an identity of another version")
    } catch {
        precondition([.notAnIdentity, .unknownVersion, .damaged].contains(error), "an error that no text can cause")
    }
    return 0
}
