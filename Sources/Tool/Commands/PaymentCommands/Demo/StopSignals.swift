// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Synchronization

/// Delays the signals that end a process, so that it can clean up first.
enum StopSignals {
    private static let numbers = [SIGINT, SIGTERM, SIGHUP, SIGQUIT]
    /// Static, because a handler of signals can reach nothing else.
    private static let received = Atomic<CInt>(0)

    /// From here on, a signal only makes ``check()`` throw, and a closed pipe makes a write fail.
    static func hold() {
        // This also initializes the variable, which a handler must not do.
        received.store(0, ordering: .relaxed)
        for number in numbers { signal(number) { StopSignals.received.store($0, ordering: .relaxed) } }
        signal(SIGPIPE, SIG_IGN)
    }

    /// - Throws: `CancellationError` once a signal has arrived.
    static func check() throws(CancellationError) {
        guard received.load(ordering: .relaxed) == 0 else { throw CancellationError() }
    }

    /// If a signal has arrived, it ends the process here. So a shell sees the cause, and stops its script too.
    static func release() {
        for number in numbers { signal(number, SIG_DFL) }
        let number = received.load(ordering: .relaxed)
        guard number != 0 else { return }
        // Swift's threads block signals.
        var signals = sigset_t()
        unsafe sigfillset(&signals)
        unsafe pthread_sigmask(SIG_UNBLOCK, &signals, nil)
        raise(number)
    }
}
