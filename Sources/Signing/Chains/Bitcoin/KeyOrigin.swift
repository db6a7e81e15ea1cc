// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Networks
import TextFormats
import Wallets

/// A PSBT's claim that a key belongs to a wallet.
struct KeyOrigin: Sendable, CustomStringConvertible {
    /// 33 bytes, or 32 for Taproot.
    let key: [UInt8]
    /// Of the key at which the path begins. Wallet apps that do not know it write zeros.
    let fingerprint: [UInt8]
    let path: DerivationPath

    /// The claims among the entries with these two types. Scripts of one key need one, so only the first few count.
    static func all(
        in map: [PSBT.Entry], plain: UInt8, taproot: UInt8, field: String, atMost limit: Int = 4
    ) throws -> [KeyOrigin] {
        try map.filter { $0.type == plain || $0.type == taproot && $0.value.first == 0 }.prefix(limit).map { entry in
            // For Taproot, the zero says that the key is in no script.
            try TransactionReader.whole(Array(entry.value.dropFirst(entry.type == taproot ? 1 : 0))) { reader in
                KeyOrigin(
                    key: entry.key, fingerprint: try reader.take(4),
                    path: try DerivationPath(
                        steps: reader.list(reader.rest.count / 4) { try $0.number() }, field: field))
            }
        }
    }

    /// Whether the path is only a branch and an index. A watch-only wallet that was made from an account's key alone
    /// knows no more.
    var beginsAtAccount: Bool { path.steps.count == 2 && path.steps.allSatisfy { $0 < DerivationPath.hardened } }

    var description: String {
        beginsAtAccount
            ? "\(path.description.dropFirst(2)) below the account key \(Hex.encode(fingerprint))" : "\(path)"
    }

    /// Refuses a path that cannot lead to a key of this network.
    func require(on network: Network, field: String) throws {
        guard !beginsAtAccount else { return }
        guard path.coinType != nil else {
            throw RequestError(
                .wrongCoinType, field, "has a derivation path that doesn't start at the master key or an account key",
                hint: Self.descriptorHint)
        }
        try network.requireOwn(path, field: field)
    }

    /// False if it names the master key of another wallet.
    func mayBelong(toWallet own: [UInt8]) -> Bool {
        fingerprint == own || lacksFingerprint || beginsAtAccount
    }

    private var lacksFingerprint: Bool { fingerprint == [0, 0, 0, 0] }

    /// This claim of an output, if it names the same key as an input's claim does, or none. Below an account's key, the
    /// fingerprint tells the account, so zeros stand for the input's.
    func asChange(of input: KeyOrigin) -> KeyOrigin? {
        guard lacksFingerprint else { return fingerprint == input.fingerprint ? self : nil }
        return beginsAtAccount ? KeyOrigin(key: key, fingerprint: input.fingerprint, path: path) : self
    }

    /// Whether wallet apps look for money here: on branch 0 or 1 of an account, at an index of up to 100,000.
    var isWhereWalletsLook: Bool { (path.steps.count == 5 || beginsAtAccount) && endsWhereWalletsLook }

    /// The same, wherever its account is.
    var endsWhereWalletsLook: Bool {
        let steps = path.steps
        return steps.count >= 2 && steps[steps.count - 2] <= 1 && steps[steps.count - 1] <= 100_000
    }

    /// The balance to which the key belongs, if it holds coins in this kind of script.
    func account(holding kind: ScriptKind) -> BitcoinAccount {
        beginsAtAccount ? .keyed(fingerprint: fingerprint, kind) : BitcoinAccount(path)
    }

    static let descriptorHint =
        "build the PSBT from the descriptors that POST /derive-account returns for the same wallet and passphrase"
}

/// The keys that a wallet app shows as one balance.
enum BitcoinAccount: Hashable {
    /// The four kinds of address (BIP44, 49, 84 and 86) with one coin type and one account number.
    case standard(coinType: UInt32, number: UInt32)
    case other(DerivationPath)
    /// One kind of address below an account's key. ``KeyFinder`` gives each such name a single path.
    case keyed(fingerprint: [UInt8], ScriptKind)

    init(_ path: DerivationPath) {
        guard ScriptKind.allCases.contains(where: { $0.purpose == path.purpose }), let coinType = path.coinType,
            let number = path.accountNumber
        else {
            self = .other(path.account)
            return
        }
        self = .standard(coinType: coinType, number: number)
    }
}

/// Checks the claims of a PSBT against a wallet.
struct KeyFinder {
    /// The account numbers that are tried if a PSBT names only an account's key.
    static let standardAccounts: Range<UInt32> = 0..<10

    private let keys: Keychain
    private let coinType: UInt32
    /// The account of the request's `path`.
    private let named: DerivationPath?
    private var found: [BitcoinAccount: DerivationPath] = [:]

    init(_ keys: Keychain, coinType: UInt32, path: DerivationPath?) {
        self.keys = keys
        self.coinType = coinType
        named = path?.account
    }

    /// That of the wallet's master key.
    var fingerprint: [UInt8] { keys.fingerprint }

    /// The wallet's key, if the claim is true.
    mutating func key(_ origin: KeyOrigin, holding kind: ScriptKind, field: String) throws -> ExtendedKey {
        let foreign = RequestError(
            .foreignKey, field, "refers to a key from a different wallet", hint: KeyOrigin.descriptorHint)
        var path = origin.path
        if origin.beginsAtAccount {
            path = try DerivationPath(steps: account(of: origin, kind, field).steps + path.steps, field: field)
        } else if !origin.mayBelong(toWallet: keys.fingerprint) {
            throw foreign
        }
        let own = try keys.key(at: path)
        guard try own.publicKey().suffix(origin.key.count) == origin.key else { throw foreign }
        return own
    }

    /// The account whose key a claim begins at. Its purpose is that of the script, so that wallet apps find the change.
    private mutating func account(of origin: KeyOrigin, _ kind: ScriptKind, _ field: String) throws -> DerivationPath {
        let name = BitcoinAccount.keyed(fingerprint: origin.fingerprint, kind)
        if let path = found[name] { return path }
        let standard = Self.standardAccounts.map { DerivationPath(hardened: [kind.purpose, coinType, $0]) }
        let candidates = (named.map { [$0] } ?? []) + standard
        for path in candidates where path.steps.count == 3 && ScriptKind(path) == kind {
            let key = try keys.key(at: DerivationPath(steps: path.steps + origin.path.steps, field: field))
            guard try key.publicKey().suffix(origin.key.count) == origin.key else { continue }
            found[name] = path
            return path
        }
        throw RequestError(
            .foreignKey, field,
            "has a derivation path that starts at an account key, but the key isn't in any of this wallet's "
                + "first \(Self.standardAccounts.count) accounts",
            hint: "specify the account in \"path\", such as \(standard[0]); or \(KeyOrigin.descriptorHint)")
    }
}
