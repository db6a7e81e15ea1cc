// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a state gives neither the key nor the grant. The raw values are stored.
enum StateFlaw: String, Sendable {
    case cut, damaged, foreign, unreadable
    case laterFormat = "later_format"
    case tooOld = "too_old"
    case fromFuture = "from_future"

    /// The cause and the way out.
    var words: String {
        let unlock = "ask the members to run renclave unlock, and to approve a new grant if prompted."
        return switch self {
        case .cut: "The state file is truncated. Check the disk; then \(unlock)"
        case .damaged: "The state file is damaged or has been modified. Check the disk; then \(unlock)"
        case .unreadable:
            "The state file couldn't be read from disk. Repair the disk and restart the enclave; or \(unlock)"
        case .foreign:
            "The state file belongs to another machine. Check STATE_DIRECTORY and MACHINE_IDENTITY_FILE; or, to "
                + "replace it, \(unlock)"
        case .laterFormat:
            "The state file was written by a newer release. Install that release; or, to replace the file, \(unlock)"
        case .tooOld:
            "The stored state is more than an hour old, so the key and the grant weren't restored. "
                + "Check the clock; then \(unlock)"
        case .fromFuture:
            "The stored state is dated in the future, so the key and the grant weren't restored. "
                + "Correct the clock; then \(unlock)"
        }
    }
}
