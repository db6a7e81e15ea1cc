// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension Family {
    /// The network that also stands for the chains of its coin type that have no row, such as Noble.
    private static let hubPrefix = "cosmos"
    private static let hubChain = "cosmoshub-4"

    /// Whether it sends money to other chains through the channels of IBC.
    package var hasChannels: Bool {
        if case .cosmos = self { true } else { false }
    }

    /// Whether a fee can be paid in a token.
    package var hasFeesInTokens: Bool {
        if case .cosmos = self { true } else { false }
    }

    /// Whether it also stands for chains that have their own addresses.
    package var standsForOtherChains: Bool {
        guard case .cosmos(let prefix, _) = self else { return false }
        return prefix == Self.hubPrefix
    }

    /// Whether the addresses of a chain may begin otherwise than the network's own.
    package func admitsOtherPrefixes(onChain identifier: String) -> Bool {
        standsForOtherChains && identifier != Self.hubChain
    }

    /// Whether an account's address begins otherwise than the network's own.
    package func hasOtherPrefix(_ address: String) -> Bool {
        guard case .cosmos(let prefix, _) = self else { return false }
        return !address.hasPrefix("\(prefix)1")
    }
}
