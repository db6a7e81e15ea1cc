// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import FuzzKit
import Intent
import TextFormats

@testable import Books
@testable import ChainNaming
@testable import ChainTransfers
@testable import DepositBook
@testable import GatewayAccess
@testable import NodeAccess
@testable import PaymentEngine
@testable import Signer
@testable import SignerAPI

/// Every answer is JSON, whatever id it repeats. A transaction in geth's object is the one that was read.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    _ = NodeAddress(String(decoding: bytes, as: UTF8.self))
    _ = DeepJSON.result(in: bytes)
    readAsNodeReply(bytes)
    precondition(PageSize(String(decoding: bytes.prefix(100), as: UTF8.self)).blocks > 0, "a page has no blocks")
    readAsDepositQuery(Substring(String(decoding: bytes.prefix(1000), as: UTF8.self)))
    readAsDepositRow(String(decoding: bytes, as: UTF8.self))
    if let node = try? JSONNode(parsing: bytes) {
        readAsSolanaOrTronReply(node)
        readAsHistory(node)
        readAsEvents(node)
        readAsSolanaTransfers(node)
        readAsAddressProof(node)
    }
    if let chain = ChainName(String(decoding: bytes.prefix(100), as: UTF8.self)) {
        precondition(ChainName(chain.id) == chain && ChainName(chain.word) == chain, "a chain's name means another")
    }
    for call in (try? RPCMessage(bytes))?.calls ?? [] {
        _ = call.method.map(NodeMethod.isPassed)
        let answer = RPCCall.answer(call.identifier ?? .null, .failure(RPCCall.invalid))
        precondition((try? answer.node(named: "")) != nil)
        guard let fields = try? TransactionFields(call.arguments("transaction")[0]) else { continue }
        _ = try? fields.sidecar()
        guard let transaction = try? fields.transaction() else { continue }
        let object = SignedTransaction(transaction, signature: Array(repeating: 0, count: 65)).object
        let members = try? object.node(named: "").object().required("tx").object()
        let unsigned = (members?.written ?? []).filter { $0.name != "v" }
        let again = try? EthereumTransaction(WrittenJSON.object(unsigned).node(named: ""))
        precondition(again?.encoded() == transaction.encoded())
    }
    return 0
}

private func readAsDepositQuery(_ query: Substring) {
    _ = try? AddressSelection(parameter: String(query.prefix(8)), query: query.dropFirst(8), percentDecoded: { $0 })
    guard let cursor = (try? DepositSelection(query: query, percentDecoded: { $0 }))?.after else { return }
    precondition(DepositCursor(cursor.text) == cursor, "a cursor means another")
}

/// Someone may have written to the journal.
private func readAsDepositRow(_ text: String) {
    if let status = try? HoldingStatus(stored: text) {
        precondition((try? HoldingStatus(stored: status.stored)) == status, "a status changes when it's stored")
    }
    if let position = try? ScanPosition(stored: text) {
        precondition((try? ScanPosition(stored: position.stored)) == position, "a position changes when it's stored")
    }
}

private func readAsNodeReply(_ bytes: [UInt8]) {
    let message = String(decoding: bytes.prefix(200), as: UTF8.self)
    let isRejection = NodeRejection(message: message) != nil
    precondition(!isRejection || !NodeReply.isOverload(code: nil, message: message), "an overload frees a nonce")
    _ = try? Node.tokenTransfers(from: EthereumAddress(Array(repeating: 0xA1, count: 20)), in: JSONNode(parsing: bytes))
    guard let receipt: NodeReceipt = try? Node.receipt(JSONNode(parsing: bytes), of: []) else { return }
    precondition(receipt.block >= 0 && receipt.blockHash.count == 32)
}

private func readAsSolanaOrTronReply(_ node: JSONNode) {
    _ = try? ImportedSignature(RecoveredSignature(node))
    for case .object(let type) in SignerCall.allCases.flatMap({ [$0.declaration.request, $0.declaration.response] }) {
        _ = try? type.init(node).written
    }
    _ = try? Node.account(node)?.tokenBalance
    _ = try? Node.tronAccount(node)
    let limit = RateLimit(status: 429, retryAfter: try? node.string(), body: Array(node.written), at: .now)
    precondition(limit?.pause ?? .zero <= .seconds(3600), "a node stops payments for good")
    if let inclusion = try? Node.inclusion(node, of: []) { precondition(inclusion.slot >= 0) }
    if let block = try? Node.block(node, inSlot: 100) { precondition((0..<100).contains(block.parent)) }
    if let block = try? Node.block(node) { precondition(block.id.count == 32 && block.number >= 0 && block.time >= 0) }
    if let result = try? Node.callResult(node) { precondition(result.energy >= 0) }
    if let receipt: TronReceipt = try? Node.receipt(node, of: [0]) { precondition(receipt.block >= 0) }
}

/// Only what moves something from or to the quorum's address is kept.
private func readAsHistory(_ node: JSONNode) {
    func scope(_ chain: String, address: String, token: String) -> ChainScope? {
        ChainName(chain).map {
            ChainScope(
                chain: $0, addresses: [address], tokens: [token], log: ChainLog(), start: .block(1), until: nil,
                finalized: BlockMark(number: 1, time: 0))
        }
    }
    let (address, key) = ("0x" + String(repeating: "1", count: 40), String(repeating: "1", count: 32))
    if let scope = scope("base", address: address, token: address),
        let flow = try? TransferEvents(scope: scope, getLogs: { _ in nil }).flow(in: node.object())
    {
        precondition(scope.concerns(flow))
    }
    let holdings = [key: Holding(address: key, asset: Flow.coin)]
    if let scope = scope("solana", address: key, token: "mint"),
        let record = try? SolanaEffect(node, id: "", holdings: holdings, scope: scope)
    {
        precondition(record.execution.flows.allSatisfy(scope.concerns))
    }
}

/// A node can return anything for a filter, but only what was asked for counts.
private func readAsEvents(_ node: JSONNode) {
    if let block = try? EVMReader.block(node.object()) { precondition(block.hash.count == 32 && block.time >= 0) }
    if let block = try? TronReader.block(node.object()) { precondition(block.hash.count == 32 && block.number >= 0) }
    guard let chain = ChainName("base") else { return }
    let own = [UInt8](repeating: 0x11, count: 20)
    let query = EventQuery(
        tokens: [own], holders: [TransferEvent.topic(of: own)], directions: [.incoming, .outgoing],
        getLogs: { _ in nil })
    let page = EventPage(blocks: 1...9, responses: [node])
    for transfer in (try? EventScanner(on: chain).transfers(in: page, for: query)) ?? [] {
        precondition(transfer.holding.address.bytes == own && transfer.holding.token.bytes == own)
        precondition(page.blocks.contains(transfer.block) && transfer.transaction.count == 32)
    }
}

private func readAsSolanaTransfers(_ node: JSONNode) {
    if let accounts = try? SolanaQueries.accounts(in: node, count: 1) {
        precondition(accounts[0].tokens.bitCount <= 64)
    }
    if let page = try? SolanaQueries.history(in: node, before: .init(id: "a", slot: 9), limit: 2) {
        precondition(page.isLast || !page.entries.isEmpty, "a walk makes no progress")
    }
    guard let chain = ChainName("solana"), let record = try? SolanaRecord(node) else { return }
    let own = chain.address([UInt8](repeating: 0, count: 32))
    let holding = TokenHolding(chain: chain, address: own, token: own)
    if let transfer = try? SolanaReader.transfer(of: holding, in: own.description, by: record, id: []) {
        precondition(transfer.amount.bitCount > 0 && transfer.counterparties.allSatisfy { $0.bytes.count == 32 })
    }
}

/// An auditor gets these lines from the company that they audit.
private func readAsAddressProof(_ node: JSONNode) {
    guard let proof = try? AddressProof(node.object()) else { return }
    precondition(proof.address.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }, "an address contains text")
    _ = try? proof.wallet(among: [:])
}
