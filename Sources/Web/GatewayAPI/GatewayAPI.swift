// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// The declarations of the REST API. The gateway and its clients use them to read and write JSON, `GET /openapi.json`
/// is generated from them, and a test compares the tables of `docs/api.md` with them.
///
/// Each call has a file in `Calls`: in `Contract` if the enclave reads or writes its fields, otherwise in this module,
/// which no enclave contains. Its ``Call`` names the method, path, fields and reasons; a ``FieldSet`` is a struct
/// of typed keys. Some requests have their own type (``SeedRequest``, `InjectKeyRequest`), which reads and writes the
/// body; a client sends `request.json`.
///
/// The same keys read and write an answer:
///
/// ```swift
/// let body = try JSONBody(answer: buffer, GenerateSeed.call)
/// let words = try body[GenerateSeed.answer.phrase]           // RedactedText
/// let language = try body[GenerateSeed.answer.language]      // SeedLanguage?
///
/// var object = JSONObject()
/// object.write(GenerateSeed.answer.language, .spanish)       // left out where it is nil
/// ```
///
/// In a request, `null` in an optional field means absent, and unknown fields are refused. In an answer, undeclared
/// fields are ignored. A secret is read into a ``RedactedText`` and never becomes a `String`.
package enum GatewayAPI {
    /// All calls, in the order of `docs/api.md`.
    package static let calls: [Call] = [
        Service.Health.call, Service.Liveness.call, Service.Readiness.call, Service.Information.call,
        EnclaveInformation.call, Service.metrics, Service.openAPI,
        GenerateSeed.call, ValidateSeed.call,
        WalletCalls.create, WalletCalls.export, WalletCalls.address, WalletCalls.namedAddress, WalletCalls.account,
        WalletCalls.sign, SignBatch.call, StopCall.call,
        RulesCalls.load, RulesCalls.held, RulesCalls.offer, RulesCalls.offered, RulesCalls.head,
        AuditCalls.files, AuditCalls.copies, AuditCalls.lines, AuditCalls.rules, PeriodCalls.period,
        PeriodCalls.signatures,
        BudgetCalls.show, BudgetCalls.grant, BudgetCalls.offer, BudgetCalls.offered, BudgetCalls.challenge,
        BudgetCalls.handover, FreezeCalls.freeze, FreezeCalls.freezeByApprover, FreezeCalls.unfreeze, FreezeCalls.offer,
        InboxCalls.list, InboxCalls.approve, InboxCalls.reject, InboxCalls.copies,
        ListCalls.decide, ListCalls.states, InboxCalls.withdraw, ReportCalls.add, ReportCalls.list,
        ProposalCalls.list, ProposalCalls.propose, ProposalCalls.approve, ProposalCalls.drop, ProposalCalls.copy,
        UploadCalls.list, UploadCalls.add,
        ConsoleCalls.overview, ConsoleCalls.activity, PasskeyCalls.offer, PasskeyCalls.offered, SignIn.call,
        GenesisBoot.call, GenesisBoot.again, InjectShares.call, BootStandard.call, ManifestKeys.call,
        ShareManifest.call, GenerateAttestation.call, ExportChallengeCall.call, ExportKey.call, InjectKey.call,
        ChangeMembers.call, PresentMembers.call, PresentMembers.tell,
        MachineCalls.show, MachineCalls.manifest, MachineCalls.storedManifest, MachineCalls.freeze, MachineCalls.resume,
        NetworkAPI.status, NetworkAPI.test, NetworkAPI.lastTest,
    ]
}
