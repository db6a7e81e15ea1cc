// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CPKCS11
import Primitives
import QuotedText
import Session

/// A PKCS#11 module while it is initialized.
///
/// Every `unsafe` here and in ``TokenSession`` passes the module's functions, which are never unloaded, and buffers
/// that the call does not keep.
@safe struct TokenModule {
    /// A token that is plugged in.
    struct Slot {
        let number: UInt
        let name: TokenName
        let isLocked: Bool
        let isFinalTry: Bool
    }

    private static let mostSlots = 256

    var handle = unsafe renclave_pkcs11()

    /// Loads and initializes a module. The caller must call ``finalize()``.
    init(path: String) throws(CommandFailure) {
        // Modules share libcrypto with the tool, which can make it wipe its memory only before its first use.
        try CommandFailure.explaining { try CryptoLibraries.start() }
        if let reason = unsafe renclave_pkcs11_load(&handle, path) {
            throw .failed(
                "The PKCS#11 module \(path.quoted) cannot be loaded: \((unsafe String(cString: reason)).quoted).",
                hint: """
                    Install the module on the machine where you run renclave. The renclave container has no modules \
                    and can't access tokens.
                    """)
        }
        try Self.check(unsafe renclave_pkcs11_initialize(handle))
    }

    /// Ends the session and its login too.
    func finalize() { unsafe renclave_pkcs11_finalize(handle) }

    /// The tokens that are ready for use. A card that the module cannot read is left out.
    func slots() throws(CommandFailure) -> [Slot] {
        var numbers = [UInt](repeating: 0, count: Self.mostSlots)
        var count = UInt(numbers.count)
        try Self.check(unsafe renclave_pkcs11_slots(handle, &numbers, &count))
        return numbers.prefix(Int(clamping: count)).compactMap { number in
            var token = renclave_pkcs11_token()
            guard unsafe renclave_pkcs11_describe(handle, number, &token) == 0, token.is_initialized else { return nil }
            return Slot(
                number: number, name: TokenName(label: Self.text(of: token.label), serial: Self.text(of: token.serial)),
                isLocked: token.is_locked, isFinalTry: token.is_final_try)
        }
    }

    /// The slot of a token that is plugged in and not locked.
    func slot(of name: TokenName) throws(CommandFailure) -> Slot {
        guard let slot = try slots().first(where: { $0.name == name }) else {
            throw .failed("The token \(name) was not found.", hint: "Plug it in, and run the command again.")
        }
        guard !slot.isLocked else { throw .lockedToken(name) }
        return slot
    }

    private static func text(of padded: some BitwiseCopyable) -> String {
        var bytes = unsafe withUnsafeBytes(of: padded) { unsafe Array($0) }
        while bytes.last == UInt8(ascii: " ") || bytes.last == 0 { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func check(_ result: UInt) throws(CommandFailure) {
        guard result != 0 else { return }
        throw .failed(
            "The PKCS#11 module couldn't list tokens (error 0x\(String(result, radix: 16))).",
            hint: "Check the module's configuration. Smart cards and YubiKeys also need the pcscd service.")
    }
}

extension CommandFailure {
    static func lockedToken(_ name: TokenName) -> Self {
        .failed(
            "The token \(name) is locked after too many incorrect PIN attempts.",
            hint: "Unblock it with its PUK, using the manufacturer's tool. Do not reset it: that destroys your key.")
    }
}
