// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Glibc
import Synchronization
import TAPNetwork

/// A UDP server on loopback, which answers every datagram as its rule says.
final class DatagramServer: Sendable {
    let endpoint: Endpoint
    private let descriptor: Int32
    private let group = DispatchGroup()
    private let count = Mutex(0)

    /// - Parameter strangerAnswers: whether the answers come from another socket than the one that received the
    ///   datagram.
    init(strangerAnswers: Bool = false, rule: @escaping @Sendable ([UInt8]) -> [[UInt8]]) throws {
        let (descriptor, endpoint) = try LoopbackSocket.bound(.datagram)
        let (stranger, _) = try LoopbackSocket.bound(.datagram)
        self.descriptor = descriptor
        self.endpoint = endpoint
        group.enter()
        Thread.detachNewThread { [group, self] in
            while let (bytes, sender) = LoopbackSocket.receive(descriptor), !bytes.isEmpty {
                self.count.withLock { $0 += 1 }
                for answer in rule(bytes) {
                    LoopbackSocket.send(answer, from: strangerAnswers ? stranger : descriptor, to: sender)
                }
            }
            close(stranger)
            group.leave()
        }
    }

    /// The number of received datagrams.
    var received: Int { count.withLock { $0 } }

    /// Stops the thread with an empty datagram.
    func stop() {
        LoopbackSocket.send([], from: descriptor, to: LoopbackSocket.name(of: descriptor))
        group.wait()
        close(descriptor)
    }
}
