// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// The calls with which the console reads the signatures of a period, from the audit logs of a fleet. Nothing in them
/// is verified.
package enum PeriodCalls {
    /// The start of the period.
    package static let since = Field(
        "since_ms", Whole<Int64>(0...1 << 47), "The start of the period, in milliseconds since 1970.")
    /// The end of the period.
    package static let until = Field(
        "until_ms", Whole<Int64>(0...1 << 47), "The end of the period (exclusive), in milliseconds since 1970.")
    /// Names a page.
    package static let cursor = Field("cursor", Text(1...256), "A value from `cursors` or `next`.")

    /// The audit log of one instance.
    package struct Log: FieldSet {
        /// The fields.
        package static let keys = Log()

        package let peer = AuditCalls.Log.keys.peer
        package let gateway = AuditCalls.Log.keys.gateway
        package let begins = Field(
            "begins_ms", Whole<Int64>().optional, "The time of the log's oldest entry. Absent if the log is empty.")
        package let archived = Field(
            "archived", Truth().optional, "`true` if the log had earlier files, which were archived or removed.")
        package let cursors = Field(
            "cursors", List(Text(1...256)),
            "A cursor for the first page of each file that covers the period, newest first.")
        package let heads = Field("heads", List(Text(1...64)).optional, "For a peer: the `head` of each of its files.")
        package let copies = Field(
            "copies", List(Object(Copy.keys)).optional,
            "This instance's copies of files that no listed instance still has.")
    }

    /// A copy of a file of a peer's log.
    package struct Copy: FieldSet {
        /// The fields.
        package static let keys = Copy()

        package let copyOf = AuditCalls.Part.keys.copyOf.required()
        package let head = AuditCalls.Part.keys.head.optional
        package let ends = Field("ends_ms", Whole<Int64>().optional, "The time of the copy's last entry.")
        package let cursor = Field("cursor", Text(1...256), "The cursor for the copy's first page.")
    }

    /// The logs of a fleet.
    package static let logs = Field("logs", List(Object(Log.keys), 1...256), "This instance first, then its peers.")

    /// `POST /audit/period`.
    package static let period = Call(
        .post, "/audit/period", "Locates a time period in the audit logs of this instance and all its peers.",
        body: .required(Fields([since, until])), sample: #"'{"since_ms":1798761600000,"until_ms":1801440000000}'"#,
        answer: .object(Fields([logs])), access: .gateway, reasons: [.outOfRange], roles: [.approver, .member, .peer],
        needsEntry: false)

    /// One signature.
    package struct Signature: FieldSet {
        /// The fields.
        package static let keys = Signature()

        package let identifier = Field(
            "id", Text().optional, "The same for all signatures of one transaction, including those in other logs.")
        package let entry = Field("entry", Sealed(), "The signature's audit log entry.")
        package let earlierActions = Field(
            "earlier_actions", List(Sealed()),
            "The signature's earlier actions, if they were logged as separate entries.")
    }

    /// A page of signatures.
    package struct Page: FieldSet {
        /// The fields.
        package static let keys = Page()

        package let signatures = Field(
            "signatures", List(Object(Signature.keys)),
            "The signatures, newest first. May be empty even if this is not the last page.")
        package let hasGaps = Field("gaps", Truth(), "Whether something is missing, such as a damaged line.")
        package let next = Field(
            "next", Text().optional, "The cursor for the next (older) page. Absent on the last page.")
    }

    /// `POST /audit/signatures`.
    package static let signatures = Call(
        .post, "/audit/signatures", "Returns a page of the signatures found by `POST /audit/period`.",
        body: .required(Fields([cursor])), sample: "@cursor.json", answer: .object(Fields(Page.keys)),
        access: .gateway, reasons: [.outOfRange, .auditUnavailable], roles: [.approver, .member, .peer],
        needsEntry: false)
}
