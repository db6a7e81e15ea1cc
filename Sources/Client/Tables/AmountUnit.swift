// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The unit in a heading such as `Amount ($)`, or in a formatted cell such as `$5.00`. The signer never converts an
/// amount.
package struct AmountUnit {
    private static let fiat: Set<String> = [
        "USD", "EUR", "GBP", "JPY", "CHF", "CAD", "AUD", "SGD", "HKD", "CNY", "INR", "BRL", "MXN",
    ]
    /// Common currencies, coins and tokens.
    package static let symbols = fiat.union([
        "USDC", "USDT", "PYUSD", "DAI", "EURC", "BTC", "WBTC", "ETH", "WETH", "SOL", "TRX", "BNB", "POL", "MATIC",
        "AVAX",
    ])
    private static let fractions = ["CENTS", "WEI", "GWEI", "LAMPORTS", "SUN"]
    private static let signs: [Character: String] = ["$": "USD", "€": "EUR", "£": "GBP", "¥": "JPY"]

    private let code: String

    /// nil if the heading names no unit.
    package init?(heading: String) {
        let words = heading.lowercaseWords.map { $0.uppercased() }
        if let word = words.first(where: Self.fractions.contains) ?? words.first(where: Self.symbols.contains) {
            code = word
        } else if let sign = heading.first(where: { $0.isCurrencySymbol || $0 == "%" }) {
            code = Self.signs[sign] ?? String(sign)
        } else {
            return nil
        }
    }

    /// nil unless it is the code of a national currency, such as `USD`.
    package init?(fiat code: String) {
        guard Self.fiat.contains(code.uppercased()) else { return nil }
        self.code = code.uppercased()
    }

    /// The asset in a heading such as `Amount (USDC)` or `net_usdc`. `USD`, `USDC.e` and `Bridged USDC` name none.
    package static func asset(in heading: String) -> String? {
        let words = heading.uppercased().split { $0.isWhitespace || "()[]_".contains($0) }.map(String.init)
        let rest = words.filter { !["AMOUNT", "VALUE", "TOTAL", "NET", "GROSS", "PAY", "DUE", "IN"].contains($0) }
        return rest.count == 1 && symbols.contains(rest[0]) && !fiat.contains(rest[0]) ? rest[0] : nil
    }

    /// The token that a hint proposes for amounts in this national currency.
    package var usualToken: String? { ["USD": "USDC", "EUR": "EURC"][code] }

    /// Whether it counts this asset. Dollars also count a dollar stablecoin, such as USDC.
    package func counts(_ symbol: String) -> Bool {
        let symbol = symbol.uppercased()
        guard Self.fiat.contains(code) else { return symbol == code }
        return symbol.contains(code) || code == "USD" && symbol == "DAI"
    }
}
