// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Glibc
import ProcessKit
import Testing

extension TwoProcesses {
    @Suite("protection of the two processes by the kernel")
    struct ProcessProtections {
        private static var isRoot: Bool { geteuid() == 0 }

        /// A line of `/proc/PID/status`, without its name.
        private static func status(_ process: ChildProcess, _ name: String) throws -> [Substring] {
            let text = try String(contentsOfFile: "/proc/\(process.pid)/status", encoding: .utf8)
            let line = try #require(text.split(separator: "\n").first { $0.hasPrefix("\(name):") })
            return line.split(whereSeparator: \.isWhitespace).dropFirst().map { $0 }
        }

        /// The soft and hard limit on core files.
        private static func coreLimits(_ process: ChildProcess) throws -> [Substring] {
            let text = try String(contentsOfFile: "/proc/\(process.pid)/limits", encoding: .utf8)
            let line = try #require(text.split(separator: "\n").first { $0.hasPrefix("Max core file size") })
            return line.split(whereSeparator: \.isWhitespace).dropFirst(4).prefix(2).map { $0 }
        }

        /// The owner of the process's memory under `/proc`. It is root if the process cannot be dumped.
        private static func ownerOfMemory(_ process: ChildProcess) throws -> UInt32 {
            let attributes = try FileManager.default.attributesOfItem(atPath: "/proc/\(process.pid)/mem")
            return try #require(attributes[.ownerAccountID] as? NSNumber).uint32Value
        }

        /// Whether the process has its own handler for a signal.
        private static func catches(_ process: ChildProcess, _ signal: Int32) throws -> Bool {
            let mask = try #require(UInt64(try status(process, "SigCgt").first ?? "", radix: 16))
            return mask >> UInt64(signal - 1) & 1 == 1
        }

        private static func expectNoTraces(_ process: ChildProcess) throws {
            #expect(try coreLimits(process) == ["0", "0"])
            for signal in [SIGSEGV, SIGBUS, SIGILL, SIGTRAP, SIGFPE, SIGABRT] {
                #expect(try !catches(process, signal), "signal \(signal) has a handler")
            }
        }

        @Test(
            "the enclave leaves no core files, gains no privileges and locks memory")
        func enclave() throws {
            try Workplace.with { workplace in
                let enclave = try workplace.startEnclave(["SWIFT_BACKTRACE": "enable=yes"])
                try Self.expectNoTraces(enclave)
                #expect(try Self.status(enclave, "NoNewPrivs") == ["1"])
                let locked = try #require(Int(try Self.status(enclave, "VmLck")[0]))
                #expect(locked > 3000)
            }
        }

        @Test("the enclave's standard input is /dev/null", .enabled(if: isRoot, "needs root"))
        func input() throws {
            try Workplace.with { workplace in
                let enclave = try workplace.startEnclave()
                let input = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(enclave.pid)/fd/0")
                #expect(input == "/dev/null")
            }
        }

        @Test("both processes filter the system calls of all their threads")
        func filters() throws {
            try Workplace.with { workplace in
                let enclave = try workplace.startEnclave()
                let gateway = try workplace.startGateway()
                try gateway.waitUntilReady()
                for process in [enclave, gateway.process] {
                    for thread in try FileManager.default.contentsOfDirectory(atPath: "/proc/\(process.pid)/task") {
                        let text = try String(
                            contentsOfFile: "/proc/\(process.pid)/task/\(thread)/status", encoding: .utf8)
                        #expect(text.contains("\nSeccomp:\t2\n"))
                    }
                }
            }
        }

        @Test("the gateway leaves no core files")
        func gateway() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startGateway(["SWIFT_BACKTRACE": "enable=yes"])
                try Self.expectNoTraces(gateway.process)
            }
        }

        @Test(
            "the enclave becomes ENCLAVE_USER, keeps only the socket's group, and cannot be dumped",
            .enabled(if: isRoot, "needs root")
        )
        func user() throws {
            try Workplace.with { workplace in
                try #require(unsafe chown(workplace.directory.path, 12346, 12346) == 0)
                let settings = [
                    "ENCLAVE_USER": "12346", "ENCLAVE_SOCKET_GROUP": "12345", "ENCLAVE_ALLOWED_UIDS": "0",
                ]
                let enclave = try workplace.startEnclave(settings)
                #expect(try Self.status(enclave, "Uid") == ["12346", "12346", "12346", "12346"])
                #expect(try Self.status(enclave, "Gid") == ["12346", "12346", "12346", "12346"])
                #expect(try Self.status(enclave, "Groups") == ["12345"])
                #expect(try Self.status(enclave, "CapEff") == ["0000000000000000"])
                #expect(try Self.ownerOfMemory(enclave) == 0)
                let gateway = try workplace.startGateway(["ENCLAVE_UID": "12346"])
                try gateway.waitUntilReady()
            }
        }
    }
}
