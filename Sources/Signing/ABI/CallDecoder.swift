// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent

extension MethodSignature {
    /// The most values in one call, counting each array and tuple too.
    package static let mostValues = 16_384

    /// The arguments of a call of this method, and the bytes after them.
    ///
    /// It is strict: encoding the arguments again gives the same bytes. So no contract can read them differently, and
    /// each byte is read once.
    ///
    /// - Parameter address: makes an address of a word of 32 bytes, or refuses its padding.
    /// - Returns: nil for another method, and for dirty padding, an unusual offset or a false length.
    package func decode(_ data: [UInt8], address: ([UInt8]) -> Address?) -> (arguments: [NamedValue], rest: [UInt8])? {
        guard data.starts(with: selector) else { return nil }
        var decoder = CallDecoder(data: data, position: selector.count)
        guard let arguments = try? decoder.fields(parameters, address) else { return nil }
        return (arguments, Array(data[decoder.position...]))
    }
}

/// Reads forward only. An offset is never followed: it must name the place at which the decoder arrives anyway.
private struct CallDecoder {
    private struct Mismatch: Error {}

    private enum Head {
        case value(Value)
        case offset(Int)
    }

    let data: [UInt8]
    var position: Int
    private var valueCount = 0

    init(data: [UInt8], position: Int) {
        self.data = data
        self.position = position
    }

    mutating func fields(_ fields: [ABIParameter], _ address: ([UInt8]) -> Address?) throws -> [NamedValue] {
        zip(fields, try sequence(fields.map(\.type), address)).map { NamedValue($0.name, $1) }
    }

    /// First each static value and the offset of each dynamic one, then the dynamic values in their order.
    private mutating func sequence(
        _ types: some Collection<ABIType>, _ address: ([UInt8]) -> Address?
    ) throws -> [Value] {
        let start = position
        var heads: [Head] = []
        for type in types { heads.append(type.isDynamic ? .offset(try length()) : .value(try value(type, address))) }
        return try zip(types, heads).map { type, head in
            switch head {
            case .value(let value): return value
            case .offset(let offset):
                try require(offset == position - start)
                return try value(type, address)
            }
        }
    }

    private mutating func value(_ type: ABIType, _ address: ([UInt8]) -> Address?) throws -> Value {
        valueCount += 1
        try require(valueCount <= MethodSignature.mostValues)
        switch type {
        case .bool: return .truth(try unsigned(bits: 1) != .zero)
        case .address:
            guard let address = address(try padded(32)) else { throw Mismatch() }
            return .address(address)
        case .unsigned(let bits): return .number(Integer(try unsigned(bits: bits)))
        case .signed(let bits):
            let number = Integer(word: try padded(32))
            try require(number.fits(signedBits: bits))
            return .number(number)
        case .bytes(let count): return .bytes(try padded(count ?? length()))
        case .string: return .text(try padded(length()))
        case .array(let element, let count):
            let count = try count ?? length()
            try require(count <= MethodSignature.mostValues)
            return .list(try sequence(repeatElement(element, count: count), address))
        case .tuple(let parameters): return .tuple(try fields(parameters, address))
        }
    }

    private mutating func unsigned(bits: Int) throws -> Amount {
        let number = Amount(bytes: try padded(32))
        try require(number.bitCount <= bits)
        return number
    }

    /// A length or an offset.
    private mutating func length() throws -> Int { Int(try unsigned(bits: 32).low) }

    /// Bytes, and the zeros that fill their last word.
    private mutating func padded(_ count: Int) throws -> [UInt8] {
        let end = position + (count + 31) / 32 * 32
        try require(end <= data.count)
        try require(data[(position + count)..<end].allSatisfy { $0 == 0 })
        defer { position = end }
        return Array(data[position..<(position + count)])
    }

    private func require(_ holds: Bool) throws {
        guard holds else { throw Mismatch() }
    }
}
