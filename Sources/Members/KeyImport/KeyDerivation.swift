// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CKeystore
import CSodium
import SecretMemory
import TextFormats

/// How a keystore makes its key from a password. The file chooses the cost, so that is checked before any work.
struct KeyDerivation: Sendable {
    private enum Function {
        case scrypt(n: UInt64, r: UInt64, p: UInt64)
        case pbkdf2(rounds: UInt64)
    }

    /// Only these are used. With both functions, they do not depend on how many more the keystore asks for.
    static let keyBytes = 32
    /// For scrypt's 128 · n · r. It is four times what geth's keystores take.
    static let mostMemoryBytes: UInt64 = 1 << 30
    /// For scrypt's n · r · p. It is eight times that of geth's keystores.
    private static let mostScryptWork: UInt64 = 1 << 24
    /// For scrypt's r · p, the blocks that it fills by PBKDF2.
    private static let mostScryptBlocks: UInt64 = 1024
    /// It is ten times that of eth-account's keystores.
    private static let mostRounds: UInt64 = 10_000_000

    /// The limits of time, for a person.
    static let workLimits =
        "the limits are \(mostRounds) rounds of PBKDF2, and for scrypt \(mostScryptWork) for n*r*p and "
        + "\(mostScryptBlocks) for r*p"

    private let function: Function
    private let salt: [UInt8]

    /// - Parameter crypto: the keystore's object with `kdf` and `kdfparams`.
    init(_ crypto: JSONValue) throws(KeyFault) {
        guard let parameters = crypto.member("kdfparams") else { throw .keystoreField("kdfparams") }
        switch crypto.member("kdf") {
        case .string("scrypt"): function = try Self.scrypt(parameters)
        case .string("pbkdf2"): function = try Self.pbkdf2(parameters)
        default: throw .keystoreAlgorithm
        }
        guard try parameters.keystoreNumber("dklen") >= Self.keyBytes else { throw .keystoreField("dklen") }
        // Some versions of Trust Wallet Core write an empty salt.
        salt = try parameters.keystoreBytes("salt", count: 0...1024)
    }

    private static func scrypt(_ parameters: JSONValue) throws(KeyFault) -> Function {
        let n = try parameters.keystoreNumber("n")
        let r = try parameters.keystoreNumber("r")
        let p = try parameters.keystoreNumber("p")
        guard n > 1, n.nonzeroBitCount == 1 else { throw .keystoreField("n") }
        // The limits are divided, because the products could overflow.
        guard n <= mostMemoryBytes / 128 / r else { throw .tooMuchMemory }
        guard p <= mostScryptBlocks / r, p <= mostScryptWork / (n * r) else { throw .tooMuchWork }
        return .scrypt(n: n, r: r, p: p)
    }

    private static func pbkdf2(_ parameters: JSONValue) throws(KeyFault) -> Function {
        guard parameters.member("prf") == .string("hmac-sha256") else { throw .keystoreAlgorithm }
        let rounds = try parameters.keystoreNumber("c")
        guard rounds <= mostRounds else { throw .tooMuchWork }
        return .pbkdf2(rounds: rounds)
    }

    /// The costly step. The memory that scrypt works in is not locked.
    func key(from password: borrowing Span<UInt8>) throws(KeyFault) -> SecretBytes {
        var key = try SecretBytes.zeros(Self.keyBytes)
        // Every pointer is valid for its count while the spans are borrowed.
        let isDone = key.withMutableBytes { key in
            unsafe key.withUnsafeMutableBufferPointer { key -> Bool in
                guard let output = key.baseAddress else { return false }
                return unsafe password.withUnsafeBufferPointer { password in
                    // Neither library reads an empty password, but libsodium requires an address.
                    unsafe withUnsafePointer(to: UInt8(0)) { none in
                        unsafe derive(password.baseAddress ?? none, count: password.count, into: output)
                    }
                }
            }
        }
        guard isDone else { throw .noMemory }
        return key
    }

    /// - Parameter key: room for ``keyBytes``.
    private func derive(_ password: UnsafePointer<UInt8>, count: Int, into key: UnsafeMutablePointer<UInt8>) -> Bool {
        switch function {
        case .pbkdf2(let rounds):
            return unsafe renclave_keystore_pbkdf2(password, count, salt, salt.count, Int32(rounds), key)
        case .scrypt(let n, let r, let p):
            // libcrypto's scrypt refuses the standard's own vector, which has n = 262144 with r = 1.
            // libsodium omits this function if it is built with `--enable-minimal`.
            let outcome = unsafe crypto_pwhash_scryptsalsa208sha256_ll(
                password, count, salt, salt.count, n, UInt32(r), UInt32(p), key, Self.keyBytes)
            return outcome == 0
        }
    }
}
