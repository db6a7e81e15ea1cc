// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import Primitives
import Protocol
import SecretMemory
import SeedWords

// Handles the secrets of a request, before the receive buffer is wiped, and those of an answer.

extension RequestHandler {
    /// Creates a phrase with its BIP39 seed on a worker.
    ///
    /// - Throws: ``EnclaveError/Code/outOfRange``, ``EnclaveError/Code/outOfSecureMemory``,
    ///   ``EnclaveError/Code/busy``.
    func stretch(
        _ order: SeedOrder,
        _ field: SecretField,
        _ secrets: borrowing Span<UInt8>,
        for caller: Caller
    ) throws(EnclaveError) {
        guard field.count <= Limits.passphraseBytes else { throw EnclaveError(.outOfRange, field: "passphrase") }
        let passphrase = secrets.extracting(field.range)
        guard UnicodeText.isValid(passphrase) else { throw EnclaveError(.outOfRange, field: "passphrase") }
        let job = StretchedSeedJob(
            order: order,
            passphrase: try SecretSupply.arena(enclave.arena).copy(passphrase),
            enclave: enclave,
            ticket: caller.pending.enter(caller.head)
        ) { [self] result in
            switch consume result {
            case .made(let seed): answer(seed, caller)
            case .refused(let error): refuse(error, caller)
            }
            finish(caller)
        }
        try submit(job, for: caller)
    }

    /// Answers with a phrase, straight from locked memory.
    func answer(_ seed: borrowing GeneratedSeed, _ caller: Caller) {
        let result = seed.result
        let secretCount = result.phrase.count + result.entropy.count + (result.seed?.count ?? 0)
        let reply = Message.reply(identifier: caller.head.identifier, Payload(.generateSeed, result: result))
        caller.outbox.send(reply, secretCount: secretCount) { state in
            seed.phrase.withBytes { state.append($0) }
            seed.mnemonic.withEntropy { state.append($0) }
            seed.withSeed { state.append($0) }
        }
        log(.debug, "answered", caller)
    }
}

extension Enclave {
    /// Copies the shares of a call from the receive buffer into one allocation, after everything else has been checked.
    func readShares(
        _ request: InjectSharesRequest,
        _ secrets: borrowing Span<UInt8>
    ) throws(EnclaveError) -> (namespace: EnclaveInfo.Namespace, brought: [BroughtShare]) {
        guard (1...Limits.members).contains(request.shares.count) else {
            throw EnclaveError(.outOfRange, field: "shares")
        }
        for (index, share) in request.shares.enumerated() {
            if let field = share.fieldOfWrongLength {
                throw EnclaveError(.outOfRange, field: "shares", index: index, field)
            }
        }
        try expectShares(for: request.namespace)
        let all = secrets.isEmpty ? nil : LentSecret(try SecretSupply.guarded.copy(secrets))
        let brought = request.shares.map { share in
            if let all, let plain = share.plain {
                return BroughtShare(memberAlias: share.memberAlias, form: .plain(all.part(plain.range)))
            }
            return BroughtShare(
                memberAlias: share.memberAlias, form: .sealed(share.sealed ?? [], approval: share.approval))
        }
        return (request.namespace, brought)
    }
}

extension InjectSharesRequest.OfferedShare {
    /// The field with an impossible length.
    fileprivate var fieldOfWrongLength: StaticString? {
        guard Limits.aliasBytes.contains(memberAlias.utf8.count) else { return "member_alias" }
        if let plain {
            let isAlone = sealed == nil && approval == nil
            return isAlone && Limits.offeredShareBytes.contains(plain.count) ? nil : "decrypted_share"
        }
        return Limits.offeredShareBytes.contains(sealed?.count ?? 0) ? nil : "sealed_share"
    }
}
