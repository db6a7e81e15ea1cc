// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import Logging

/// Creates a logger that writes one line for each event, without changing swift-log's process-wide bootstrap.
///
/// Call it at the start of a process, before other threads and before a sandbox: it checks the descriptor, reopens a
/// pipe so that a full one cannot block, and makes the process ignore SIGPIPE.
///
/// - Parameters:
///   - label: the process or the part of it, as it appears in every line.
///   - level: the lowest severity that is logged.
///   - format: the format of the lines.
///   - descriptor: the target, by default standard error. It must stay open as long as the logger and its copies exist.
package func makeLogger(
    label: String,
    level: Logger.Level,
    format: LineFormat,
    descriptor: Int32 = STDERR_FILENO
) -> Logger {
    let handler = StructuredLogHandler(
        label: label, level: level, format: format, descriptor: LogDescriptor(descriptor)
    )
    return Logger(label: label) { _ in handler }
}
