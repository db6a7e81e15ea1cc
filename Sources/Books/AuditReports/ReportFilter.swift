// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
package import SignedOperations

/// Which entries and movements a report includes. An absent value selects everything.
package struct ReportFilter: Sendable {
    /// An entry, with those of its movements that are selected.
    package typealias Selected = (entry: LoggedEntry, movements: [Movement])

    private let since: Int64
    private let until: Int64
    private let caller: String?
    private let wallet: String?
    private let asset: String?

    /// The period includes `since` but not `until`, both in milliseconds since 1970. A wallet is given by its name at
    /// that time, the start of its ID, or a paying address. An asset is a symbol, a contract, or `coin`.
    package init(since: Int64?, until: Int64?, caller: String? = nil, wallet: String? = nil, asset: String? = nil) {
        self.since = since ?? .min
        self.until = until ?? .max
        self.caller = caller
        self.wallet = wallet
        self.asset = asset?.lowercased()
    }

    /// Whether the period includes a time.
    package func isInPeriod(_ time: Int64) -> Bool { time >= since && time < until }

    /// The movements to show, whatever their time; nil if the entry is left out.
    package func movements(of entry: LoggedEntry) -> [Movement]? {
        isOfCallerAndWallet(entry) ? ofAsset(entry.movements) : nil
    }

    /// The entries to show, whatever their time; nil if the signature is left out.
    package func entries(of signature: SignedOperation) -> [Selected]? {
        let selected = (signature.earlierEntries + [signature.entry]).compactMap { entry -> Selected? in
            movements(of: entry).map { (entry, $0) }
        }
        return selected.isEmpty ? nil : selected
    }

    func isOfCallerAndWallet(_ entry: LoggedEntry) -> Bool {
        guard caller == nil || caller == entry.caller else { return false }
        guard let wallet, entry.walletName != wallet else { return true }
        let text = wallet.lowercased()
        if entry.payer?.address?.lowercased() == text { return true }
        if let identifier = entry.walletID { return identifier.hasPrefix(text) }
        // Earlier releases name a wallet only in the text.
        return entry.text.contains(EntryPhrase.wallet(digits: String(text.prefix(16))).text)
    }

    /// nil if an asset is asked for, and no movement is of it.
    func ofAsset(_ all: [Movement]) -> [Movement]? {
        guard let asset else { return all }
        let movements = all.filter { $0.symbol?.lowercased() == asset || $0.asset?.lowercased() == asset }
        return movements.isEmpty ? nil : movements
    }
}
