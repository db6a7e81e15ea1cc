// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOPosix
import ServiceLifecycle

/// Writes a ``MirroredFile`` on its own thread, so that no event loop waits for the disk.
struct MirroredFileWriter<Content: StoredLines>: Sendable {
    /// nil if the content is kept only in memory.
    let file: MirroredFile<Content>?
    private let logger: Logger
    private let disk = NIOThreadPool(numberOfThreads: 1)

    init(_ file: MirroredFile<Content>?, logger: Logger) {
        self.file = file
        self.logger = logger
        if file != nil { disk.start() }
    }

    /// A failure is logged.
    ///
    /// - Parameter content: called on the writing thread, so that an older state never overwrites a newer one.
    func save(_ content: @escaping @Sendable () -> Content) async {
        guard let file else { return }
        do {
            try await disk.runIfActive { try file.write(content()) }
        } catch {
            logger.error("\(error)")
        }
    }

    /// Rewrites a damaged file, and returns when the gateway shuts down.
    ///
    /// - Parameter remedy: what people must do if both copies are damaged.
    func run(remedy: String, _ content: @escaping @Sendable () -> Content) async {
        if let damage = file?.damage {
            let name = "the file AUDIT_FILE\(Content.suffix)"
            if damage == .oneCopy {
                logger.warning("one of the two copies of \(name) is damaged; restoring it from the other")
            } else {
                logger.warning("\(name) is damaged and has no intact copy; \(remedy)")
            }
            await save(content)
        }
        try? await gracefulShutdown()
        try? await disk.shutdownGracefully()
    }
}
