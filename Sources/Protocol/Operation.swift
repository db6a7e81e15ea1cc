// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// An operation of the enclave, with everything that both processes know about it.
///
/// Each operation is declared once, below, and listed in ``Operations/all``. The enclave registers its handler in
/// `HandlerTable`; the gateway calls it by name, as in `.ask(.exportKey, request)`.
package struct EnclaveOperation<Request: Codable & Sendable, Result: Codable & Sendable>: AnyOperation {
    package let name: String
    package let tag: UInt8
    package let resultTag: UInt8
    package let phases: [Phase]
    package let repeats: [Phase]
    package let lane: WorkerLane?

    fileprivate init(
        _ name: String,
        _ tag: UInt8,
        resultTag: UInt8? = nil,
        in phases: [Phase],
        againIn repeats: [Phase] = [],
        on lane: WorkerLane? = nil
    ) {
        self.name = name
        self.tag = tag
        self.resultTag = resultTag ?? tag
        self.phases = phases
        self.repeats = repeats
        self.lane = lane
    }
}

/// An operation whose types are not known at the point of use.
package protocol AnyOperation<Request, Result>: Sendable {
    associatedtype Request: Codable & Sendable
    associatedtype Result: Codable & Sendable

    /// The name in the log and the documentation.
    var name: String { get }
    /// The tag of a request on the wire; never reused for another operation.
    var tag: UInt8 { get }
    /// The tag of the answer: the operation's own, or that of another operation with the same result.
    var resultTag: UInt8 { get }
    /// The states that permit the operation, in the order of ``Phase``.
    var phases: [Phase] { get }
    /// The states in which a successful request may be repeated because its answer was lost. It gets the same answer
    /// and changes nothing.
    var repeats: [Phase] { get }
    /// Where the enclave runs the operation; `nil` for the connection's own thread, for work of a few microseconds.
    var lane: WorkerLane? { get }
}

/// The enclave's queues for work that would delay cheap requests.
package enum WorkerLane: Sendable {
    /// As many at once as there are workers.
    case general
    /// One at a time: each may hold megabytes while it waits, and they could not run in parallel anyway.
    case ceremony
    /// Work of tens of milliseconds or more, such as a PSBT with hundreds of inputs. It has workers of its own.
    case long
}

/// The request of an operation without parameters.
package struct NoFields: Codable, Equatable, Sendable {
    package init() {}
}

// MARK: The operations

extension EnclaveOperation {
    /// Information about the enclave.
    package static var info: EnclaveOperation<NoFields, EnclaveInfo> { .init("info", 1, in: Phase.allCases) }

    /// Create a phrase from fresh entropy; with a passphrase it runs on a worker.
    package static var generateSeed: EnclaveOperation<GenerateSeedRequest, SeedResult> {
        .init("generateSeed", 2, in: Phase.working)
    }

    /// Derive a phrase from the quorum key, a type and data; with a passphrase it runs on a worker.
    package static var deriveSeed: EnclaveOperation<DeriveSeedRequest, SeedResult> {
        .init("deriveSeed", 3, resultTag: 2, in: [.applicationReady])
    }

    /// Validate a phrase.
    package static var validateSeed: EnclaveOperation<ValidateSeedRequest, SeedVerdict> {
        .init("validateSeed", 4, in: Phase.allCases)
    }

    /// Create a quorum key and split it among its members.
    package static var genesisBoot: EnclaveOperation<GenesisBootRequest, GenesisAnswer> {
        .init(
            "genesisBoot", 5, in: [.waitingForBootInstruction], againIn: [.waitingForQuorumShards], on: .ceremony)
    }

    /// Repeat the answer to the last genesis boot.
    package static var genesisAnswer: EnclaveOperation<NoFields, GenesisAnswer> {
        .init("genesisAnswer", 6, resultTag: 5, in: Phase.allCases)
    }

    /// Load shares of the quorum key.
    package static var injectShares: EnclaveOperation<InjectSharesRequest, InjectSharesResult> {
        .init("injectShares", 7, in: [.waitingForQuorumShards], againIn: [.applicationReady], on: .ceremony)
    }

    /// Load the manifest of a key whose shares will follow.
    package static var bootStandard: EnclaveOperation<BootStandardRequest, BootStandardResult> {
        .init("bootStandard", 8, in: [.waitingForBootInstruction, .waitingForQuorumShards], on: .ceremony)
    }

    /// The manifest that the enclave holds.
    package static var manifest: EnclaveOperation<NoFields, HeldManifest> {
        .init("manifest", 9, in: Phase.allCases)
    }

    /// Load the manifest of a key that another enclave will forward.
    package static var shareManifest: EnclaveOperation<ShareManifestRequest, ShareManifestResult> {
        .init("shareManifest", 10, in: [.waitingForBootInstruction, .waitingForForwardedKey], on: .ceremony)
    }

    /// An attestation document of this enclave.
    package static var generateAttestation: EnclaveOperation<AttestationRequest, AttestationResult> {
        .init("generateAttestation", 11, in: Phase.working, on: .general)
    }

    /// A nonce that proves that one document is fresh.
    package static var exportChallenge: EnclaveOperation<NoFields, ExportChallenge> {
        .init("exportChallenge", 12, in: [.applicationReady])
    }

    /// Export the quorum key, encrypted to another enclave.
    package static var exportKey: EnclaveOperation<ExportKeyRequest, ExportedKey> {
        .init("exportKey", 13, in: [.applicationReady], on: .ceremony)
    }

    /// Load the quorum key from another enclave.
    package static var injectKey: EnclaveOperation<InjectKeyRequest, InjectKeyResult> {
        .init("injectKey", 14, in: [.waitingForForwardedKey], againIn: [.applicationReady], on: .ceremony)
    }

    /// Create or derive a phrase, and encrypt it to a key of the client.
    package static var sealSeed: EnclaveOperation<SealSeedRequest, SealSeedResult> {
        .init("sealSeed", 15, in: Phase.working, on: .general)
    }
}

extension EnclaveOperation {
    /// Split the quorum key again, among other members.
    package static var changeMembers: EnclaveOperation<ChangeMembersRequest, ChangeMembersResult> {
        .init("changeMembers", 16, in: [.applicationReady], on: .ceremony)
    }

    /// Create, export or use a wallet. All but plain phrases also need a state that permits ``deriveSeed``.
    package static var wallet: EnclaveOperation<WalletRequest, WalletResult> { .init("wallet", 17, in: Phase.working) }

    /// Load approved rules.
    package static var loadRules: EnclaveOperation<RulesText, WalletResult> {
        .init("loadRules", 18, resultTag: 17, in: [.applicationReady], on: .ceremony)
    }

    /// The rules that the enclave holds.
    package static var rules: EnclaveOperation<NoFields, RulesText> { .init("rules", 19, in: Phase.allCases) }

    /// The entries of the audit log that are not written yet.
    package static var entries: EnclaveOperation<EntriesRequest, EntriesResult> {
        .init("entries", 20, in: Phase.allCases)
    }

    /// The signed head of the audit log.
    package static var head: EnclaveOperation<HeadRequest, WalletResult> {
        .init("head", 21, resultTag: 17, in: [.applicationReady])
    }

    /// The manifest of the members whose approvals count.
    package static var members: EnclaveOperation<NoFields, HeldManifest> {
        .init("members", 22, resultTag: 9, in: [.applicationReady])
    }

    /// Take note of a change of members that another enclave has made.
    package static var learnMembers: EnclaveOperation<BootStandardRequest, HeldManifest> {
        .init("learnMembers", 23, resultTag: 9, in: [.applicationReady], on: .ceremony)
    }

    /// Tell the status of this run, move the grant for the budgets, or freeze.
    package static var run: EnclaveOperation<RunRequest, WalletResult> {
        .init("run", 24, resultTag: 17, in: [.applicationReady], on: .general)
    }

    /// Sign many requests under one caller's signature. Each needs the state that ``wallet`` would need.
    package static var batch: EnclaveOperation<BatchRequest, BatchResult> { .init("batch", 25, in: Phase.working) }

    /// Tell or add to what a server stores.
    package static var machine: EnclaveOperation<MachineRequest, WalletResult> {
        .init("machine", 26, resultTag: 17, in: Phase.working, on: .general)
    }
}

/// The list of all operations.
package enum Operations {
    private typealias Named = EnclaveOperation<NoFields, NoFields>

    /// In the order of their tags.
    package static let all: [any AnyOperation] = [
        Named.info, Named.generateSeed, Named.deriveSeed, Named.validateSeed, Named.genesisBoot, Named.genesisAnswer,
        Named.injectShares, Named.bootStandard, Named.manifest, Named.shareManifest, Named.generateAttestation,
        Named.exportChallenge, Named.exportKey, Named.injectKey, Named.sealSeed, Named.changeMembers, Named.wallet,
        Named.loadRules, Named.rules, Named.entries, Named.head, Named.members, Named.learnMembers, Named.run,
        Named.batch, Named.machine,
    ]
}
