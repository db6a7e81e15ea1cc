// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import HTTPClient

@Suite("The names in a certificate")
struct CertificateNamesTests {
    private let names = CertificateNames(["Node.example", "*.rpc.example", "*.test"].map { Array($0.utf8) })

    @Test(
        "a name matches in any case, with a final dot, or through a wildcard",
        arguments: ["node.example", "NODE.example.", "base.rpc.example"])
    func matching(host: String) { #expect(names.contains(host)) }

    @Test(
        "a wildcard stands for exactly one label, and not for a whole top-level domain",
        arguments: ["rpc.example", "a.base.rpc.example", "node.test", "a.node.example", "node.example.test", ""])
    func others(host: String) { #expect(!names.contains(host)) }
}
