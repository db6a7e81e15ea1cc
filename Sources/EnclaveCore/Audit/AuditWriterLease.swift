// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Synchronization

/// Lets one gateway at a time fetch the entries. Two would each get some of them, and both logs would have gaps.
final class AuditWriterLease: Sendable {
    private struct Holder {
        let name: String
        let connection: Outbox
        let lastAsked: Int64
    }

    /// A gateway asks every second. One that is silent for so many milliseconds is gone, though its connection is open.
    private static let silence: Int64 = 30_000

    private let holder = Mutex<Holder?>(nil)

    /// Whether this gateway is the writer, or becomes it because the last one is gone.
    ///
    /// - Parameter now: milliseconds of a clock that cannot be set.
    func admits(_ name: String, on connection: Outbox, at now: Int64) -> Bool {
        holder.withLock { holder in
            if let holder, holder.name != name, holder.connection.isOpen, now - holder.lastAsked < Self.silence {
                return false
            }
            holder = Holder(name: name, connection: connection, lastAsked: now)
            return true
        }
    }
}

extension RequestHandler {
    /// Gives the next entries to the gateway that writes them.
    func giveEntries(_ request: EntriesRequest, to caller: Caller) {
        let now = WallClock.uptimeMilliseconds()
        guard auditWriter.admits(caller.head.requestIdentifier, on: caller.outbox, at: now) else {
            return caller.send(Payload(refusal: EnclaveError(.busy)))
        }
        do {
            caller.send(Payload(.entries, result: try enclave.entries(request)))
        } catch {
            // The gateway logs the cause, and asks again every second.
            caller.send(Payload(refusal: error))
        }
    }
}
