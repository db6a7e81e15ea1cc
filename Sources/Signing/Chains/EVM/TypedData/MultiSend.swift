// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
package import Intent
import TextFormats

/// A canonical deployment of Safe's `MultiSendCallOnly`, which makes a list of calls and no delegate call.
package struct MultiSend: Sendable {
    /// One entry of the list.
    struct Call {
        let target: Address
        let value: Amount
        let data: [UInt8]
    }

    /// Why a delegate call is not read as a batch.
    enum Obstacle: Error {
        case unknownChain, unknownCode, notPlain, malformed, innerDelegateCall, tooManyCalls

        /// Completes "It is no batch, because …".
        var words: String {
            switch self {
            case .unknownChain: "the enclave knows no MultiSendCallOnly on this chain"
            case .unknownCode: "that is not Safe's MultiSendCallOnly 1.3.0, 1.4.1 or 1.5.0"
            case .notPlain: "a batch has the operation 1 and the value 0"
            case .malformed: "its data is not exactly a list of calls"
            case .innerDelegateCall: "one of its calls is no plain call"
            case .tooManyCalls: "it has more than \(SafeBatch.mostCalls) calls"
            }
        }
    }

    private static let byAddress = [
        "40a2accbd92bca938b02010e17a5b8929b49130d": MultiSend(version: "1.3.0", takesZeroForSafe: false),
        "a1dabef33b3b82c7814b6d82a79e50f4ac44102b": MultiSend(version: "1.3.0", takesZeroForSafe: false),
        "9641d764fc13c8b624c04430c7356c1c7c8102e2": MultiSend(version: "1.4.1", takesZeroForSafe: false),
        "a83c336b20401af773b6219ba5027174338d1836": MultiSend(version: "1.5.0", takesZeroForSafe: true),
    ]

    /// Another chain can have other code at these addresses. These are the chains for which safe-eth-py 7.27 lists all
    /// four, without those of ZKsync's kind, which have their own compiler.
    private static let chains: [UInt64] = [
        1, 10, 50, 56, 81, 100, 130, 137, 143, 146, 196, 204, 480, 677, 919, 988, 999, 1001, 1328, 1480, 1672, 1874,
        1924, 2201, 2221, 2222, 2391, 2818, 3338, 4217, 4326, 4663, 5000, 5003, 5042, 5115, 5887, 6497, 6498, 7001,
        8150, 8217, 8453, 9745, 9746, 10081, 10143, 11011, 13473, 13505, 16661, 23294, 23295, 25363, 28882, 36900,
        42161, 42220, 42431, 43111, 43114, 46630, 48898, 57073, 59141, 59144, 80069, 80094, 81224, 84532, 127823,
        167013, 222888, 534352, 560048, 656476, 747474, 808813, 936485, 5_042_002, 6_281_971, 11_142_220, 11_155_111,
        999_999_999, 1_313_161_554,
    ]

    private static let method = try? MethodSignature("multiSend(bytes)")
    /// Operation (1), receiver (20), value (32) and the length of the data (32).
    private static let headBytes = 85

    let version: String
    /// Whether the receiver zero stands for the Safe itself.
    private let takesZeroForSafe: Bool

    /// Whether the data begins like a list of calls.
    static func isCalled(by data: [UInt8]) -> Bool { method.map { data.starts(with: $0.selector) } ?? false }

    /// Whether the enclave reads batches on this chain.
    package static func isKnown(on chainID: Amount?) -> Bool {
        guard let chainID else { return false }
        return chainID.bitCount <= 64 && chains.contains(chainID.low)
    }

    /// The code at this address.
    static func deployed(at address: Address, on chainID: Amount?) throws(Obstacle) -> MultiSend {
        guard isKnown(on: chainID) else { throw .unknownChain }
        guard let code = byAddress[Hex.encode(address.bytes)] else { throw .unknownCode }
        return code
    }

    /// The calls that a Safe makes by running this code with the data, which must be exactly a list of 1 to
    /// ``SafeBatch/mostCalls`` plain calls.
    func calls(in data: [UInt8], of safe: Address) throws(Obstacle) -> [Call] {
        guard let (arguments, trailing) = Self.method?.decode(data, address: { _ in nil }), trailing.isEmpty,
            let packed = arguments.first?.value.asBytes, !packed.isEmpty
        else { throw .malformed }
        var calls: [Call] = []
        var rest = packed[...]
        while !rest.isEmpty {
            guard calls.count < SafeBatch.mostCalls else { throw .tooManyCalls }
            calls.append(try takeCall(from: &rest, of: safe))
        }
        return calls
    }

    /// The contract checks no length: it would read past the end of the list.
    private func takeCall(from rest: inout ArraySlice<UInt8>, of safe: Address) throws(Obstacle) -> Call {
        func take(_ count: Int) -> [UInt8] {
            defer { rest = rest.dropFirst(count) }
            return Array(rest.prefix(count))
        }
        guard rest.count >= Self.headBytes else { throw .malformed }
        let operation = take(1)
        let receiver = take(20)
        let value = Amount(bytes: take(32))
        let length = Amount(bytes: take(32))
        guard operation == [0] else { throw .innerDelegateCall }
        guard length <= Amount(UInt64(rest.count)), let address = try? EthereumAddress(receiver) else {
            throw .malformed
        }
        let isSafe = takesZeroForSafe && receiver.allSatisfy { $0 == 0 }
        return Call(target: isSafe ? safe : address.neutral, value: value, data: take(Int(length.low)))
    }
}
