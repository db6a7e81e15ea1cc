// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Session
import TAPNetwork

/// The TAP interface of a command: the same option on every command.
struct TAPOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The TAP interface: 1 to 15 letters, digits, dots, underscores or hyphens, beginning with a letter.",
            valueName: "name")
    )
    var interface = InterfaceName.tap0.text

    func validate() throws {
        guard TAPName(text: interface) != nil else { throw ValidationError("The --interface name \(TAPName.rule).") }
    }

    /// The name, after `validate()`.
    func name() throws(CommandFailure) -> TAPName {
        guard let name = TAPName(text: interface) else { throw .misuse("The --interface name \(TAPName.rule).") }
        return name
    }
}

/// The addresses of the host and the guest on a TAP interface.
struct TAPAddressOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The host's IPv4 address, with a network prefix length of 8 to 30.", valueName: "address")
    )
    var address = "192.168.100.1/24"

    @Option(
        help: ArgumentHelp(
            """
            The guest's address, without a prefix. The command only displays it; you must set it in the guest. \
            (default: the next address after the host's)
            """,
            valueName: "address"
        )
    )
    var guest: String?

    func validate() throws {
        if let flaw { throw ValidationError(flaw) }
    }

    /// The wanted settings of the interface, after `validate()`.
    func settings(_ name: TAPName, owner: UInt32? = nil, hasNAT: Bool = false) throws(CommandFailure) -> TAPSettings {
        if let flaw { throw .misuse(flaw) }
        guard let host, let guestAddress else { throw .misuse("--address is invalid.") }
        do {
            return try TAPSettings(name: name, address: host, guest: guestAddress, owner: owner, hasNAT: hasNAT)
        } catch {
            throw .misuse(error.sentence)
        }
    }

    private var host: InterfaceAddress? { InterfaceAddress(text: address) }

    private var guestAddress: IPAddress? {
        guard let guest else { return host?.address.next }
        return IPAddress(text: guest)
    }

    /// What is wrong with the two addresses; nil if they are valid.
    private var flaw: String? {
        guard let host else { return "--address must be an address with a prefix, such as 192.168.100.1/24." }
        guard let guestAddress else { return "--guest must be an address without a prefix, such as 192.168.100.2." }
        guard let name = TAPName(text: InterfaceName.tap0.text) else { return nil }
        do {
            _ = try TAPSettings(name: name, address: host, guest: guestAddress)
            return nil
        } catch {
            return error.sentence
        }
    }
}

extension IPAddress {
    /// The next address. Only the last byte changes, which is enough for a neighbour.
    fileprivate var next: IPAddress? {
        guard let last = bytes.last else { return nil }
        return IPAddress(bytes: bytes.dropLast() + [last &+ 1])
    }
}

extension TAPSettingsFault {
    /// What is wrong with the addresses of the options.
    var sentence: String {
        switch self {
        case .notIPv4: "--address and --guest must be IPv4 addresses."
        case .prefixOutOfRange: "The prefix length in --address must be between 8 and 30."
        case .addressUnusable: "--address is not a usable host address in its network."
        case .guestOutside: "The guest's address is outside the --address network. Choose another one with --guest."
        case .guestUnusable:
            "The guest's address is unusable or the same as the host's. Choose another one with --guest."
        }
    }
}
