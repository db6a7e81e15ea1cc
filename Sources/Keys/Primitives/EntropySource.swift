// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CSodium
package import SecretMemory
import Synchronization

/// Random bytes from the kernel, with a cheap test of every draw, and mixed with a second source if there is one.
///
/// Two tests: no byte repeats ``longestRun`` times or more in a row (SP 800-90B §4.4.1, with a false alarm rate below
/// 2⁻⁶⁴ for any draw of up to 64 bytes), and no draw begins with the same 12 bytes as the one before it, compared by
/// their digests (false alarm rate below 2⁻⁹⁵). A failed draw is refused and the next one is tested again. There is no
/// custom generator.
package final class EntropySource: Sendable {
    /// The length of a run of equal bytes that fails a draw: the probability is at most 64 · 2⁻⁷² for 64 bytes.
    static let longestRun = 10

    /// The minimum number of bytes from a second source.
    static let secondBytes = 32

    /// How many bytes of each draw are compared with the previous one: the length of a nonce, the shortest value that
    /// must not repeat.
    static let comparedBytes = 12

    /// The info of the expansion states the purpose (RFC 5869).
    private static let mixing = Array("renclave/entropy/v1\0".utf8)

    private let fill: @Sendable (inout MutableSpan<UInt8>) -> Void
    private let second: (@Sendable () throws(PrimitiveError) -> [UInt8])?
    private let lastDigest = Mutex<[UInt8]>([])

    /// - Parameters:
    ///   - fill: the source; by default the kernel's `getrandom` through libsodium. Tests use their own.
    ///   - second: returns at least 32 bytes of another source, or throws. They salt an HKDF over each draw, so that
    ///     the result is as good as the better source.
    package init(
        fill: @escaping @Sendable (inout MutableSpan<UInt8>) -> Void = EntropySource.kernel,
        second: (@Sendable () throws(PrimitiveError) -> [UInt8])? = nil
    ) {
        self.fill = fill
        self.second = second
    }

    /// `getrandom`, which waits at boot until the kernel is seeded; libsodium ends the process if it fails.
    package static func kernel(_ span: inout MutableSpan<UInt8>) {
        unsafe span.withUnsafeMutableBytes { bytes in
            guard let base = bytes.baseAddress else { return }
            unsafe randombytes_buf(base, bytes.count)
        }
    }

    /// Fills the whole secret.
    ///
    /// - Throws: ``PrimitiveError/entropyFailed`` if the draw fails its test; the bytes are then zeroed.
    package func draw(into secret: inout SecretBytes) throws(PrimitiveError) {
        try secret.withMutableBytes { span throws(PrimitiveError) in try draw(into: &span) }
    }

    /// Random bytes for public values: nonces, salts, identifiers.
    ///
    /// - Throws: ``PrimitiveError/entropyFailed`` if the draw fails its test.
    package func bytes(_ count: Int) throws(PrimitiveError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var span = bytes.mutableSpan
        try draw(into: &span)
        return bytes
    }

    private func draw(into span: inout MutableSpan<UInt8>) throws(PrimitiveError) {
        fill(&span)
        guard isSound(span.span) else {
            span.update(repeating: 0)
            throw .entropyFailed
        }
        do {
            try mix(&span)
        } catch {
            span.update(repeating: 0)
            throw error
        }
    }

    private func mix(_ span: inout MutableSpan<UInt8>) throws(PrimitiveError) {
        guard let second else { return }
        let salt = try second()
        guard salt.count >= Self.secondBytes else { throw .entropyFailed }
        let count = span.count
        for start in stride(from: 0, to: count, by: HKDFSHA512.longestOutput) {
            var part = span._mutatingExtracting(start..<min(count, start + HKDFSHA512.longestOutput))
            HKDFSHA512.derive(salt: salt, info: Self.mixing, replacing: &part)
        }
    }

    private func isSound(_ draw: borrowing Span<UInt8>) -> Bool {
        guard Self.longestRun(in: draw) < Self.longestRun else { return false }
        // The digest reveals nothing about the bytes. Shorter draws could repeat by chance and are not compared.
        guard draw.count >= Self.comparedBytes else { return true }
        let digest = SHA256.digest(draw.extracting(first: Self.comparedBytes))
        return lastDigest.withLock { last in
            defer { last = digest }
            return last != digest
        }
    }

    private static func longestRun(in draw: borrowing Span<UInt8>) -> Int {
        var longest = draw.isEmpty ? 0 : 1
        var run = 1
        for index in draw.indices.dropFirst() {
            run = draw[index] == draw[index - 1] ? run + 1 : 1
            longest = max(longest, run)
        }
        return longest
    }
}
