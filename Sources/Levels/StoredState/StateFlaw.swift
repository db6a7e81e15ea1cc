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
        let unlock = "members run renclave unlock, and approve a new grant if it asks for one."
        return switch self {
        case .cut: "The state file was cut short. Check the disk; then \(unlock)"
        case .damaged: "The state file is damaged or was changed. Check the disk; then \(unlock)"
        case .unreadable: "The disk failed to read the state file. Repair it, and restart the enclave; or \(unlock)"
        case .foreign:
            "The state file belongs to another machine. Check STATE_DIRECTORY and MACHINE_IDENTITY_FILE; or, to "
                + "replace it, \(unlock)"
        case .laterFormat: "A later release wrote the state file. Install that release; or, to replace it, \(unlock)"
        case .tooOld:
            "The stored state is more than an hour old, so it gives neither key nor grant. Check the clock; then "
                + unlock
        case .fromFuture:
            "The stored state is dated in the future, so it gives neither key nor grant. Correct the clock; then "
                + unlock
        }
    }
}
