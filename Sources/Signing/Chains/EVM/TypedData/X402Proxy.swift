// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import TextFormats

/// The spender of x402's scheme `exact` with Permit2. It passes the whole amount on to `witness.to`.
package enum X402Proxy {
    /// The only type that the proxy can spend.
    static let typeText =
        "PermitWitnessTransferFrom(TokenPermissions permitted,address spender,uint256 nonce,uint256 deadline,"
        + "Witness witness)TokenPermissions(address token,uint256 amount)Witness(address to,uint256 validAfter)"

    /// Whether it is `x402ExactPermit2Proxy`, which has one address on every chain.
    package static func isAt(_ address: Address) -> Bool {
        Hex.encode(address.bytes) == "402085c248eea27d92e8b30b2c58ed07f9e20001"
    }

    /// Whether it is the Permit2 that the proxy calls.
    static func isPermit2(_ address: Address) -> Bool {
        Hex.encode(address.bytes) == "000000000022d473030f116ddee9f6b43ac78ba3"
    }
}
