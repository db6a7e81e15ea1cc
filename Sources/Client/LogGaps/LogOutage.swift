// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// A part of the audit log that can't be read until someone repairs something. Each reading finds it again, so it's
/// never stored.
package enum LogOutage: MissingPart, Equatable {
    /// No instance keeps a log, or the reader can't verify one.
    case noLog
    case instanceWithoutLog(String)
    case silentPeer(String)
    /// The gateway refuses to name the enclave's latest entry. `words` are only for people.
    case headRefused(reason: String, words: String)
    /// The gateway refuses to send its logs. `words` are only for people.
    case logsRefused(reason: String, words: String)
    case logsEndEarly
    /// The reader was given files, which lack the enclave's latest entry. Empty files have no time.
    case filesEndEarly(lastTime: Int64?)
    /// The reader was given files, but there are several instances.
    case filesOfFleet

    /// Follows from its kind and its place.
    package var id: GapID {
        switch self {
        case .noLog: GapID("no_log")
        case .instanceWithoutLog(let instance): GapID("instance_without_log", .string(instance))
        case .silentPeer(let peer): GapID("silent_peer", .string(peer))
        case .headRefused(let reason, _): GapID("head_refused", .string(reason))
        case .logsRefused(let reason, _): GapID("logs_refused", .string(reason))
        case .logsEndEarly: GapID("logs_end_early")
        case .filesEndEarly(let time): GapID("files_end_early", time.map { .number($0) } ?? .null)
        case .filesOfFleet: GapID("files_of_fleet")
        }
    }

    /// For people.
    package var sentence: String {
        switch self {
        case .noLog: "There is no audit log that the signer can verify."
        case .instanceWithoutLog(let instance): "The instance \(instance) doesn't keep an audit log."
        case .silentPeer(let peer): "The peer \(peer) did not send its log."
        case .headRefused(_, let words), .logsRefused(_, let words): words
        case .logsEndEarly: "The logs end before the enclave's latest entry."
        case .filesEndEarly(let time?):
            "The logs end at \(Moment(milliseconds: time).text), but the enclave has later entries."
        case .filesEndEarly(nil): "The logs are empty, but the enclave has later entries."
        case .filesOfFleet:
            "Copied files can't prove that a fleet's logs are complete. Run this command without files, and pass "
                + "their directory to --archive."
        }
    }
}
