// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Testing

@testable import SecretMemory

@Suite("locked memory")
struct LockedRegionTests {
    @Test("the kernel counts every byte as locked, and none after the release")
    func counted() async {
        // Run this in a separate process, where no other test locks memory.
        await #expect(processExitsWith: .success) {
            let before = try ProcessMemory.lockedKiB()
            try inUse(before)
            #expect(try ProcessMemory.lockedKiB() == before)
        }
    }

    @Test("a region is locked, left out of core files and empty in child processes")
    func advice() throws {
        let region = try LockedRegion(count: 10_000)
        #expect(region.count == 12_288)
        let flags = try ProcessMemory.flags(ofMappingAt: unsafe UInt(bitPattern: region.base))
        #expect(flags.isSuperset(of: ["lo", "dd", "wf", "rd", "wr"]))
    }

    @Test("a page of a region takes memory only from its first use")
    func fromFirstUse() throws {
        let region = try LockedRegion(count: 131_072)
        let address = unsafe UInt(bitPattern: region.base)
        #expect(try ProcessMemory.residentKiB(ofMappingAt: address) == 0)
        unsafe region.base.pointee = 1
        #expect(try ProcessMemory.residentKiB(ofMappingAt: address) == 4)
        #expect(region.count == 131_072)
    }

    @Test("if the kernel cannot empty a region in child processes, as in gVisor, they do not get it")
    func withoutWiping() async {
        await #expect(processExitsWith: .success) {
            ProcessMemory.forbidWiping()
            let region = try LockedRegion(count: 4096)
            let flags = try ProcessMemory.flags(ofMappingAt: unsafe UInt(bitPattern: region.base))
            #expect(flags.isSuperset(of: ["lo", "dd", "dc", "rd", "wr"]))
            #expect(!flags.contains("wf"))
        }
    }

    @Test("the page before a region cannot be read")
    func pageBefore() async {
        await #expect(processExitsWith: .signal(SIGSEGV)) {
            let region = try LockedRegion(count: 4096)
            _ = touch(unsafe UInt(bitPattern: region.base) - 1)
            _ = region.count
        }
    }

    @Test("the page after a region cannot be read")
    func pageBehind() async {
        await #expect(processExitsWith: .signal(SIGSEGV)) {
            let region = try LockedRegion(count: 4096)
            _ = touch(unsafe UInt(bitPattern: region.base) + UInt(region.count))
            _ = region.count
        }
    }

    @Test("the first and last bytes of a region can be read")
    func inside() async {
        // The assumption of the two tests above: reading alone does not end the process.
        await #expect(processExitsWith: .success) {
            let region = try LockedRegion(count: 4096)
            #expect(touch(unsafe UInt(bitPattern: region.base)) == 0)
            #expect(touch(unsafe UInt(bitPattern: region.base) + UInt(region.count) - 1) == 0)
        }
    }
}

private func inUse(_ before: Int) throws {
    let arena = try SecretArena()
    #expect(try ProcessMemory.lockedKiB() == before + arena.lockedBytes / 1024)
    let buffer = try SecretBuffer(count: 131_072)
    #expect(try ProcessMemory.lockedKiB() == before + (arena.lockedBytes + buffer.count) / 1024)
    // Lending a slot locks no further memory.
    let secret = try arena.lend(count: 64)
    #expect(try ProcessMemory.lockedKiB() == before + (arena.lockedBytes + buffer.count) / 1024)
    #expect(secret.count == 64)
}
