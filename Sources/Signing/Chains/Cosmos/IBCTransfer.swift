// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

/// A `MsgTransfer`, which pays its receiver on the chain behind a channel (ICS-20).
struct IBCTransfer {
    static let type = "/ibc.applications.transfer.v1.MsgTransfer"

    /// As it is written.
    let sender: [UInt8]
    private let receiver: Address
    private let money: Money
    private let channel: Channel
    private let memo: [UInt8]
    private let timeout: Wording

    /// Forwarding, hooks and callbacks all take their orders from an object of JSON in the memo.
    var onlyPays: Bool { !memo.contains(UInt8(ascii: "{")) }

    /// What it seems to do, for the screen of one that stays unread.
    var claims: [Detail] {
        [
            Detail("IBC transfer", "\(money) to \(receiver) through \(channel), and then WHEREVER its memo says"),
            Detail("IBC memo", text: memo),
        ]
    }

    /// nil if it has a form that is not known.
    init?(_ bytes: [UInt8], in family: CosmosFamily) {
        do {
            var message = try ProtobufMessage(bytes, name: "MsgTransfer")
            // Another port can be a contract's.
            guard try message.bytes(1, "source_port").elementsEqual("transfer".utf8),
                let channel = Channel(try message.bytes(2, "source_channel")),
                let receiver = CosmosFamily.address(withAnyPrefix: try message.bytes(5, "receiver"))
            else { return nil }
            self.channel = channel
            self.receiver = receiver
            money = try family.money(message.message(3, "token") ?? [])
            sender = try message.bytes(4, "sender")
            timeout = try Self.timeout(&message)
            memo = try message.bytes(8, "memo")
            try message.requireNoOther()
        } catch {
            return nil
        }
    }

    private static func timeout(_ message: inout ProtobufMessage) throws -> Wording {
        let (revision, height) = try ProtobufMessage.whole(message.message(6, "timeout_height") ?? [], name: "Height") {
            (try $0.number(1, "revision_number"), try $0.number(2, "revision_height"))
        }
        let time = try message.number(7, "timeout_timestamp")
        let byHeight: Wording =
            revision == 0 && height == 0 ? "no block limit" : "block \(height) of revision \(revision)"
        guard time != 0 else { return "\(byHeight), no time limit" }
        let date = Moment(milliseconds: Int64(time / 1_000_000))
        return "\(byHeight), \(date.text) (\(time) ns since 1970)"
    }

    func add(to effects: inout Effects, place: String) {
        var transfer = Transfer(
            money, to: Receiver(receiver), place: place, remark: ", on the chain at the other end of \(channel)")
        transfer.channel = channel
        effects.actions.append(.pay(transfer))
        effects.details.append(Detail("IBC timeout", "\(timeout), in \(place)"))
        // A screen lists all memos alike, and only this one reaches the receiver's chain.
        let whose: Wording = memo.isEmpty ? "none" : "a memo of \(memo.count) bytes"
        effects.details.append(Detail("IBC memo", "\(whose), in \(place)"))
        effects.memo(memo, in: .attachment)
    }
}
