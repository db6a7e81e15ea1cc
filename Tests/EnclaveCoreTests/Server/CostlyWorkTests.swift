// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Testing

@testable import EnclaveCore

@Suite("costly and cheap requests")
struct CostlyWorkTests {
    private static let phrase = Array("abandon ability able".utf8)

    /// Every operation that needs no worker, with a request that the enclave answers.
    private static let cheap: [(name: String, request: Payload, secrets: [UInt8])] = [
        ("info", Payload(.info, request: NoFields()), []),
        ("generateSeed", Payload(.generateSeed, request: seed(passphrase: nil)), []),
        (
            "deriveSeed",
            Payload(
                .deriveSeed,
                request: DeriveSeedRequest(
                    seedType: "wallet", seedData: "1", strength: .bits256, language: .english, passphrase: nil)), []
        ),
        (
            "validateSeed",
            Payload(
                .validateSeed,
                request: ValidateSeedRequest(phrase: SecretField(count: phrase.count), language: nil)), phrase
        ),
        ("genesisAnswer", Payload(.genesisAnswer, request: NoFields()), []),
        ("manifest", Payload(.manifest, request: NoFields()), []),
        ("exportChallenge", Payload(.exportChallenge, request: NoFields()), []),
        ("wallet", Payload(.wallet, request: WalletRequest(.create, body: SecretField(count: 2))), Array("{}".utf8)),
        ("rules", Payload(.rules, request: NoFields()), []),
        ("entries", Payload(.entries, request: EntriesRequest(written: nil)), []),
        ("head", Payload(.head, request: HeadRequest(nonce: Receipt.noEntry, context: nil)), []),
        ("members", Payload(.members, request: NoFields()), []),
        ("batch", Payload(.batch, request: BatchRequest(body: SecretField(count: 2))), Array("{}".utf8)),
    ]

    private static func seed(passphrase count: Int?) -> GenerateSeedRequest {
        GenerateSeedRequest(strength: .bits128, language: .english, passphrase: count.map { SecretField(count: $0) })
    }

    @Test("cheap requests are answered on all connections while all workers are busy and their queue is full")
    func cheapCalls() throws {
        #expect(Self.cheap.map(\.name) == Operations.all.filter { $0.lane == nil }.map(\.name))
        let pool = try WorkerPool(workers: 2, bound: 2)
        let jobs = (0..<3).map { _ in GatedJob() }
        for job in jobs.prefix(2) {
            try pool.submit(job)
            job.begun.wait()
        }
        try pool.submit(jobs[2])
        let scene = try HeldGenesis().scene
        try scene.provision(2)
        let enclave = scene.enclave.enclave
        let peer = try Peer.greeted(enclave: enclave, workers: pool)

        // The last place in the queue is for a seed with a passphrase; its answer comes when a worker is free.
        let costly = Payload(.generateSeed, request: Self.seed(passphrase: 6))
        try peer.begin(1, costly, secrets: Array("TREZOR".utf8))
        for other in [peer, try Peer.greeted(enclave: enclave, workers: pool)] {
            for (name, request, secrets) in Self.cheap {
                let refusal = try other.answer(to: request, secrets: secrets).payload.refusal
                // A new wallet needs a worker.
                #expect(
                    refusal == ["genesisAnswer": EnclaveError(.noGenesis), "wallet": EnclaveError(.busy)][name],
                    "\(name)")
            }
            let refusal = try other.answer(to: costly, secrets: Array("TREZOR".utf8)).payload.refusal
            #expect(refusal == EnclaveError(.busy))
        }

        for job in jobs { job.gate.signal() }
        guard case .reply(1, let payload) = try peer.next() else {
            Issue.record("expected the answer that had waited")
            return
        }
        #expect(try payload.refusal == nil)
    }

    @Test("a batch of open wallets does not wait behind one that must open a wallet")
    func cheapBatches() throws {
        func batch(_ wallets: String...) -> (request: Payload, body: [UInt8]) {
            let requests = wallets.map { #"{"seed_type":"t","seed_data":"\#($0)","chain":"ethereum","message":"a"}"# }
            let body = Array(#"{"requests":[\#(requests.joined(separator: ","))]}"#.utf8)
            return (Payload(.batch, request: BatchRequest(body: SecretField(count: body.count))), body)
        }
        func signatures(in payload: Payload) throws -> Int {
            try payload.result(of: .batch).outcomes.count { $0.result?.answer.isEmpty == false }
        }
        let (pool, job) = (try WorkerPool(workers: 1), GatedJob(.long))
        let scene = try HeldGenesis().scene
        try scene.provision(2)
        let peer = try Peer.greeted(enclave: scene.enclave.enclave, workers: pool)
        let (cheap, costly) = (batch("open"), batch("open", "closed", "open"))
        #expect(try signatures(in: peer.answer(to: cheap.request, secrets: cheap.body).payload) == 1)
        try pool.submit(job)
        job.begun.wait()

        try peer.begin(7, costly.request, secrets: costly.body)
        #expect(try signatures(in: peer.answer(to: cheap.request, secrets: cheap.body).payload) == 1)
        job.gate.signal()
        guard case .reply(7, let payload) = try peer.next() else {
            Issue.record("expected the answer that had waited")
            return
        }
        #expect(try signatures(in: payload) == 3)
    }
}
