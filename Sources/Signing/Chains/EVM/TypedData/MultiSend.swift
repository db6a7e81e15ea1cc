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
        case unknownChain, unknownCode, notOnChain, notPlain, malformed, innerDelegateCall, tooManyCalls

        /// Completes "not treated as a batch, because …".
        var words: String {
            switch self {
            case .unknownChain: "the enclave doesn't know of a MultiSendCallOnly contract on this chain"
            case .unknownCode: "the target isn't Safe's MultiSendCallOnly 1.3.0, 1.4.1 or 1.5.0"
            case .notOnChain: "Safe doesn't list a MultiSendCallOnly contract at that address on this chain"
            case .notPlain: "a batch must have operation 1 and value 0"
            case .malformed: "its data isn't a well-formed list of calls"
            case .innerDelegateCall: "one of its calls isn't a plain call"
            case .tooManyCalls: "it has more than \(SafeBatch.mostCalls) calls"
            }
        }
    }

    private static let byAddress = [
        "40a2accbd92bca938b02010e17a5b8929b49130d": MultiSend("1.3.0", on: MultiSendChains.version130),
        "a1dabef33b3b82c7814b6d82a79e50f4ac44102b": MultiSend("1.3.0", on: MultiSendChains.version130ByEIP155),
        "9641d764fc13c8b624c04430c7356c1c7c8102e2": MultiSend("1.4.1", on: MultiSendChains.version141),
        "a83c336b20401af773b6219ba5027174338d1836": MultiSend("1.5.0", on: MultiSendChains.version150),
    ]

    private static let method = try? MethodSignature("multiSend(bytes)")
    /// Operation (1), receiver (20), value (32) and the length of the data (32).
    private static let headBytes = 85

    let version: String
    private let chains: [UInt64]

    private init(_ version: String, on further: [UInt64]) {
        self.version = version
        chains = MultiSendChains.everyVersion + further
    }

    /// Whether the receiver zero stands for the Safe itself.
    private var takesZeroForSafe: Bool { version == "1.5.0" }

    /// Whether the data begins like a list of calls.
    static func isCalled(by data: [UInt8]) -> Bool { method.map { data.starts(with: $0.selector) } ?? false }

    /// Whether the enclave reads the batches of any version on this chain.
    package static func isKnown(on chainID: Amount?) -> Bool { byAddress.values.contains { $0.isListed(on: chainID) } }

    private func isListed(on chainID: Amount?) -> Bool {
        guard let chainID else { return false }
        return chainID.bitCount <= 64 && chains.contains(chainID.low)
    }

    /// The code at this address.
    static func deployed(at address: Address, on chainID: Amount?) throws(Obstacle) -> MultiSend {
        guard isKnown(on: chainID) else { throw .unknownChain }
        guard let code = byAddress[Hex.encode(address.bytes)] else { throw .unknownCode }
        guard code.isListed(on: chainID) else { throw .notOnChain }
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
