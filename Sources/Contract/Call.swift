// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization
package import TextFormats

/// What the holder of a token may call.
package enum Role: String, CaseIterable, Sendable {
    case monitor, mnemonic, seed, approver, member, peer, `operator`
}

/// One call of the REST API: its request, its answer, and the reasons for which it can be refused.
package struct Call: Sendable {
    /// The HTTP method.
    package enum Method: String, Sendable {
        case get = "GET"
        case post = "POST"
    }

    /// The request body.
    package enum Body: Sendable {
        /// For `GET`: a body is ignored.
        case ignored
        /// JSON, or nothing.
        case optional(Fields)
        /// JSON.
        case required(Fields)
        /// JSON in one of two forms.
        case either(Fields, or: Fields)
    }

    /// The answer with status 200.
    package enum Answer: Sendable {
        case object(Fields)
        /// One of two objects.
        case either(Fields, or: Fields)
        /// A result with this name, next to the request's identifier.
        case wrapped(String, Fields)
        /// The same object with status 200 or 503.
        case report(Fields)
        /// Text of another media type, or JSON without fields of its own.
        case document(String)
    }

    /// What the call needs from the enclave.
    package enum Access: Sendable {
        /// Nothing: the gateway answers even if the enclave does not.
        case gateway
        /// An answer, without waiting in the queue.
        case enclave
        /// An answer, after waiting in the queue.
        case queue
    }

    /// An answer that is declared at its first use. Listing the fields of all answers would delay the start.
    private final class LateAnswer: Sendable {
        private let declare: @Sendable () -> Answer
        private let declared = Mutex<Answer?>(nil)

        init(_ declare: @escaping @Sendable () -> Answer) {
            self.declare = declare
        }

        var value: Answer {
            declared.withLock { declared in
                let answer = declared ?? declare()
                declared = answer
                return answer
            }
        }
    }

    package let method: Method
    package let path: String
    /// What it does, in one sentence.
    package let summary: String
    package let body: Body
    /// All fields that a body may have.
    package let request: Fields
    package var answer: Answer { lateAnswer.value }
    private let lateAnswer: LateAnswer
    /// What the call needs from the enclave.
    package let access: Access
    /// The reasons that only this call has, in addition to those of all calls, all bodies and all enclave calls.
    package let ownReasons: [Reason]
    /// The body of the example, as a `curl` argument; nil if the call needs no body.
    package let sample: String?
    /// A parameter of the query, and what it does.
    package let option: (name: String, summary: String)?
    /// Who may make this call; nil if it needs no token.
    package let roles: [Role]?
    /// Whether the answer always waits for an entry in the audit log.
    package let needsEntry: Bool

    /// - Parameter roles: who may make the call besides operators; nil if it needs no token.
    package init(
        _ method: Method,
        _ path: String,
        _ summary: String,
        body: Body = .ignored,
        sample: String? = nil,
        option: (name: String, summary: String)? = nil,
        answer: @autoclosure @escaping @Sendable () -> Answer,
        access: Access = .queue,
        reasons: [Reason] = [],
        roles: [Role]?,
        needsEntry: Bool
    ) {
        self.method = method
        self.path = path
        self.summary = summary
        self.body = body
        request =
            switch body {
            case .ignored: .none
            case .optional(let fields), .required(let fields): fields
            case .either(let fields, let others): Fields(fields.all + others.all)
            }
        self.sample = sample
        self.option = option
        lateAnswer = LateAnswer(answer)
        self.access = access
        ownReasons = reasons
        self.roles = roles.map { $0 + [.operator] }
        self.needsEntry = needsEntry
    }

    /// Whether the enclave can require a caller's signature, which then replaces the token.
    package var takesCaller: Bool { ownReasons.contains(.badCaller) }

    /// Whether the console makes this call, so that the pages of passkeys may make it.
    package var isForConsole: Bool { roles?.contains(.approver) == true || path == SignIn.path }

    /// An example command, with `URL` for the gateway's address.
    package var example: String {
        let sending = sample.map { " -H 'Content-Type: application/json' -d \($0)" } ?? ""
        return (method == .get ? "curl URL" : "curl -X POST URL") + path + sending
    }

    /// All reasons for which the call can be refused, in the order of ``Reason``.
    package var reasons: [Reason] {
        var all = Set([Reason].anyCall + ownReasons)
        if case .ignored = body {} else { all.formUnion([Reason].anyBody) }
        if access != .gateway { all.formUnion([Reason].anyEnclaveCall) }
        if roles != nil { all.formUnion([.tokenRequired, .badToken, .wrongRole, .rateLimited]) }
        if needsEntry { all.insert(.auditUnavailable) }
        return Reason.allCases.filter(all.contains)
    }
}

// MARK: Answers

extension Call.Answer {
    /// The identifier in a wrapped answer.
    package static let identifier = Field("id", Text(), "The same value as the `X-Request-Id` header.")

    /// The result in a wrapped answer: an object with one member of this name.
    package static func result(_ name: String, _ fields: Fields) -> Field<Object> {
        Field(
            "result", Object(Fields([Field(name, Object(fields), "The result.")])),
            "The result, keyed by the name of the call.")
    }

    /// The result in parsed JSON; nil if the JSON is not a wrapped answer of this call.
    package func result(in json: JSONValue) -> JSONValue? {
        guard case .wrapped(let name, _) = self else { return json }
        return json.member("result")?.member(name)
    }

    /// The call's own fields; none if the answer has no declared fields.
    var fields: Fields {
        switch self {
        case .object(let fields), .report(let fields), .wrapped(_, let fields), .either(let fields, _): fields
        case .document: .none
        }
    }

    /// The fields at the top level; nil if the answer has none of its own.
    package var outerFields: Fields? {
        switch self {
        case .object(let fields), .report(let fields): fields
        case .either(let fields, let others): Fields(fields.all + others.all)
        case .wrapped(let name, let fields): Fields([Self.identifier, Self.result(name, fields)])
        case .document: nil
        }
    }
}

extension JSONObject {
    /// Writes a wrapped answer.
    package mutating func write(wrapped call: Call, requestIdentifier: String, _ members: (inout JSONObject) -> Void) {
        guard case .wrapped(let name, let fields) = call.answer else { return members(&self) }
        write(Call.Answer.identifier, requestIdentifier)
        write(Call.Answer.result(name, fields)) { $0.write(Field(name, Object(fields), ""), members) }
    }
}

extension JSONBody {
    /// Reads an answer with status 200. This is as strict as for a request, except that undeclared fields are ignored:
    /// a later version may add some. From a wrapped answer, it reads the result.
    ///
    /// Throws `invalid_json`, `wrong_type`, `duplicate_key` or `missing_field`.
    package init(answer bytes: [UInt8], _ call: Call) throws(RequestError) {
        let body = try JSONBody(answer: bytes, call.answer.outerFields ?? .none)
        guard case .wrapped(let name, let fields) = call.answer else {
            self = body
            return
        }
        self = try body[Call.Answer.result(name, fields)][Field(name, Object(fields), "")]
    }
}
