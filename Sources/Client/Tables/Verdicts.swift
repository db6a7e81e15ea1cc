// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Words that speak for or against a row. In a column that needs a decision, they only choose the options that a hint
/// offers: a value that is missing here still stops the file until a person accepts it.
package enum Verdicts {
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

    private static let statuses: Set<String> = ["status", "state", "stage", "statut", "estado"]
    /// In lower case and without spaces.
    private static let consents: Set<String> = [
        "awaitingpayment", "pendingpayment", "ready", "readytopay", "readyforpayment", "approvedforpayment", "payable",
        "accepted", "authorized", "authorised", "active", "yes", "true", "ok", "bill", "invoice", "expense", "offen",
        "freigegeben", "aktiv", "ja", "oui", "sí",
    ]
    private static let paidWords: Set<String> = ["paid", "bezahlt", "payé", "payée", "pagado", "pagada"]
    private static let paidDetails: Set<String> = [
        "already", "bereits", "déjà", "ya", "on", "am", "in", "full", "cash",
    ]
    /// These two are in lower case and without spaces. In a note, one of the second may be the reason for a refund.
    private static let orders: Set<String> = ["onhold", "donotpay", "dontpay", "void", "voided", "nichtzahlen"]
    private static let endings: Set<String> = ["cancelled", "canceled", "rejected", "duplicate", "storniert"]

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

    /// Whether the heading is such as `Status`, under which even a value that every row has may stop them all.
    static func isStatus(heading: String) -> Bool { !statuses.isDisjoint(with: heading.lowercaseWords) }

    /// Whether a cell that doesn't speak against its row is known to let it pass.
    static func speaksFor(_ cell: String, under heading: String) -> Bool {
        if open.contains(cell.lettersAndDigits) || consents.contains(cell.lettersAndDigits) { return true }
        guard !isStatus(heading: heading) else { return false }
        if isStop(heading: heading) { return true }
        // An empty comment says nothing, and neither does a quantity. Elsewhere, either could be a missing tick.
        return isAsked(by: heading) ? cell.isEmpty : cell.isQuantity && cell != "0"
    }

    /// The parts of a cell that people add a remark in, such as `Hosting` and `paid` in `Hosting (paid)`.
    package static func remarks(in cell: String) -> [String] {
        let parts: [Substring] = cell.replacing(" - ", with: ",").split { ",;:|()[]–—".contains($0) || $0.isNewline }
        return parts.map { String($0) }
    }

    /// Whether a remark is nothing but a verdict, such as `paid on 3 May` or `on hold`. `Paid Media` is not.
    package static func isVerdict(_ remark: String, inNote: Bool) -> Bool {
        let plain = remark.lettersAndDigits
        if orders.contains(plain) || !inNote && endings.contains(plain) { return true }
        let words = remark.lowercaseWords.filter { word in
            !paidDetails.contains(word) && !word.allSatisfy(\.isDigit) && CellDate.month(named: word[...]) == nil
        }
        guard let first = words.first, paidWords.contains(first) else { return false }
        return words.count == 1 || words[1] == "by" || words[1] == "via"
    }

    private static func hasStop(_ word: String) -> Bool {
        stops.contains(word) || beginnings.contains { word.hasPrefix($0) }
    }
}
