// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Dispatch
import Glibc
import HTTPClient
import NIOCore
import Synchronization

/// The system's resolver. It blocks, so it has its own threads: at most one for each name, however slow a name server
/// is.
final class SystemResolver: NameResolver {
    /// How long to wait for an answer. The lookup itself continues for as long as the system's settings allow.
    static let patience = Duration.seconds(5)

    private let queue = DispatchQueue(label: "renclave.resolver", attributes: .concurrent)
    /// The tasks that wait for each running lookup, by name.
    private let waiting = Mutex<[String: [Awaited<[String]>]]>([:])
    private let lookUp: @Sendable (String) -> [String]

    /// - Parameter lookUp: blocks until it has the addresses of a name.
    init(lookUp: @escaping @Sendable (String) -> [String] = SystemResolver.lookUp) {
        self.lookUp = lookUp
    }

    func addresses(of name: String) async -> [String] {
        let found = request(name)
        let addresses = try? await withTimeLimit(Self.patience) { try await found.value() }
        return addresses ?? []
    }

    /// Starts a lookup, or joins the one that is running for this name.
    func request(_ name: String) -> Awaited<[String]> {
        let found = Awaited<[String]>()
        let isFirst = waiting.withLock { waiting in
            waiting[name, default: []].append(found)
            return waiting[name]?.count == 1
        }
        guard isFirst else { return found }
        queue.async {
            let addresses = self.lookUp(name)
            for each in self.waiting.withLock({ $0.removeValue(forKey: name) }) ?? [] {
                each.settle(.success(addresses))
            }
        }
        return found
    }

    static func lookUp(_ name: String) -> [String] {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(name, nil, &hints, &list) == 0 else { return [] }
        defer { unsafe freeaddrinfo(list) }
        var addresses: [String] = []
        var next = unsafe list
        while let entry = unsafe next?.pointee {
            if let address = unsafe text(of: entry) { addresses.append(address) }
            unsafe next = entry.ai_next
        }
        return addresses
    }

    private static func text(of entry: addrinfo) -> String? {
        guard let bytes = unsafe UnsafeRawPointer(entry.ai_addr) else { return nil }
        // Unsafe: the family determines the type of the struct.
        switch unsafe entry.ai_family {
        case AF_INET: return unsafe SocketAddress(bytes.load(as: sockaddr_in.self)).ipAddress
        case AF_INET6: return unsafe SocketAddress(bytes.load(as: sockaddr_in6.self)).ipAddress
        default: return nil
        }
    }
}
