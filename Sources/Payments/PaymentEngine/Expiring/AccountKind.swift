// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// What the chain shows at a recipient's address.
package enum AccountKind: String, Sendable {
    /// An account with a key, whether it exists yet or not, or the vault of a multisig.
    case wallet = "a wallet"
    case contract = "a contract"
    case program = "a program"
    case mint = "a token mint"
    case tokenAccount = "a token account"
    case programData = "an account that holds a program's data"
    case keyless = "an unused address that has no key, such as a closed token account"

    /// Only a wallet is known to be payable, so anything else needs the members' word.
    package func requirePayable(isInRules: Bool) throws(RequestError) {
        guard self != .wallet, !isInRules else { return }
        throw RequestError(
            .outOfRange, "to", "is \(rawValue), not a wallet",
            hint: "ask for a wallet address; if you do mean this one, ask the members to give it a name in the rules")
    }
}
