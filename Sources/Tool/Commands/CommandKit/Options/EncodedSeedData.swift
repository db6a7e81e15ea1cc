// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import TextFormats

/// The value of `--data-base64`. Seed data can be any UTF-8 text, but an argument can't contain a zero byte.
package struct EncodedSeedData: ExpressibleByArgument, Sendable {
    /// The option's help.
    package static var help: ArgumentHelp {
        ArgumentHelp("Like --data, in base64, for seed data that can't be typed.", valueName: "base64")
    }

    package let text: String

    /// nil unless it is UTF-8 text in base64.
    package init?(argument: String) {
        let digits = Array(argument.utf8).filter { !SavedText.isWhiteSpace($0) }
        guard let bytes = Base64.decode(digits.span), let text = String(validating: bytes, as: UTF8.self) else {
            return nil
        }
        self.text = text
    }
}
