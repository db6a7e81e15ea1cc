// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("DNS messages")
struct DomainMessageTests {
    private let message: DomainMessage

    init() throws {
        message = DomainMessage(identifier: 0xABCD, hostName: try hostName("www.Example.com"))
    }

    private func read(_ answer: NameAnswer) throws(DomainMessageFault) -> DomainAnswer {
        try message.answer(in: answer.bytes(to: message.question))
    }

    @Test("a question has a header, the name, and asks for IPv4 addresses")
    func question() {
        let header: [UInt8] = [0xAB, 0xCD, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]
        #expect(message.question == header + NameAnswer.name("www", "example", "com") + [0, 1, 0, 1])
    }

    @Test("addresses keep the order of the answer")
    func addresses() throws {
        let answer = try read(NameAnswer(records: [.address([1, 2, 3, 4]), .address([5, 6, 7, 8])]))
        #expect(answer.addresses.map(\.description) == ["1.2.3.4", "5.6.7.8"])
        #expect(answer.code == 0)
        #expect(!answer.isTruncated)
    }

    @Test("an answer may repeat the name in full, in upper or lower case")
    func writtenOut() throws {
        let owner = NameAnswer.name("WWW", "example", "COM")
        let answer = try read(NameAnswer(records: [.address([1, 2, 3, 4], owner: owner)]))
        #expect(answer.addresses.count == 1)
    }

    @Test("aliases are followed in any order, and a loop of aliases ends")
    func aliases() throws {
        let (first, second) = (NameAnswer.name("a"), NameAnswer.name("b"))
        let answer = try read(
            NameAnswer(records: [
                .address([1, 2, 3, 4], owner: second), .alias(second, owner: first), .alias(first),
                .alias(NameAnswer.Record.questionName, owner: second), .alias([0]),
            ]))
        #expect(answer.addresses.map(\.description) == ["1.2.3.4"])
    }

    @Test("records of other names, classes and types are ignored")
    func others() throws {
        let answer = try read(
            NameAnswer(records: [
                .address([1, 2, 3, 4], owner: NameAnswer.name("other")),
                NameAnswer.Record(kind: 3, data: [1, 2, 3, 4]), NameAnswer.Record(type: 28, data: [9]),
                NameAnswer.Record(type: 41, kind: 4096, data: []),
            ]))
        #expect(answer == DomainAnswer(code: 0, isTruncated: false))
    }

    @Test("bytes after the answers are ignored")
    func rest() throws {
        #expect(try read(NameAnswer(records: [.address([1, 2, 3, 4])], rest: [0xFF, 0xFF])).addresses.count == 1)
    }

    @Test("an error code is reported, whether or not the answer repeats the question")
    func codes() throws {
        #expect(try read(NameAnswer(flags: 0x8183)) == DomainAnswer(code: 3, isTruncated: false))
        let bare: [UInt8] = [0xAB, 0xCD, 0x81, 0x81, 0, 0, 0, 0, 0, 0, 0, 0]
        #expect(try message.answer(in: bare) == DomainAnswer(code: 1, isTruncated: false))
    }

    @Test("the complete addresses of a truncated answer count")
    func truncated() throws {
        let whole = NameAnswer(flags: 0x8380, records: [.address([1, 2, 3, 4]), .address([5, 6, 7, 8])])
        let cut = whole.bytes(to: message.question).dropLast(3)
        let answer = try message.answer(in: Array(cut))
        #expect(answer.isTruncated)
        #expect(answer.addresses.map(\.description) == ["1.2.3.4"])
    }

    @Test("an answer to another question is refused")
    func foreign() throws {
        let good = NameAnswer(records: [.address([1, 2, 3, 4])]).bytes(to: message.question)
        let changes: [(index: Int, value: UInt8, fault: DomainMessageFault)] = [
            (0, 0xAA, .wrongIdentifier), (2, 0x01, .notAnAnswer), (2, 0x89, .notAnAnswer), (5, 0, .wrongQuestion),
            (5, 2, .wrongQuestion), (13, UInt8(ascii: "v"), .wrongQuestion), (30, 28, .wrongQuestion),
            (32, 3, .wrongQuestion),
        ]
        for change in changes {
            var bytes = good
            bytes[change.index] = change.value
            #expect(throws: change.fault, "byte \(change.index)") { try message.answer(in: bytes) }
        }
        let without: [UInt8] = [0xAB, 0xCD, 0x81, 0x80, 0, 0, 0, 0, 0, 0, 0, 0]
        #expect(throws: DomainMessageFault.wrongQuestion) { try message.answer(in: without) }
    }

    @Test("an incomplete answer is refused")
    func cut() {
        let good = NameAnswer(records: [.alias(NameAnswer.name("a")), .address([1, 2, 3, 4])])
            .bytes(to: message.question)
        for count in good.indices {
            #expect(throws: DomainMessageFault.cutShort) { try message.answer(in: Array(good.prefix(count))) }
        }
    }

    @Test("a pointer in a name must lead backwards")
    func pointers() {
        // The first record follows the header, name and question.
        let here = UInt8(message.question.count)
        let names: [[UInt8]] = [
            [0xC0, here], [0xC0, here + 1], [0xC0, here + 2], [0xFF, 0xFF], [1, 0x61, 0xC0, here],
            [0x40, 0], [0x80, 0],
        ]
        for name in names {
            #expect(throws: DomainMessageFault.badName) {
                try read(NameAnswer(records: [.address([1, 2, 3, 4], owner: name)]))
            }
        }
        // Two pointers to each other: the second one leads back, but the first one forward.
        #expect(throws: DomainMessageFault.badName) {
            try read(NameAnswer(records: [.address([1, 2, 3, 4], owner: [0xC0, here + 16]), .alias([0xC0, here])]))
        }
    }

    @Test("a name of more than 255 bytes is refused")
    func longName() {
        let label = [UInt8(63)] + [UInt8](repeating: UInt8(ascii: "a"), count: 63)
        let name = label + label + label + [0xC0, 12]
        let longest = [UInt8(45)] + [UInt8](repeating: UInt8(ascii: "a"), count: 45) + name
        let tooLong = [UInt8(46)] + [UInt8](repeating: UInt8(ascii: "a"), count: 46) + name
        #expect(throws: Never.self) { try read(NameAnswer(records: [.address([1, 2, 3, 4], owner: longest)])) }
        #expect(throws: DomainMessageFault.badName) {
            try read(NameAnswer(records: [.address([1, 2, 3, 4], owner: tooLong)]))
        }
    }

    @Test("a record with data of the wrong length is refused")
    func badRecords() {
        let records: [NameAnswer.Record] = [
            .address([1, 2, 3]), .address([1, 2, 3, 4, 5]), .address([]), .alias(NameAnswer.name("a") + [0]),
        ]
        for record in records {
            #expect(throws: DomainMessageFault.badRecord) { try read(NameAnswer(records: [record])) }
        }
    }

    @Test("a damaged answer is read or refused")
    func mutated() {
        let records: [NameAnswer.Record] = [
            .alias(NameAnswer.name("a", "b")), .address([1, 2, 3, 4], owner: NameAnswer.name("a", "b")),
            .address([5, 6, 7, 8]), .alias([1, 0x63, 0xC0, 12]),
        ]
        var (read, refused) = (0, 0)
        for flags: UInt16 in [0x8180, 0x8380] {
            let bytes = NameAnswer(flags: flags, records: records).bytes(to: message.question)
            for mutation in mutations(of: bytes, seed: 6) {
                do throws(DomainMessageFault) {
                    let answer = try message.answer(in: mutation)
                    read += 1
                    #expect(answer.addresses.count <= 4)
                } catch {
                    refused += 1
                }
            }
        }
        #expect(read > 100)
        #expect(refused > 100)
    }
}
