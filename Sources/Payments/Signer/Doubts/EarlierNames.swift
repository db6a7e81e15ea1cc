// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import TextFormats

/// Each address that has had a name in the rules.
struct EarlierNames: Equatable, Sendable {
    private struct Key: Hashable {
        let network: String
        let address: String
    }

    /// It has the names of all versions up to this one.
    private(set) var completeThrough: UInt64 = 0
    /// Up to this one, it has all that a gateway had. That can be less, as on a new machine whose peers were down.
    private(set) var readThrough: UInt64 = 0
    /// Empty for an address that only unverified rules have named.
    private var names: [Key: String] = [:]

    /// Adds verified rules, which must be the newest so far.
    ///
    /// - Parameter previous: the highest version that can have been active before them.
    mutating func add(_ active: Names, ofVersion version: UInt64, following previous: UInt64) {
        for entry in active.addresses { names[Self.key(of: entry)] = entry.name }
        cover(version, following: previous)
    }

    /// The present members can't verify what earlier ones have approved. Such a version still counts, because it can
    /// only add a hold. But approvers see none of its text.
    mutating func add(earlier: Names, isVerified: Bool) {
        for entry in earlier.addresses where names[Self.key(of: entry), default: ""].isEmpty {
            names[Self.key(of: entry)] = isVerified ? entry.name : ""
        }
    }

    /// For a version whose names it has.
    mutating func cover(_ version: UInt64, following previous: UInt64) {
        if previous <= completeThrough { completeThrough = max(completeThrough, version) }
        if previous <= readThrough { markRead(through: version) }
    }

    mutating func markRead(through version: UInt64) { readThrough = max(readThrough, version) }

    /// For an address that the active rules don't have; nil if it never had a name.
    func doubt(about address: Address, on network: Network) -> String? {
        guard let name = names[Key(network: network.name, address: Hex.encode(address.bytes))] else { return nil }
        return "Members have REMOVED the recipient \(name.isEmpty ? "" : Original.quoted(name) + " ")from the rules."
    }

    private static func key(of entry: Names.KnownAddress) -> Key {
        Key(network: entry.network, address: Hex.encode(entry.address.bytes))
    }
}

// MARK: The file

extension EarlierNames {
    private enum Keys {
        static let format = Field("renclave_recipients", Whole<Int>(1...1), "The version of the format.")
        static let through = Field("complete_through", Whole<Int64>(), "No version up to this one is missing.")
        static let read = Field("read_through", Whole<Int64>(), "A gateway had no other versions up to this one.")
        static let network = Field("network", Text(), "The name of the address's network.")
        static let address = Field("address", Text(), "The address's bytes, in hexadecimal digits.")
        static let name = Field("name", Text().optional, "Its last verified name.")
        static let entries = Field("recipients", List(Object(Fields([network, address, name]))), "The addresses.")
    }

    init(json: [UInt8]) throws {
        self.init()
        let body = try JSONBody(json, Fields([Keys.format, Keys.through, Keys.read, Keys.entries]))
        _ = try body[Keys.format]
        completeThrough = UInt64(clamping: try body[Keys.through])
        readThrough = UInt64(clamping: try body[Keys.read])
        for entry in try body[Keys.entries] {
            let key = try Key(network: entry[Keys.network], address: entry[Keys.address])
            names[key] = try entry[Keys.name] ?? ""
        }
    }

    var json: [UInt8] {
        var object = JSONObject()
        object.write(Keys.format, 1)
        object.write(Keys.through, Int64(clamping: completeThrough))
        object.write(Keys.read, Int64(clamping: readThrough))
        let entries = names.sorted { ($0.key.network, $0.key.address) < ($1.key.network, $1.key.address) }
        object.write(Keys.entries, entries) { object, entry in
            object.write(Keys.network, entry.key.network)
            object.write(Keys.address, entry.key.address)
            object.write(Keys.name, entry.value.isEmpty ? nil : entry.value)
        }
        return object.finished()
    }
}
