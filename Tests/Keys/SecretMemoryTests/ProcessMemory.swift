// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Testing

/// The kernel's information about this process's memory.
enum ProcessMemory {
    /// Locked memory in KiB.
    static func lockedKiB() throws -> Int {
        let line = try #require(try lines(of: "/proc/self/status").first { $0.hasPrefix("VmLck:") })
        return try #require(line.split(separator: " ").compactMap { Int($0) }.first)
    }

    /// The flags of the mapping that begins at an address, such as `lo` for locked.
    static func flags(ofMappingAt address: UInt) throws -> Set<Substring> {
        try Set(words(after: "VmFlags:", ofMappingAt: address))
    }

    /// The KiB of that mapping that are in memory.
    static func residentKiB(ofMappingAt address: UInt) throws -> Int? {
        try words(after: "Rss:", ofMappingAt: address).compactMap { Int($0) }.first
    }

    private static func words(after label: String, ofMappingAt address: UInt) throws -> [Substring] {
        let all = try lines(of: "/proc/self/smaps")
        let start = try #require(all.firstIndex { $0.hasPrefix(String(address, radix: 16) + "-") })
        let line = try #require(all[start...].first { $0.hasPrefix(label) })
        return Array(line.split(separator: " ").dropFirst())
    }

    /// Prevents this process from locking any more memory.
    static func forbidLocking() {
        var limit = rlimit(rlim_cur: 0, rlim_max: 0)
        _ = unsafe setrlimit(__rlimit_resource_t(8), &limit)
        // Root may lock memory despite the limit.
        if geteuid() == 0 { setuid(65534) }
    }

    /// Makes madvise(2) return EINVAL for `MADV_WIPEONFORK` from now on, on this thread.
    static func forbidWiping() {
        #if arch(x86_64)
        let madvise: UInt32 = 28
        #else
        let madvise: UInt32 = 233
        #endif
        // struct sock_filter (linux/filter.h): code, jump if true, jump if false, operand.
        let program: [(UInt16, UInt8, UInt8, UInt32)] = [
            (0x20, 0, 0, 0), // the number of the system call
            (0x15, 0, 3, madvise),
            (0x20, 0, 0, 32), // its third argument
            (0x15, 0, 1, 18), // MADV_WIPEONFORK
            (0x06, 0, 0, 0x0005_0000 | UInt32(EINVAL)),
            (0x06, 0, 0, 0x7FFF_0000), // allowed
        ]
        // prctl is variadic, and Swift cannot call such functions; integers are passed in the same way.
        typealias Control = @convention(c) (Int32, UInt, UInt, UInt, UInt) -> Int32
        guard let symbol = unsafe dlsym(nil, "prctl") else { fatalError("no prctl") }
        let control = unsafe unsafeBitCast(symbol, to: Control.self)
        unsafe program.withUnsafeBufferPointer { filter in
            // struct sock_fprog: the count and the address of the filters.
            var description = (UInt(filter.count), UInt(bitPattern: filter.baseAddress))
            unsafe withUnsafePointer(to: &description) { pointer in
                // PR_SET_NO_NEW_PRIVS, and PR_SET_SECCOMP with SECCOMP_MODE_FILTER.
                guard control(38, 1, 0, 0, 0) == 0, control(22, 2, UInt(bitPattern: pointer), 0, 0) == 0 else {
                    fatalError("no filter")
                }
            }
        }
    }

    private static func lines(of path: String) throws -> [Substring] {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        try #require(descriptor >= 0)
        defer { close(descriptor) }
        var text: [UInt8] = []
        var part = [UInt8](repeating: 0, count: 65_536)
        while true {
            let count = unsafe read(descriptor, &part, part.count)
            guard count > 0 else { break }
            text += part.prefix(count)
        }
        return String(decoding: text, as: UTF8.self).split(separator: "\n")
    }
}
