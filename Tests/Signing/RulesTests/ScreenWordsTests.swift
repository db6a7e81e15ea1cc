// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Testing

@Suite("the name of an operation")
struct ScreenWordsTests {
    @Test("a screen and the text that approvers sign name typed data in plain words")
    func typedData() throws {
        let use = try Specimen.request("x402-permit2-seller").use
        #expect(Screen.words(of: use, names: .none).first == "Operation: Sign typed data")
        #expect(Screen.parts(of: use, names: .none).summary.first?.text == "Sign typed data")
    }
}
