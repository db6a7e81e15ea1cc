// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CMalloc
import Synchronization

/// The memory for all answers of the node, from their first byte until the client has them. While an answer is
/// rewritten, it is in memory twice.
///
/// An answer that does not fit fails. It cannot wait, because answers that each hold a part would wait for each other.
package final class AnswerBudget: Sendable {
    /// Who gets an answer.
    enum Reader {
        case client
        case signer

        /// How full the budget may be with an answer of this length. Long answers leave room for short ones, and
        /// clients leave room for the signer's payments.
        fileprivate func ceiling(forLength length: Int) -> Int {
            switch self {
            case .client where length > 256 << 10: 48 << 20
            case .client: 56 << 20
            case .signer: 64 << 20
            }
        }
    }

    /// The part of one answer. It is given back when the claim is released.
    final class Claim: Sendable {
        private let budget: AnswerBudget
        private let reader: Reader
        private let held = Mutex(0)

        init(on budget: AnswerBudget, for reader: Reader) {
            self.budget = budget
            self.reader = reader
        }

        deinit { budget.used.withLock { used in used -= held.withLock { $0 } } }

        /// If there is no room, it gives back all at once, so that the other growing answers can end.
        func grow(to length: Int) -> Bool {
            budget.used.withLock { used in
                held.withLock { held in
                    guard length > held else { return true }
                    let others = used - held
                    let fits = others + length <= reader.ceiling(forLength: length)
                    held = fits ? length : 0
                    used = others + held
                    return fits
                }
            }
        }
    }

    /// The claims of one request, which its response keeps until it is written.
    package final class Reservation: Sendable {
        private let claims = Mutex<[Claim]>([])

        package init() {}

        func keep(_ claim: Claim) { claims.withLock { $0.append(claim) } }
    }

    private let used = Mutex(0)

    package init() {
        // Otherwise glibc keeps freed blocks of up to 32 MiB, for each thread.
        mallopt(M_MMAP_THRESHOLD, 1 << 20)
    }
}
