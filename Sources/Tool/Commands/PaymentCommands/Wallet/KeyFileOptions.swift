// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import KeyImport
import Networks
import RuleAnalysis
import SecretMemory
import Session
import TextFormats
import Wallets

/// The single key that `wallet import` reads.
struct KeyFileOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Import a single key from a file, or - for standard input: hexadecimal digits, a keystore, or a "
                + "Solana keypair.", valueName: "file"), completion: .file())
    var keyFile: String?

    /// A text, so that an unknown name gets the list of importable chains.
    @Option(
        help: ArgumentHelp(
            "A single key's chain: tron, solana, or an EVM chain such as base. For a phrase, the chain whose first "
                + "address to show."),
        completion: .list(Network.importable.map(\.name)))
    var chain: String?

    @Flag(help: "Confirm that a 32-byte Solana key is a secret seed, not an address.")
    var secretSeed = false

    @Option(
        help: ArgumentHelp("Read the keystore's password from a file. (default: ask)", valueName: "file"),
        completion: .file())
    var passwordFile: String?

    func validate() throws {
        guard keyFile != nil || passwordFile == nil else {
            throw ValidationError("--password-file requires --key-file.")
        }
        guard keyFile != nil || chain == nil || namedNetwork != nil else {
            throw ValidationError("--chain must be the name of a chain, such as base, solana or bitcoin.")
        }
        guard !secretSeed || keyFile != nil && namedNetwork?.family.curve == .ed25519 else {
            throw ValidationError("--secret-seed requires --key-file and --chain solana.")
        }
    }

    var namedNetwork: Network? { chain.flatMap { ChainWord($0)?.network } }

    /// Reads and decrypts the key; nil without `--key-file`.
    func read(in session: CommandSession) throws -> PlainKey? {
        guard let keyFile else { return nil }
        let network = try network()
        guard MemberFiles.exists(keyFile) || Hex.decode(keyFile)?.count != ImportedKey.byteCount else {
            throw CommandFailure.misuse(
                "--key-file expects a file name, or - for standard input, not the key itself.",
                hint: "Your shell may have saved this key in its history. Delete it from there.")
        }
        let file = try MemberFiles.readSecret(keyFile, "key", in: session)
        do {
            let written = try file.withBytes { try WrittenKey.read($0) }
            let key = try written.key(on: network, isSecretSeed: secretSeed) { try password(in: session) }
            if secretSeed {
                session.output.remark(
                    "Warning: If \(key.address) isn't the address that your wallet app shows, the file didn't "
                        + "contain a secret seed. In that case, delete the new wallet and don't send anything to it.")
            }
            return key
        } catch let fault as KeyFault {
            throw CommandFailure(fault)
        }
    }

    private func network() throws(CommandFailure) -> Network {
        let network = namedNetwork
        if let network, Network.importable.contains(network) { return network }
        if let network { throw .failed("A single key for \(network) cannot be imported.", hint: KeyFault.sweeping) }
        throw .misuse(
            "Specify the key's chain with --chain: ethereum, tron or solana.",
            hint: "Use ethereum for any EVM chain, such as Base.")
    }

    /// It may be empty, as those of many keystores on servers are.
    private func password(in session: CommandSession) throws(CommandFailure) -> SecretBytes {
        guard passwordFile != nil || session.input.isTerminal else {
            throw .misuse(
                "This keystore requires a password.",
                hint: "Pass --password-file FILE, or run the command in a terminal.")
        }
        let origin = passwordFile.map { SecretOrigin($0) } ?? .terminal
        do throws(SecretInputError) {
            do throws(SecretInputError) {
                let given = try origin.read(prompt: "Keystore password (not shown): ", in: session)
                return try given.withBytes { given throws(SecretInputError) in try Self.line(in: given) }
            } catch .empty {
                return try SecretBytes(locking: [UInt8]().span)
            } catch {
                throw error
            }
        } catch {
            throw error.failure(of: "The password")
        }
    }

    /// Empty lines may follow it, as geth permits.
    private static func line(in given: borrowing Span<UInt8>) throws(SecretInputError) -> SecretBytes {
        var end = given.count
        while end > 0, "\r\n".utf8.contains(given[end - 1]) { end -= 1 }
        let range = try PassphraseText.range(in: given.extracting(first: end))
        return try SecretBytes(locking: given.extracting(range))
    }
}
