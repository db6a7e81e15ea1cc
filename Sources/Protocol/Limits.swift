// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Every size limit and deadline that both processes must agree on.
package enum Limits {
    /// Bytes of a request body, unless `MAX_BODY_BYTES` is set.
    package static let defaultBodyBytes = 1_048_576

    /// The highest value of `MAX_BODY_BYTES`.
    package static let largestBodyBytes = 16_777_216

    /// Bytes that a frame may need beyond the body: head, field lengths, request identifier.
    package static let frameOverheadBytes = 65_536

    /// Bytes of one frame's payload for a given body limit.
    package static func frameBytes(bodyBytes: Int) -> Int {
        bodyBytes + frameOverheadBytes
    }

    /// Bytes of the locked buffer into which the enclave reads a connection. An operation that carries secrets must fit
    /// in it.
    package static let receiveBufferBytes = 131_072

    /// Bytes of one write to vsock. Linux spreads a packet above about 32,400 bytes over several buffers, and such
    /// packets are reported to arrive damaged on Nitro.
    package static let vsockWriteBytes = 28 * 1024

    /// Connections that the enclave serves at once; a gateway needs one for each of its event loops.
    package static let connections = 16

    /// Costly requests that may wait for a worker in the enclave; further ones are refused as `busy`.
    package static let queuedCostlyRequests = 256

    /// Ceremony requests that may wait in the enclave, each up to the size of a frame; further ones are refused as
    /// `busy`.
    package static let queuedCeremonyRequests = 8

    /// Milliseconds that a peer has to finish the handshake.
    package static let handshakeMilliseconds = 1000

    /// Milliseconds after which an unfinished frame closes its connection.
    package static let halfFrameMilliseconds = 5000

    /// Milliseconds that a stopping process gives to requests in flight.
    package static let stopMilliseconds = 5000

    /// Malformed frames after which the enclave closes a connection.
    package static let malformedFrames = 8

    /// Bytes of a BIP39 passphrase, UTF-8, before normalisation.
    package static let passphraseBytes = 1024

    /// Bytes of a client's JSON that fit into the enclave's locked buffer, beside the rest of their frame.
    package static let secretBodyBytes = receiveBufferBytes - 1024

    /// Bytes of a wallet's phrase as it is written, UTF-8.
    package static let walletPhraseBytes = 2048

    /// Bytes of a sealed wallet's label, UTF-8.
    package static let walletLabelBytes = 64

    /// Bytes of a derivation path.
    package static let pathBytes = 0...1024

    /// Bytes of a document of rules.
    package static let rulesBytes = 262_144

    /// Wallets with names in a document of rules. Loading it opens each one.
    package static let namedWallets = 256
    /// Bytes of a wallet's name. An id has 64 digits, so no name can be taken for one.
    package static let walletNameBytes = 32
    /// Budgets in a document of rules.
    package static let budgets = 128

    /// Milliseconds in which a handover must answer its challenge.
    package static let handoverMilliseconds: Int64 = 60_000

    /// Bytes of the nonce in a head of the audit log.
    package static let headNonceBytes = 16...64

    /// Requests in one batch.
    package static let batchRequests = 1...256

    /// Sources with a passphrase or a phrase in all unfinished batches: those of one full batch.
    package static let batchSecrets = 257

    /// Bytes of the results of one batch. A request whose answer might not fit is refused.
    package static let batchResultBytes = 1_048_576

    /// Bytes of entries without a signature that may precede an entry of the audit log.
    package static let unsignedEntryBytes = 524_288

    /// Wallets that an enclave keeps open, unless `WALLET_CACHE` is set.
    package static let defaultOpenWallets = 10_000

    /// Addresses in one answer.
    package static let addresses = 1...100

    /// Bytes of `seed_type`, UTF-8.
    package static let seedTypeBytes = 1...128

    /// Bytes of `seed_data`, UTF-8.
    package static let seedDataBytes = 0...4096

    /// Members of a set: a share's x is one non-zero byte.
    package static let members = 255

    /// Bytes of a member's alias, UTF-8.
    package static let aliasBytes = 1...64

    /// Bytes of a namespace's name, UTF-8.
    package static let namespaceNameBytes = 1...256

    /// Bytes of a caller's nonce in an attestation document.
    package static let attestationNonceBytes = 0...512

    /// Bytes of an attestation document; a Nitro Security Module answers with at most 12,288.
    package static let attestationDocumentBytes = 1...16_384

    /// Bytes of a register of the attesting hardware.
    package static let registerBytes = 48

    /// Challenges that may be open at once; a further one replaces the oldest.
    package static let exportChallenges = 64

    /// Milliseconds for which a challenge is valid.
    package static let exportChallengeMilliseconds: Int64 = 60_000

    /// Maximum age of a document without a challenge in development, in milliseconds.
    package static let attestationAgeMilliseconds: Int64 = 300_000

    /// Milliseconds for which the members can approve an operation after it was first requested.
    package static let approvalMilliseconds: Int64 = 259_200_000

    /// Bytes of the text that approvers sign. A longer operation is approved with files.
    package static let approvalTextBytes = 32_768

    /// Milliseconds for which approvals of an operation can be valid at most.
    package static let longestApprovalMilliseconds: Int64 = 604_800_000

    /// Milliseconds by which the clock of another machine may be ahead.
    package static let clockSkewMilliseconds: Int64 = 60_000

    /// A server's state that is older gives neither the key nor the grant.
    package static let storedStateMilliseconds: Int64 = 3_600_000

    /// Bytes of a forwarded key, or of the signature over it: more than any valid one needs.
    package static let forwardedKeyBytes = 1...1024

    /// Bytes of a public key: two uncompressed points on P-256.
    package static let publicKeyBytes = 130

    /// Bytes of a submitted share: more than any valid one needs, so that a wrong one gets a precise error.
    package static let offeredShareBytes = 1...1024

    /// Bytes of one answer of the enclave; a genesis for 255 members takes half of it.
    package static let replyBytes = 2_097_152

    /// Characters of a request identifier.
    package static let requestIdentifierBytes = 1...128
}
