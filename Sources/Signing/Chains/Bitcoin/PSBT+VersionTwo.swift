// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

extension PSBT {
    /// Version 2 has no unsigned transaction, but its parts in entries (BIP370).
    enum VersionTwo {
        static let globalKeys: ClosedRange<UInt8> = 0x02...0x06
        static let inputKeys: ClosedRange<UInt8> = 0x0E...0x12
        static let outputKeys: ClosedRange<UInt8> = 0x03...0x04
        static let modifiableKey: UInt8 = 0x06
        /// Lock times from here on are seconds, lower ones blocks.
        private static let firstTime: UInt32 = 500_000_000

        static func counts(in global: [Entry]) throws -> (inputs: Int, outputs: Int) {
            func count(_ type: UInt8, _ name: String) throws -> Int {
                try TransactionReader.whole(required(type, name, in: global)) { try $0.size() }
            }
            return (try count(0x04, "the number of inputs"), try count(0x05, "the number of outputs"))
        }

        static func transaction(global: [Entry], inputs: [[Entry]], outputs: [[Entry]]) throws -> BitcoinTransaction {
            BitcoinTransaction(
                version: try number(required(0x02, "the transaction version", in: global)),
                inputs: try inputs.map(input), outputs: try outputs.map(output),
                lockTime: try lockTime(of: inputs, fallback: global.value(of: 0x03).map(number) ?? 0))
        }

        private static func input(_ map: [Entry]) throws -> BitcoinTransaction.Input {
            BitcoinTransaction.Input(
                previous: try TransactionReader.whole(required(0x0E, "an input's transaction ID", in: map)) {
                    try $0.take(32)
                },
                index: try number(required(0x0F, "an input's output index", in: map)), script: [],
                sequence: try map.value(of: 0x10).map(number) ?? .max)
        }

        private static func output(_ map: [Entry]) throws -> BitcoinTransaction.Output {
            let amount: UInt64 = try TransactionReader.whole(required(0x03, "an output's amount", in: map)) {
                try $0.number()
            }
            return try BitcoinTransaction.Output(amount: amount, script: required(0x04, "an output's script", in: map))
        }

        /// The latest that any input needs: in blocks if every input with a lock allows that, otherwise in seconds.
        private static func lockTime(of inputs: [[Entry]], fallback: UInt32) throws -> UInt32 {
            let locks = try inputs.map {
                (time: try $0.value(of: 0x11).map(number), height: try $0.value(of: 0x12).map(number))
            }
            .filter { $0.time != nil || $0.height != nil }
            let times = locks.compactMap(\.time)
            let heights = locks.compactMap(\.height)
            guard times.allSatisfy({ $0 >= firstTime }), heights.allSatisfy({ (1..<firstTime).contains($0) }) else {
                throw RequestError.malformed("has an input whose lock time is out of range")
            }
            if heights.count == locks.count { return heights.max() ?? fallback }
            if times.count == locks.count { return times.max() ?? fallback }
            throw RequestError.malformed(
                "has conflicting lock times: one input requires a block height, and another requires a timestamp")
        }

        private static func required(_ type: UInt8, _ name: String, in map: [Entry]) throws -> [UInt8] {
            guard let value = map.value(of: type) else {
                throw RequestError.malformed("is a version 2 PSBT that is missing \(name)")
            }
            return value
        }

        private static func number(_ bytes: [UInt8]) throws -> UInt32 {
            try TransactionReader.whole(bytes) { try $0.number() }
        }
    }
}
