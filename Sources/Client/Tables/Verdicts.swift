// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Words that speak against a row. They only keep a value out of the options that a hint offers: a value that is
/// missing here still stops the file until a person accepts it.
enum Verdicts {
    private static let stops: Set<String> = ["paid", "sent", "done", "hold", "held", "stop", "draft", "void", "voided"]
    private static let beginnings = """
        settled processed complete succe executed cancel reject declin denied refunded delet expir blocked fail revers \
        closed terminat disput duplicate inactive suspend archiv stopped onhold \
        bezahlt storn abgelehnt gesperrt gutschrift payé annul refus pagad anulad rechaz
        """.split(separator: " ")
    private static let denials: Set<String> = ["no", "false", "n", "f", "nein", "non", "none", "null", "unsent"]
    private static let subjects: Set<String> = [
        "status", "state", "stage", "tag", "tags", "label", "labels", "type", "kind", "approved", "approver",
        "approval", "comment", "comments", "note", "notes", "memo", "remarks",
    ]
    private static let proofs: Set<String> = ["txid", "hash", "txhash", "until"]
    private static let approvals: Set<String> = ["approved", "approver", "approval", "review", "authorized"]
    private static let waits: Set<String> = ["pending", "awaiting", "waiting", "needs", "under"]

    /// The values that say that a row is still to be paid, in lower case and without spaces.
    static let open: Set<String> = ["approved", "unpaid", "notpaid", "topay", "due", "overdue", "open"]

    /// Whether the heading asks for a verdict, so that even a number under it could be one.
    static func isAsked(by heading: String) -> Bool {
        isStop(heading: heading) || !subjects.isDisjoint(with: heading.lowercaseWords)
    }

    /// Whether a cell under it, such as under `Paid on`, stops its row just by being filled.
    static func isStop(heading: String) -> Bool {
        heading.lowercaseWords.contains { hasStop($0) || proofs.contains($0) }
    }

    /// Whether a cell says that an approval is still missing, such as `0` under `Approved`, or `Awaiting Approval`.
    static func lacksApproval(_ cell: String, under heading: String) -> Bool {
        let (words, subject) = (cell.lowercaseWords, heading.lowercaseWords)
        let isWaiting = !waits.isDisjoint(with: words)
        if words.contains("unapproved") || isWaiting && words.contains(where: approvals.contains) { return true }
        guard subject.contains(where: approvals.contains), !isStop(heading: heading) else { return false }
        return isWaiting || words.isEmpty || cell == "0" || denials.contains(cell.lettersAndDigits)
    }

    static func speaksAgainst(_ cell: String, underStop: Bool) -> Bool {
        if cell.isEmpty || open.contains(cell.lettersAndDigits) { return false }
        let words = cell.lowercaseWords
        guard underStop else {
            let isDenial = ["no", "false", "nein", "non"].contains(cell.lettersAndDigits) || words.contains("not")
            return isDenial || words.contains { hasStop($0) || $0 == "credit" }
        }
        let isZero = cell.isQuantity && !cell.contains { $0.isDigit && $0 != "0" }
        return !isZero && cell != "-" && !denials.contains(cell.lettersAndDigits)
    }

    private static func hasStop(_ word: String) -> Bool {
        stops.contains(word) || beginnings.contains { word.hasPrefix($0) }
    }
}
