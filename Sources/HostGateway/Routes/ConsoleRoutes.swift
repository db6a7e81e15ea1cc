// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol

/// What the console shows beside the inbox and the budgets. The gateway never serves the page itself.
struct ConsoleRoutes: RouteGroup {
    let enclave: any EnclaveAccess
    let peers: Peers?
    let log: ActivityReader

    var routes: [Route] {
        [
            Route(ConsoleCalls.overview) { received in .task { await overview(received.requestIdentifier) } },
            Route(ConsoleCalls.activity) { received in .task { await activity(received) } },
        ]
    }

    private typealias Instance = (peer: String?, information: PeerInformation?)

    private func overview(_ requestIdentifier: String) async -> Answer {
        let own = await enclave.information(requestIdentifier: requestIdentifier)
        let description = try? await enclave.answer(to: .describe, requestIdentifier: requestIdentifier)
        let others = await peers?.collect(requestIdentifier: requestIdentifier) { peer -> Instance in
            ("\(peer.endpoint)", try? await peer.information())
        }
        let here: Instance = (nil, own.map(PeerInformation.init(own:)))
        let instances = oneForEachInstance(
            own: here, others: others ?? [], address: { $0.peer }, instance: { $0.information?.enclaveIdentifier })
        return .json { object in
            object.write(ConsoleCalls.instances, instances) { object, instance in
                let (keys, information) = (ConsoleCalls.Instance.keys, instance.information)
                object.write(keys.peer, instance.peer)
                object.write(keys.state, information?.phase)
                if let fingerprint = information?.fingerprint { object.write(keys.quorumKey, fingerprint) }
                object.write(keys.rulesVersion, information?.rulesVersion)
                let isFrozen = information?.isFrozen == true || information?.machine?.stored?.isFrozen == true
                object.write(keys.isFrozen, isFrozen)
                object.write(keys.freezes, isFrozen ? information?.freezes : nil) { $1.write(to: &$0) }
                object.write(keys.holdsGrant, information?.custody == .held)
            }
            object.write(ConsoleCalls.rules.reading(Sealed().optional), description)
            object.write(ConsoleCalls.rulesEnd, own?.rules?.validUntil)
            if let own { object.write(ConsoleCalls.root, own.attestationRoot) }
            object.write(ConsoleCalls.attestation, own?.attestation)
        }
    }

    private func activity(_ received: Received) async -> Answer {
        var all = await log.activity()
        let others = await (received.isPassed ? nil : peers)?.collect(requestIdentifier: received.requestIdentifier) {
            try? Activity(answer: await $0.ask(ConsoleCalls.activity))
        }
        var gateways: Set = [all.gateway]
        for other in others ?? [] where gateways.insert(other.gateway).inserted { all.add(other) }
        return Answer(body: all.json(isForPeer: received.isPassed))
    }
}
