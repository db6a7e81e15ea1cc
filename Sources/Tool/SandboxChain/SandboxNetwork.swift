// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Each address is the end of the Keccak-256 of "renclave sandbox NAME", so no one has its key or a contract there.

/// What the rules and the signer need to know about the simulated chain.
package enum SandboxNetwork {
    /// The usual ID of a development chain.
    package static let chainID: UInt64 = 31337
    /// The address of the test token, which has 6 decimals.
    package static let usdc = "0x2118DA6217Fa5a0C44619cD8C062Fc7B441bC9a2"
    /// The options with which `renclave signer` reports every outcome and every deposit within seconds.
    package static let signerOptions = [
        "--resend-after", "1", "--stuck-after", "\(stuckAfterSeconds)", "--deposits-round", "1", "--deposits-check",
        "5",
    ]

    static let stuckAfterSeconds: Int64 = 3
    /// Another contract that calls itself USDC. The rules don't list it.
    static let fakeUSDC = "0xa47C8D510A64b1ea628BA03D16569927EF0C3D9A"
}

/// What happens to money that the faucet sends.
package enum FundingOutcome: String, CaseIterable, Sendable {
    case arrives
    /// It arrives, but the first `eth_getLogs` that should list its event doesn't.
    case omitted
    /// It is mined, and then removed for good by a reorg.
    case reorg
    /// It arrives in another contract that calls itself USDC.
    case fakeToken = "fake-token"
}

/// A recipient that chooses the outcome of a payment. The raw value is its name in the sandbox's rules.
package enum SandboxRecipient: String, CaseIterable, Sendable {
    case succeeds = "Succeeds"
    /// Passes the gas estimate, and then reverts.
    case fails = "Fails"
    /// Stays in the pool until the signer has reported that, and is then mined.
    case stuck = "Stuck"
    /// Is mined, removed by a reorg, and mined again.
    case reorg = "Reorg"
    /// Only the rules treat it specially.
    case needsApproval = "NeedsApproval"
    /// The supplier in the manual's examples. Its payments succeed.
    case northwind = "Northwind"

    /// With the checksum of EIP-55.
    package var address: String {
        switch self {
        case .succeeds: "0xEf365e6266C8c42Ad60e0a49f09A20D819e379ca"
        case .fails: "0xAC8e39F9df30C7fE67e1F6EA3d27Fe7Ec33Aa8Cc"
        case .stuck: "0x5652022f6cC9586833442EA879bAc7125d2AD783"
        case .reorg: "0x08a06FF36578480D395791BA81AD1EE10f774Ca2"
        case .needsApproval: "0xD6A959059bBD7D8613862dBCf8a0aA95432637B2"
        case .northwind: "0x018e82B1C755E21B06C6ca7B30d0e8dd1f6bFfbD"
        }
    }
}
