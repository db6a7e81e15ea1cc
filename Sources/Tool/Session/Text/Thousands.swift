// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension String {
    /// A number in decimal digits with thousands separators, such as `20,000.5`.
    package var withThousands: String {
        let sign = prefix { $0 == "-" }
        let whole = dropFirst(sign.count).prefix { $0 != "." }
        let digits = whole.enumerated().map { place, digit in
            place > 0 && (whole.count - place) % 3 == 0 ? ",\(digit)" : "\(digit)"
        }
        return sign + digits.joined() + self[whole.endIndex...]
    }
}
