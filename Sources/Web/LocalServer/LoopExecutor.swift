// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import NIOPosix

/// Runs work on an event loop. Otherwise a signature waits for another thread to wake at each step.
final class LoopExecutor: TaskExecutor {
    private let loop: any EventLoop

    init(loop: any EventLoop) {
        self.loop = loop
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        // The closure keeps this executor alive while the job runs.
        loop.execute { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

/// For a long-lived task whose steps are mostly calls over HTTP. Its child tasks run there too, and none may block.
package func nextEventLoopExecutor() -> any TaskExecutor {
    LoopExecutor(loop: MultiThreadedEventLoopGroup.singleton.next())
}
