// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Chains
import CommandKit
import Contract
import GatewayAccess
import Networks
import Protocol
import Quorum
import Session
import TextFormats
import Wallets

// Both commands print only what is proven, or computed from that.

/// `renclave wallet address`
struct WalletAddressCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "address", abstract: "Show a wallet's addresses, verified to come from the enclave.",
        examples: [
            "renclave wallet address hot.wallet --chain ethereum",
            "renclave wallet address --type customer --data 42 --chain bitcoin --count 3",
        ])

    @OptionGroup var wallet: WalletSourceOptions
    @OptionGroup var place: ChainOptions

    @Option(help: ArgumentHelp("Show up to 100 addresses, each with its path.", valueName: "number"))
    var count: Int?

    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        guard Limits.addresses.contains(count ?? 1) else { throw ValidationError("--count must be from 1 to 100.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let source = try await wallet.read(through: access, in: session)
        let chain = try place.network(for: source)
        guard !source.isImportedKey || count ?? 1 == 1 else {
            throw CommandFailure.failed("An imported key has only one address.", hint: "Omit --count.")
        }
        let paths = try CommandFailure.explaining {
            try (place.path() ?? chain.defaultPath).following(count ?? 1, on: chain.family.curve)
        }
        let warning = chain.warning(forAddressesAt: paths)
        if let warning { session.output.remark("Warning: \(warning).") }
        let addresses = try await access.withClient(in: session) { client in
            // A member without a caller's key gets only the first address of a name, and cannot add a wallet's id.
            guard paths == [chain.defaultPath], wallet.walletId == nil else {
                return try await client.addresses(of: source, on: chain, at: paths)
            }
            return [try await client.firstAddress(of: source, on: chain)]
        }
        if format.json {
            try session.output.json(
                JSONValue.fields([
                    "address": .string(addresses[0]), "path": source.isImportedKey ? nil : .string("\(paths[0])"),
                    "chain": .string(chain.name),
                    "addresses": count.map { _ in .array(addresses.map(JSONValue.string)) },
                    "hint": warning.map(JSONValue.string),
                ]).line)
        } else {
            let isPlain = count == nil || source.isImportedKey
            try session.output.lines(isPlain ? addresses : zip(addresses, paths).map { "\($0)  \($1)" })
        }
        return .done
    }
}

/// `renclave wallet account`
struct WalletAccountCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "account", abstract: "Show an account's extended public key, for a watch-only wallet.")

    @OptionGroup var wallet: WalletSourceOptions
    @OptionGroup var place: ChainOptions
    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let source = try await wallet.read(through: access, in: session)
        let chain = try place.network(for: source)
        let path = try place.path() ?? chain.defaultPath.account
        let warning = chain.warning(forAccountAt: path)
        if let warning { session.output.remark("Warning: \(warning).") }
        let (key, names) = try await access.withClient(in: session) { client in
            try await (client.account(of: source, on: chain, at: path), client.names(of: source))
        }
        let values =
            [key.text, "\(path)", Hex.encode(names.identifier), Hex.encode(names.fingerprint)]
            + key.descriptors(fingerprint: names.fingerprint)
        if format.json {
            let fields = ["xpub", "path", "wallet_id", "fingerprint", "descriptor", "change_descriptor"]
            let members = Array(zip(fields, values)) + (warning.map { [("hint", $0)] } ?? [])
            try session.output.json(JSONValue.object(members.map { JSONMember(name: $0, value: .string($1)) }).line)
        } else {
            let labels = ["Account key", "Path", "Wallet id", "Fingerprint", "Receiving", "Change"]
            try session.output.lines(LabelledLines(Array(zip(labels, values))).lines)
        }
        return .done
    }
}
