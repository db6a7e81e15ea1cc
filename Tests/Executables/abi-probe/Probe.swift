// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Chains
import Intent
import Networks
import TextFormats

/// Decodes calls for `Tests/System/wallets/test_abi.py`. Each line of the input is a signature, a tab, and call data.
/// Each line of the output is JSON: the arguments and the bytes after them, or null.
@main
enum Probe {
    static func main() throws {
        while let parts = readLine()?.split(separator: "\t"), parts.count == 2 {
            let signature = try MethodSignature(String(parts[0]))
            let call = signature.decode(Hex.decode(String(parts[1])) ?? []) { word in
                ChainAddresses().address(inWord: word, on: .ethereum).map {
                    Address(bytes: $0.bytes, text: Hex.encode($0.bytes))
                }
            }
            let answer = call.map { JSONValue.array([json(.tuple($0.arguments)), .hex($0.rest)]) } ?? .null
            print(String(decoding: answer.compact(), as: UTF8.self))
        }
    }

    private static func json(_ value: Value) -> JSONValue {
        switch value {
        case .number(let number): .string(number.description)
        case .truth(let truth): .bool(truth)
        case .address(let address): .string("0x\(address)")
        case .bytes(let bytes), .text(let bytes): .hex(bytes)
        case .list(let values): .array(values.map(json))
        case .tuple(let fields): .array(fields.map { json($0.value) })
        }
    }
}
