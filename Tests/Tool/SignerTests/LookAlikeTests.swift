// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Intent
import Networks
import Testing
import VectorKit

@testable import ChainNaming
@testable import PaymentJournal
@testable import Signer
@testable import SignerAPI

@Suite("look-alikes and removed recipients")
struct LookAlikeTests {
    private let paid = "0x3333cc44dd55ee66ff7700889900aa11bb22c003"
    private let twin = "0x33339f8e7d6c5b4a39281706f5e4d3c2b1a0C003"

    @Test("the ends are four characters each, after 0x and in any case")
    func ends() {
        #expect(AddressEnds(paid) == AddressEnds(twin))
        #expect(AddressEnds(paid) != AddressEnds("0x3334cc44dd55ee66ff7700889900aa11bb22c003"))
        #expect(AddressEnds(paid) != AddressEnds("0x3333cc44dd55ee66ff7700889900aa11bb22d003"))
        #expect(AddressEnds("TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t") == AddressEnds("TR7nabababababababababababababLJ6t"))
    }

    /// The characters are nearly independent, so a match has the product of their probabilities, which a sample shows.
    @Test(
        "by chance, fewer than 1 in 100,000 addresses has the ends of a known one",
        arguments: [("base", 20), ("solana", 32), ("tron", 20)])
    func chance(name: String, byteCount: Int) throws {
        let chain = try #require(ChainName(name))
        var dice = Dice(seed: 1)
        let sample = (0..<1000).map { _ in chain.address((0..<byteCount).map { _ in UInt8(dice.number(0...255)) }) }
        let texts = sample.map { Array($0.description) }
        // How often two addresses have the same ends, if only one of their characters may differ.
        func probability(ofEqual place: ([Character]) -> Int) -> Double {
            let groups = Dictionary(grouping: texts) { text in
                let kept = text.indices.map { $0 == place(text) || text[0] == "0" && $0 < 2 ? text[$0] : "1" }
                return AddressEnds(String(kept))
            }
            let pairs: Int = groups.values.map { $0.count * ($0.count - 1) }.reduce(0, +)
            return Double(pairs) / Double(texts.count * (texts.count - 1))
        }
        var match = 1.0
        for offset in 0..<6 {
            match *= probability { _ in offset }
            match *= probability { $0.count - 1 - offset }
        }
        // The window, a list, the names, and the wallets.
        let known = RecipientWindow.size + RecipientWindow.slack + ListToCheck.mostRows + 1024 + 256
        #expect(match * Double(known) < 1e-5)
    }

    @Test("the window has the last 25,000 recipients, and a new payment renews one")
    func window() {
        var window = RecipientWindow()
        let renewed = "0x1111111111111111111111111111111111111111"
        window.add(renewed)
        window.add(paid)
        for number in 1..<RecipientWindow.size { window.add("\(10_000_000 + number)") }
        #expect(window.addresses(with: AddressEnds(twin)) == [paid])
        window.add(renewed)
        for number in 0..<RecipientWindow.slack { window.add("\(20_000_000 + number)") }
        #expect(window.addresses(with: AddressEnds(twin)).isEmpty)
        #expect(window.addresses(with: AddressEnds(renewed)) == [renewed])
    }

    @Test("of two addresses with the same ends, the doubt is about the one that is unpaid and came later")
    func order() {
        func original(of address: String, _ standings: [String: RecipientStanding]) -> String? {
            Resemblance(address: address, recent: [paid, twin]).original(by: standings)?.address
        }
        let waiting = [paid: standing(open: 1), twin: standing(open: 2)]
        #expect(original(of: twin, waiting) == paid && original(of: paid, waiting) == nil)
        let laterPaid = [paid: standing(isPaid: true), twin: standing(open: 1)]
        #expect(original(of: twin, laterPaid) == paid && original(of: paid, laterPaid) == nil)
        #expect(original(of: twin, [paid: standing(isPaid: true), twin: standing(isPaid: true)]) == nil)
        #expect(original(of: twin, [:]) == nil)
    }

    @Test("an earlier row counts, and so does an address in the rules, until the look-alike has been paid")
    func rowsAndRules() {
        #expect(Resemblance(address: twin, firstInList: paid).original(by: [:])?.address == paid)
        #expect(Resemblance(address: paid, recent: [paid], firstInList: paid).isEmpty)
        let ofName = Resemblance(address: twin, inRules: Original(address: paid, words: "Acme"))
        #expect(ofName.original(by: [:])?.words == "Acme" && ofName.original(by: [twin: standing(isPaid: true)]) == nil)
    }

    @Test("every earlier name counts, but a skipped version leaves a gap, and an unverified name isn't shown")
    func earlierNames() throws {
        let base = try #require(ChainName("base"))
        let (acme, other) = (base.address(Array(repeating: 1, count: 20)), base.address(Array(repeating: 2, count: 20)))
        func names(_ address: Address) -> Names {
            Names(assets: [], addresses: [Names.KnownAddress("Acme", on: base.network, address: address, memo: nil)])
        }
        var earlier = EarlierNames()
        earlier.add(names(acme), ofVersion: 1, following: 0)
        earlier.add(.none, ofVersion: 7, following: 1)
        earlier.add(.none, ofVersion: 9, following: 8)
        #expect(earlier.completeThrough == 7 && earlier.doubt(about: other, on: base.network) == nil)
        earlier.add(earlier: names(other), isVerified: false)
        #expect(earlier.doubt(about: acme, on: base.network)?.contains("Acme") == true)
        #expect(earlier.doubt(about: other, on: base.network)?.contains("Acme") == false)
        earlier.markRead(through: 9)
        earlier.add(.none, ofVersion: 10, following: 9)
        #expect(earlier.completeThrough == 7 && earlier.readThrough == 10)
        #expect(try EarlierNames(json: earlier.json) == earlier)
    }

    @Test("a signer's record of names in format 36 opens")
    func storedNames() throws {
        let base = try #require(ChainName("base"))
        let file = try Data(contentsOf: Vectors.ownFolder.appending(path: "files/36/recipients.json"))
        let stored = try EarlierNames(json: Array(file))
        let doubt = stored.doubt(about: base.address(Array(repeating: 0xAC, count: 20)), on: base.network)
        #expect(stored.completeThrough == 3 && stored.readThrough == 3 && doubt?.contains("Acme") == true)
    }

    private func standing(isPaid: Bool = false, open: Int64? = nil) -> RecipientStanding {
        var standing = RecipientStanding()
        standing.isPaid = isPaid
        standing.firstOpen = open
        return standing
    }
}
