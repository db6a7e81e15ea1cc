// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Testing

@testable import SecretMemory

@Suite("secret bytes")
struct SecretBytesTests {
    @Test("truncation zeroes the bytes that it removes and keeps the rest")
    func truncate() throws {
        let arena = try SecretArena([.init(bytes: 64, slots: 1)])
        var secret = try arena.lend(count: 64)
        secret.fill(7)
        secret.truncate(to: 10)
        #expect(secret.count == 10)
        #expect(secret.copied() == [UInt8](repeating: 7, count: 10))
        #expect(bytes(at: secret.address() + 10, count: 54) == [UInt8](repeating: 0, count: 54))
    }

    @Test("truncation to a length that is negative or not shorter changes nothing", arguments: [-1, 64, 65, Int.max])
    func truncateToMore(count: Int) throws {
        let arena = try SecretArena([.init(bytes: 64, slots: 1)])
        var secret = try arena.lend(count: 64)
        secret.fill(7)
        secret.truncate(to: count)
        #expect(secret.copied() == [UInt8](repeating: 7, count: 64))
    }

    @Test("guarded memory is zero at first and keeps what is written to it", arguments: [1, 32, 4096, 5000])
    func guarded(count: Int) throws {
        var secret = try SecretBytes(guardedCount: count)
        #expect(secret.copied() == [UInt8](repeating: 0, count: count))
        secret.fill(9)
        #expect(secret.copied() == [UInt8](repeating: 9, count: count))
    }

    @Test("reading past the end of guarded memory ends the process")
    func behindGuarded() async {
        await #expect(processExitsWith: .signal(SIGSEGV)) {
            let secret = try SecretBytes(guardedCount: 32)
            _ = touch(secret.address() + 32)
        }
    }

    @Test("reading guarded memory after its release ends the process")
    func afterGuarded() async {
        await #expect(processExitsWith: .signal(SIGSEGV)) {
            func address() throws -> UInt { try SecretBytes(guardedCount: 32).address() }
            _ = touch(try address())
        }
    }

    @Test("during work that delays unmapping, released memory is zeroed at once")
    func zeroedAtOnce() async {
        await #expect(processExitsWith: .success) {
            var secret: SecretBytes? = try SecretBytes(guardedCount: 32)
            secret?.fill(7)
            let address = secret?.address() ?? 0
            #expect(bytes(at: address, count: 32) == [UInt8](repeating: 7, count: 32))
            GuardedMemory.unmapping {
                secret = nil
                #expect(bytes(at: address, count: 32) == [UInt8](repeating: 0, count: 32))
            }
        }
    }

    @Test("after that work, reading the memory ends the process")
    func unmappedAfterwards() async {
        await #expect(processExitsWith: .signal(SIGSEGV)) {
            var secret: SecretBytes? = try SecretBytes(guardedCount: 32)
            let address = secret?.address() ?? 0
            GuardedMemory.unmapping { secret = nil }
            _ = touch(address)
        }
    }

    @Test("only four secrets wait for the end of that work")
    func fifthAtOnce() async {
        await #expect(processExitsWith: .signal(SIGSEGV)) {
            GuardedMemory.unmapping {
                let addresses = (0..<5).compactMap { _ in try? SecretBytes(guardedCount: 32).address() }
                _ = touch(addresses[4])
            }
        }
    }

    @Test("reserved memory serves one secret of its length, even if no more can be locked")
    func reserved() async {
        await #expect(processExitsWith: .success) {
            try GuardedMemory.reserve([32, 64])
            ProcessMemory.forbidLocking()
            #expect(throws: SecretMemoryError.notLocked(bytes: 33, errno: 0)) { _ = try SecretBytes(guardedCount: 33) }
            for count in [64, 32] {
                #expect(try SecretBytes(guardedCount: count).copied() == [UInt8](repeating: 0, count: count))
                #expect(throws: SecretMemoryError.notLocked(bytes: count, errno: 0)) {
                    _ = try SecretBytes(guardedCount: count)
                }
            }
            #expect(throws: SecretMemoryError.notLocked(bytes: 32, errno: 0)) { try GuardedMemory.reserve([32]) }
        }
    }

    @Test("if memory cannot be locked, no secret is created")
    func notLocked() async {
        await #expect(processExitsWith: .success) {
            ProcessMemory.forbidLocking()
            #expect(throws: SecretMemoryError.notLocked(bytes: 32, errno: 0)) {
                _ = try SecretBytes(guardedCount: 32)
            }
            #expect(throws: SecretMemoryError.notLocked(bytes: 8192, errno: EPERM)) {
                _ = try SecretBuffer(count: 5000)
            }
            #expect(throws: SecretMemoryError.notLocked(bytes: 4096, errno: EPERM)) {
                _ = try SecretArena([.init(bytes: 32, slots: 1)])
            }
        }
    }
}
