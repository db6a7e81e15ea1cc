// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// This instance's report, then those of its peers in the order of their addresses. `PEERS` may name this instance, and
/// one instance by several names, so each is listed once.
///
/// - Parameter instance: what tells instances apart; nil for a peer that did not answer, which is always listed.
func oneForEachInstance<Report, Identifier: Equatable>(
    own: Report, others: [Report], address: (Report) -> String?, instance: (Report) -> Identifier?
) -> [Report] {
    var reports = [own]
    for other in others.sorted(by: { address($0) ?? "" < address($1) ?? "" }) {
        let identifier = instance(other)
        if identifier == nil || !reports.contains(where: { instance($0) == identifier }) { reports.append(other) }
    }
    return reports
}
