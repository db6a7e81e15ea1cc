// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension String {
    /// Whether both have the same Unicode scalars. `==` also treats texts as equal that differ in normalization, and
    /// could confuse two members.
    func isSameText(as other: String) -> Bool {
        utf8.elementsEqual(other.utf8)
    }
}

extension [String] {
    /// Compares two lists element by element.
    func areSameTexts(as others: [String]) -> Bool {
        elementsEqual(others) { $0.isSameText(as: $1) }
    }
}
