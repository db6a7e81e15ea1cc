// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension Network {
    /// Every network.
    package static let all = rows.indices.map(Network.init(place:))

    /// Where several have one coin type, a path alone names the first.
    static let rows: [Row] = [
        Row(
            name: "bitcoin",
            family: .bitcoin(
                BitcoinFormat(
                    keyPrefix: 0x00, scriptPrefix: 0x05, witnessPrefix: "bc", accountVersion: xpub,
                    accountVersions: [49: 0x049D_7CB2, 84: 0x04B2_4746], mostMillions: 21)),
            coinType: 0, firstPath: .addresses(purpose: 84), coin: Coin("BTC", decimals: 8),
            signs: [.transaction, .message]),
        Row(
            name: "bitcoin_testnet",
            family: .bitcoin(testFormat(scriptPrefix: 0xC4, witnessPrefix: "tb", mostMillions: 21)),
            coinType: 1, firstPath: .addresses(purpose: 84), coin: Coin("test BTC", decimals: 8),
            signs: [.transaction, .message], relatives: testNetworks),
        Row(
            name: "bitcoin_regtest",
            family: .bitcoin(testFormat(scriptPrefix: 0xC4, witnessPrefix: "bcrt", mostMillions: 21)),
            coinType: 1, firstPath: .addresses(purpose: 84), coin: Coin("test BTC", decimals: 8),
            signs: [.transaction, .message], relatives: testNetworks),
        Row(
            name: "litecoin",
            family: .bitcoin(
                BitcoinFormat(
                    keyPrefix: 0x30, scriptPrefix: 0x32, witnessPrefix: "ltc", accountVersion: xpub,
                    accountVersions: [44: 0x019D_A462, 49: 0x01B2_6EF6, 84: 0x04B2_4746], mostMillions: 84)),
            coinType: 2, firstPath: .addresses(purpose: 84), coin: Coin("LTC", decimals: 8),
            signs: [.transaction, .digest]),
        Row(
            name: "litecoin_testnet",
            family: .bitcoin(testFormat(scriptPrefix: 0x3A, witnessPrefix: "tltc", mostMillions: 84)),
            coinType: 1, firstPath: .addresses(purpose: 84), coin: Coin("test LTC", decimals: 8), signs: [.transaction],
            relatives: testNetworks),
        Row(
            name: "litecoin_regtest",
            family: .bitcoin(testFormat(scriptPrefix: 0x3A, witnessPrefix: "rltc", mostMillions: 84)),
            coinType: 1, firstPath: .addresses(purpose: 84), coin: Coin("test LTC", decimals: 8), signs: [.transaction],
            relatives: testNetworks),
        Row(
            name: "dogecoin",
            family: .bitcoin(
                BitcoinFormat(
                    keyPrefix: 0x1E, scriptPrefix: 0x16, witnessPrefix: nil, accountVersion: 0x02FA_CAFD,
                    accountVersions: [:], mostMillions: 10_000)),
            coinType: 3, firstPath: .addresses(purpose: 44), coin: Coin("DOGE", decimals: 8),
            signs: [.transaction, .digest]),
        ethereumRow,
        Row(
            name: "tron", family: .tron, coinType: 195, firstPath: .addresses(purpose: 44),
            coin: Coin("TRX", decimals: 6), signs: [.transaction, .message, .digest]),
        Row(
            name: "cosmos", family: .cosmos(prefix: "cosmos", denom: "uatom"), coinType: 118,
            firstPath: .addresses(purpose: 44),
            coin: Coin("ATOM", decimals: 6), signs: [.transaction, .digest],
            relatives: "osmosis and every other chain with coin type 118"),
        Row(
            name: "osmosis", family: .cosmos(prefix: "osmo", denom: "uosmo"), coinType: 118,
            firstPath: .addresses(purpose: 44),
            coin: Coin("OSMO", decimals: 6), signs: [.transaction, .digest],
            relatives: "cosmos and every other chain with coin type 118"),
        Row(
            name: "xrp", family: .xrp, coinType: 144, firstPath: .addresses(purpose: 44),
            coin: Coin("XRP", decimals: 6), signs: [.transaction, .digest]),
        Row(
            name: "solana", family: .solana, coinType: 501, firstPath: .hardened(zeros: 2),
            coin: Coin("SOL", decimals: 9), signs: [.transaction, .message]),
        Row(
            name: "stellar", family: .stellar(passphrase: "Public Global Stellar Network ; September 2015"),
            coinType: 148, firstPath: .hardened(zeros: 1), coin: Coin("XLM", decimals: Family.stellarDecimals),
            signs: [.transaction, .digest]),
        Row(
            name: "stellar_testnet", family: .stellar(passphrase: "Test SDF Network ; September 2015"),
            coinType: 148, firstPath: .hardened(zeros: 1), coin: Coin("test XLM", decimals: Family.stellarDecimals),
            signs: [.transaction]),
        Row(
            name: "aptos", family: .aptos, coinType: 637, firstPath: .hardened(zeros: 3),
            coin: Coin("APT", decimals: 8), signs: [.transaction]),
        Row(
            name: "sui", family: .sui, coinType: 784, firstPath: .hardened(zeros: 3),
            coin: Coin("SUI", decimals: 9), signs: [.transaction, .digest]),
    ]

    /// Every EVM chain.
    package static let ethereum = Network(place: rows.prefix { $0 !== ethereumRow }.count)

    private static let ethereumRow = Row(
        name: "ethereum", family: .evm, coinType: 60, firstPath: .addresses(purpose: 44),
        coin: Coin("ETH", decimals: 18), signs: [.transaction, .message, .typedData, .authorization])

    /// BIP32's version of an extended public key.
    package static let xpub: UInt32 = 0x0488_B21E

    private static let testNetworks = "every test network with coin type 1"

    private static func testFormat(scriptPrefix: UInt8, witnessPrefix: String, mostMillions: UInt64) -> BitcoinFormat {
        BitcoinFormat(
            keyPrefix: 0x6F, scriptPrefix: scriptPrefix, witnessPrefix: witnessPrefix, accountVersion: 0x0435_87CF,
            accountVersions: [49: 0x044A_5262, 84: 0x045F_1CF6], mostMillions: mostMillions)
    }

    /// The network with this name.
    package init?(named name: String) {
        guard let place = Self.rows.firstIndex(where: { $0.name == name }),
            name.utf8.count == Self.rows[place].name.utf8.count
        else { return nil }
        self.init(place: place)
    }
}
