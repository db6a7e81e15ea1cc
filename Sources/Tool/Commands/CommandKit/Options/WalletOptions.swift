// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
package import Protocol

/// Which wallet a command derives from the quorum key.
package struct WalletOptions: ParsableArguments {
    @Option(name: .customLong("type"), help: ArgumentHelp("The wallet type (seed_type).", valueName: "text"))
    var seedTypes: [String]

    @Option(
        name: .customLong("data"),
        help: ArgumentHelp("The seed data that identifies the wallet (seed_data).", valueName: "text"))
    var allSeedData: [String]

    @Option(help: ArgumentHelp("Bits of entropy, for 12, 15, 18, 21 or 24 words.", valueName: "bits"))
    package var strength = SeedStrength.bits256

    /// The value of `--type`, which the parser requires.
    package var seedType: String { seedTypes.first ?? "" }
    /// The value of `--data`, which the parser requires.
    package var seedData: String { allSeedData.first ?? "" }

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        try seedTypes.requireOneValue(of: "--type")
        try allSeedData.requireOneValue(of: "--data")
        try Self.validate(type: seedType, data: seedData)
    }

    /// Refuses a type or data that can't name a derived wallet.
    package static func validate(type seedType: String, data seedData: String) throws {
        guard Limits.seedTypeBytes.contains(seedType.utf8.count) else {
            throw ValidationError("--type must be 1 to 128 bytes long.")
        }
        guard Limits.seedDataBytes.contains(seedData.utf8.count) else {
            throw ValidationError("--data must be at most 4096 bytes long.")
        }
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
