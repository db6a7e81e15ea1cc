// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import QuotedText
package import Session

/// What one run of `renclave service` changes in a service's settings. It decides without any I/O.
package struct ServiceRequest: Sendable {
    /// A value of `--without`.
    package enum Removal: Equatable, Sendable {
        case chain(ChainName)
        case nodes
        case webhook
        case deposits
        /// The choice of wallets.
        case wallet
        case bump
        case option(String)

        private static let options = ["max-fee", "low-balance", "min-deposit", "sweep-at", "node-rate", "listen"]

        /// Completes "--without must be …".
        package static var rule: String {
            "a chain, or one of: nodes, webhook, deposits, wallet, bump, \(options.joined(separator: ", "))"
        }

        /// nil if the word breaks ``rule``.
        package init?(_ word: String) {
            switch word {
            case "nodes": self = .nodes
            case "webhook": self = .webhook
            case "deposits": self = .deposits
            case "wallet": self = .wallet
            case "bump": self = .bump
            case _ where Self.options.contains(word): self = .option("--\(word)")
            default:
                guard let chain = ChainName(word) else { return nil }
                self = .chain(chain)
            }
        }
    }

    /// The variable with the nodes' URLs.
    package static let nodeVariable = "RENCLAVE_NODE"
    /// The variable with the webhook's URL.
    package static let webhookVariable = "RENCLAVE_SIGNER_WEBHOOK"
    private static let headerVariable = "RENCLAVE_NODE_HEADER"
    /// It's set unless a person has chosen the wallets. Only this command reads it.
    private static let followingVariable = "WALLETS_FROM_RULES"
    private static let depositOptions = [
        "--deposits-since", "--min-deposit", "--sweep-at", "--deposits-file", "--deposits-type", "--deposits-depth",
    ]

    /// They replace all nodes of their chains.
    package var nodes: [(chain: ChainName, url: String)] = []
    /// The names of secret files with headers, in the order of their chain's nodes.
    package var headers: [(chain: ChainName, name: String)] = []
    package var webhook: String?
    /// Names in the rules, or paths as the service sees them.
    package var wallets: [String] = []
    /// An option without values is kept as it is.
    package var options: [(name: String, values: [String])] = []
    package var bumps = false
    /// They come first, so a request can remove a setting and set it again.
    package var removals: [Removal] = []

    /// A request that changes nothing.
    package init() {}

    /// Whether systemd passes a text on unchanged.
    package static func isPassedOn(_ text: String) -> Bool {
        !text.isEmpty && text.unicodeScalars.allSatisfy { $0.value >= 0x20 && !"\"'\\".unicodeScalars.contains($0) }
    }

    /// The settings after this request.
    ///
    /// - Parameters:
    ///   - earlier: nil for a new service.
    ///   - permitted: the named wallets that the rules let the caller use.
    package func applied(
        to earlier: SignerSettings?, of files: SignerFiles, permitted: [String]
    ) throws(CommandFailure) -> SignerSettings {
        var settings = earlier ?? SignerSettings()
        for removal in removals { try Self.remove(removal, from: &settings) }
        try setNodes(in: &settings, of: files)
        try setWallets(in: &settings, isNew: earlier == nil, permitted: permitted)
        try requireSameStartOfDeposits(as: settings)
        for option in options where !option.values.isEmpty { settings.set(option.name, to: option.values) }
        if bumps { settings.set(flag: "--bump", isOn: true) }
        if let webhook {
            settings.set("--webhook", to: [])
            settings[Self.webhookVariable] = webhook
            if settings.values(of: "--webhook-secret-file").isEmpty {
                settings.set("--webhook-secret-file", to: [SignerFiles.mounted(SignerFiles.webhookSecretName)])
            }
        }
        return settings
    }

    private static func remove(_ removal: Removal, from settings: inout SignerSettings) throws(CommandFailure) {
        switch removal {
        case .chain(let chain):
            try replaceNodes(of: chain, with: [], in: &settings)
            settings.set("--node-rate", to: settings.values(of: "--node-rate").filter { Self.chain(of: $0) != chain })
        case .nodes:
            settings[nodeVariable] = nil
            settings[headerVariable] = nil
            for option in ["--node", "--node-header-file", "--node-rate", "--chain-id"] { settings.set(option, to: []) }
        case .webhook:
            settings[webhookVariable] = nil
            settings.set("--webhook", to: [])
            if settings.values(of: "--screening-url").isEmpty { settings.set("--webhook-secret-file", to: []) }
        case .deposits:
            for option in depositOptions { settings.set(option, to: []) }
        case .wallet: settings[followingVariable] = "1"
        case .bump: settings.set(flag: "--bump", isOn: false)
        case .option(let name): settings.set(name, to: [])
        }
    }

    /// An earlier time would offer deposits that another scanner has booked.
    private func requireSameStartOfDeposits(as settings: SignerSettings) throws(CommandFailure) {
        let name = "--deposits-since"
        guard let given = options.first(where: { $0.name == name })?.values.last,
            let kept = settings.values(of: name).last, given != kept
        else { return }
        throw .misuse(
            "The service watches deposits since \(kept). Another time changes which deposits are offered to your "
                + "backend. Nothing was changed.",
            hint: "Omit \(name). If the time was a mistake, add --without deposits, and repeat all deposit options.")
    }

    // MARK: Nodes

    /// The chain of `CHAIN=VALUE`; nil if there is none.
    package static func chain(of word: String) -> ChainName? {
        let name = word.prefix { $0 != "=" && $0 != "/" }
        return word[name.endIndex...].hasPrefix("=") ? ChainName(String(name)) : nil
    }

    /// The nodes that the signer uses, each as a URL or as `CHAIN=URL`.
    package static func nodes(in settings: SignerSettings) -> [String] {
        let named = settings.values(of: "--node")
        guard named.isEmpty else { return named }
        return (settings[nodeVariable] ?? "").split(whereSeparator: \.isWhitespace).map(String.init)
    }

    private func setNodes(in settings: inout SignerSettings, of files: SignerFiles) throws(CommandFailure) {
        for chain in nodes.map(\.chain) {
            try Self.replaceNodes(of: chain, with: nodes.filter { $0.chain == chain }.map(\.url), in: &settings)
        }
        if !headers.isEmpty {
            let added = headers.map { "\($0.chain.word)=\(files.copied($0.name))" }
            settings.set("--node-header-file", to: settings.values(of: "--node-header-file") + added)
        }
        guard Self.nodes(in: settings).isEmpty else { return }
        throw .misuse(
            "The service needs a node for each chain that it pays on. Nothing was changed.",
            hint: "Add --node CHAIN, such as --node base. The command then asks for the node's URL.")
    }

    /// The chain keeps its place, because JSON-RPC serves the first one. Its headers go, because they hold the key for
    /// the old provider.
    private static func replaceNodes(
        of chain: ChainName, with urls: [String], in settings: inout SignerSettings
    ) throws(CommandFailure) {
        let (old, headers) = (nodes(in: settings), settings.values(of: "--node-header-file"))
        guard (old + headers).allSatisfy({ Self.chain(of: $0) != nil }), settings[headerVariable] == nil else {
            throw .misuse(
                "The service has a node or a header that doesn't name its chain. Nothing was changed.",
                hint: "Add --without nodes, and a --node CHAIN for each node that it needs.")
        }
        var all = old.filter { Self.chain(of: $0) != chain }
        let place = old.firstIndex { Self.chain(of: $0) == chain } ?? all.count
        all.insert(contentsOf: urls.map { "\(chain.word)=\($0)" }, at: place)
        settings[nodeVariable] = all.joined(separator: " ")
        settings.set("--node", to: [])
        settings.set("--node-header-file", to: headers.filter { Self.chain(of: $0) != chain })
    }

    // MARK: Wallets

    /// A payment without a sender comes from the first wallet, so only a person decides which one that is.
    private func setWallets(in settings: inout SignerSettings, isNew: Bool, permitted: [String]) throws(CommandFailure)
    {
        guard wallets.isEmpty else {
            settings.wallets = wallets
            settings[Self.followingVariable] = nil
            return
        }
        if isNew {
            guard permitted.count == 1 else { throw Self.unclearWallet(among: permitted) }
            settings[Self.followingVariable] = "1"
        }
        guard settings[Self.followingVariable] != nil else { return }
        let kept = settings.wallets
        settings.wallets = kept + permitted.filter { !kept.contains($0) }
    }

    private static func unclearWallet(among permitted: [String]) -> CommandFailure {
        guard !permitted.isEmpty else {
            return .misuse(
                "The rules name no wallet for this caller. Nothing was changed.", hint: "Add --wallet FILE.")
        }
        let options = permitted.map { "--wallet \($0.shellWord)" }.joined(separator: " ")
        return .misuse(
            "The rules let this caller use several wallets. Nothing was changed.",
            hint: "Choose among them. The first pays unless a payment names another: \(options)")
    }
}
