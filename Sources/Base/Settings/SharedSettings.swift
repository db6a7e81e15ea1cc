// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Settings that both processes read.
package enum SharedSettings {
    /// `MAX_BODY_BYTES`.
    package static let maximumBodyBytes = Setting<Int>(
        name: "MAX_BODY_BYTES",
        summary: "The maximum request body size that the gateway accepts; also limits the frame size on the socket",
        allowed: "a number of bytes from 1024 to 16777216",
        defaultText: "1048576",
        parse: { SettingText.unsigned($0, in: 1024...16_777_216) }
    )
}
