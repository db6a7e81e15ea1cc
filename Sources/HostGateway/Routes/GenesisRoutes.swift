// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol

/// The calls that create a quorum key, and load and show manifests.
struct GenesisRoutes: RouteGroup {
    let timeout: TimeAmount

    var routes: [Route] {
        [
            Route(GenesisBoot.call) { received in
                let body = try GenesisBody(received.body)
                return .ask(.genesisBoot, body.request, within: timeout, naming: body.name(of:)) { .genesis($0) }
            },
            Route(GenesisBoot.again) { _ in .ask(.genesisAnswer, NoFields(), within: timeout) { .genesis($0) } },
            Route(BootStandard.call) { received in
                .ask(.bootStandard, try BootStandardRequest(received.body), within: timeout) { .booted($0) }
            },
            Route(ManifestKeys.call) { _ in .ask(.manifest, NoFields(), within: timeout) { .manifest($0) } },
        ]
    }
}

extension Answer {
    /// The answer of a genesis, also when it is repeated.
    static func genesis(_ genesis: GenesisAnswer) -> Answer {
        .json(capacity: genesis.estimatedJSONBytes) { object in
            let keys = GenesisBoot.answer
            object.write(keys.quorumKey, genesis.quorumPublicKey)
            object.write(keys.ephemeralKey, genesis.ephemeralKey)
            object.write(keys.manifest, genesis.manifestEnvelope)
            object.write(keys.manifestHash, genesis.manifestHash)
            object.write(keys.state, .waitingForQuorumShards)
            object.write(keys.threshold, genesis.threshold)
            object.write(keys.shares, genesis.encryptedShares) { $1.write(to: &$0) }
            object.write(keys.commitments, genesis.commitments.json)
            object.write(keys.output, genesis.genesisOutput)
            object.write(keys.recovery, genesis.recoveryWrappedKey)
            object.write(keys.document, genesis.attestationDocument)
        }
    }

    /// The answer after a manifest was loaded.
    static func booted(_ result: BootStandardResult) -> Answer {
        .json(capacity: 1024) { object in
            let keys = BootStandard.answer
            object.write(keys.state, result.phase)
            object.write(keys.ephemeralKey, result.ephemeralKey)
            object.write(keys.manifestHash, result.manifestHash)
            object.write(keys.threshold, result.threshold)
            object.write(keys.approvals, result.approvalsCounted)
        }
    }

    /// The manifest that the enclave holds.
    static func manifest(_ held: HeldManifest) -> Answer {
        let capacity = 1024 + held.manifestEnvelope.count + (held.commitments?.json.count ?? 0)
        return .json(capacity: capacity) { object in
            let keys = ManifestKeys.answer
            object.write(keys.envelope, held.manifestEnvelope)
            object.write(keys.hash, held.manifestHash)
            object.write(keys.commitments, held.commitments?.json)
        }
    }
}

extension GenesisAnswer.EncryptedShare {
    func write(to object: inout JSONObject) {
        let keys = GenesisBoot.Share.keys
        object.write(keys.member) { member.write(to: &$0) }
        object.write(keys.ciphertext, ciphertext)
        object.write(keys.hash, shareHash)
    }
}

extension GenesisAnswer {
    /// The estimated length of the answer, so that the buffer does not have to grow: at most four characters for each
    /// byte in a list of integers, and 256 for the field names and the alias of each share.
    fileprivate var estimatedJSONBytes: Int {
        let share = encryptedShares.first.map { $0.member.publicKey.count + $0.ciphertext.count + $0.shareHash.count }
        let keys = quorumPublicKey.count + ephemeralKey.count + manifestHash.count + (recoveryWrappedKey?.count ?? 0)
        let documents = genesisOutput.count + (attestationDocument?.count ?? 0)
        return 1024 + manifestEnvelope.count + commitments.json.count + 4 * (keys + documents)
            + encryptedShares.count * (4 * (share ?? 0) + 256)
    }
}
