// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Testing

@Suite("arithmetic in GF(256)")
struct GaloisField256Tests {
    /// The product by long multiplication and division of polynomials.
    private static func plainProduct(_ one: UInt8, _ other: UInt8) -> UInt8 {
        var product: UInt16 = 0
        for bit in 0..<8 where other >> bit & 1 == 1 { product ^= UInt16(one) << bit }
        for bit in (8..<15).reversed() where product >> bit & 1 == 1 { product ^= 0x11B << (bit - 8) }
        return UInt8(product)
    }

    @Test("every product equals that of polynomials modulo 0x11b", arguments: UInt8.min...UInt8.max)
    func products(one: UInt8) {
        let products = (UInt8.min...UInt8.max).map { GaloisField256.product(one, $0) }
        #expect(products == (UInt8.min...UInt8.max).map { Self.plainProduct(one, $0) })
    }

    @Test("an element times its inverse is 1, and the inverse of 0 is 0")
    func inverses() {
        let products = (UInt8.min...UInt8.max).map { Self.plainProduct($0, GaloisField256.inverse(of: $0)) }
        #expect(products == [0] + [UInt8](repeating: 1, count: 255))
        #expect(GaloisField256.inverse(of: 0) == 0)
    }
}
