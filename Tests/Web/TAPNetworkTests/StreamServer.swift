// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Glibc
import Synchronization
import TAPNetwork

/// A TCP server on loopback. It reads requests up to their empty line, and gives the same answer to all.
final class StreamServer: Sendable {
    enum Ending {
        /// Closes the connection after the answer.
        case close
        /// Keeps the connection open until the server stops.
        case hold
    }

    let endpoint: Endpoint
    private let listener: Int32
    private let group = DispatchGroup()
    private let texts = Mutex<[String]>([])

    init(answer: [UInt8], ending: Ending = .close) throws {
        let (listener, endpoint) = try LoopbackSocket.bound(.stream)
        guard listen(listener, 16) == 0 else { throw LoopbackSocket.Failure(errno: errno) }
        self.listener = listener
        self.endpoint = endpoint
        group.enter()
        Thread.detachNewThread { [group, self] in
            var held: [Int32] = []
            while case let connection = accept(listener, nil, nil), connection >= 0 {
                let text = Self.request(from: connection)
                self.texts.withLock { $0.append(text) }
                unsafe _ = send(connection, answer, answer.count, Int32(MSG_NOSIGNAL))
                held.append(connection)
                if ending == .close { close(held.removeLast()) }
            }
            for connection in held { close(connection) }
            group.leave()
        }
    }

    convenience init(answer: String, ending: Ending = .close) throws {
        try self.init(answer: Array(answer.utf8), ending: ending)
    }

    /// The requests received so far.
    var requests: [String] { texts.withLock { $0 } }

    func stop() {
        shutdown(listener, Int32(SHUT_RDWR))
        group.wait()
        close(listener)
    }

    private static func request(from connection: Int32) -> String {
        var text = ""
        var bytes = [UInt8](repeating: 0, count: 4096)
        while !text.hasSuffix("\r\n\r\n") {
            let count = unsafe bytes.withUnsafeMutableBytes { unsafe read(connection, $0.baseAddress, $0.count) }
            guard count > 0 else { break }
            text += String(decoding: bytes.prefix(count), as: UTF8.self)
        }
        return text
    }
}
