// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

extension EnclaveAccess {
    /// Lets the run do a task.
    ///
    /// - Returns: its signed answer.
    /// - Throws: ``Refusal``, and what ``ask(_:_:requestIdentifier:)`` throws.
    func perform(_ task: RunRequest.Task, _ json: [UInt8] = [], requestIdentifier: String) async throws -> SignedText {
        try SignedText(json: await answer(to: task, json, requestIdentifier: requestIdentifier))
    }

    /// The same for any answer.
    func answer(to task: RunRequest.Task, _ json: [UInt8] = [], requestIdentifier: String) async throws -> [UInt8] {
        try await answer(of: .run, RunRequest(task, json: json), requestIdentifier: requestIdentifier)
    }

    /// The JSON of an operation that refuses in words.
    func answer<Request>(
        of operation: EnclaveOperation<Request, WalletResult>, _ request: Request, requestIdentifier: String
    ) async throws -> [UInt8] {
        let result = try await ask(operation, request, requestIdentifier: requestIdentifier)
        if let refusal = result.refusal { throw Refusal(refusal, nil) }
        return result.answer
    }
}

extension EnclaveInfo {
    /// nil without budgets or a grant, unless the enclave knows of a freeze.
    var run: RunStatus? { rules?.run.flatMap { try? RunStatus(text: $0) } }
}
