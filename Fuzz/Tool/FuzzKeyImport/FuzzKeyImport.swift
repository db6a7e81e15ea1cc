// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import Intent
import KeyImport
import Networks
import Quorum
import SecretMemory
import Wallets

/// Any file is refused or read, and so is any text for the enclave and any sealed key. A key that is read is the same
/// after each way that it can travel.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    let seed = [UInt8](repeating: 1, count: 32)
    guard let quorumKey = try? QuorumKeyPair(seed: seed.span) else { preconditionFailure("no locked memory") }
    let seal = WalletSeal(quorumKey, namespaceName: "treasury")
    if let opened = try? seal.openKey(String(decoding: bytes, as: UTF8.self), memory: .guarded) {
        let isSample = opened.secret.withBytes { ConstantTime.equal($0, seed.span) }
        precondition(isSample && opened.network == .ethereum, "a changed key was opened")
    }
    if let sent = try? KeyText.read(bytes.span, memory: .guarded) {
        precondition(Network.importable.contains(sent.network))
        if let key = plain(sent) { checkTravels(key, seal) }
    }
    for network in Network.importable {
        if let key = read(bytes, on: network) { checkTravels(key, seal) }
    }
    return 0
}

/// Ends the reading of a keystore before its costly step.
private struct NoPassword: Error {}

private func read(_ file: [UInt8], on network: Network) -> PlainKey? {
    do {
        return try WrittenKey.read(file.span).key(on: network) { throw NoPassword() }
    } catch let fault as KeyFault {
        precondition(fault != .noMemory, "no locked memory")
        return nil
    } catch {
        precondition(error is NoPassword)
        return nil
    }
}

private func plain(_ key: ImportedKey) -> PlainKey? {
    key.secret.withBytes { try? PlainKey(copying: $0, on: key.network) }
}

private func checkTravels(_ key: PlainKey, _ seal: WalletSeal) {
    precondition(read(Array(key.revealed().utf8), on: key.network)?.names == key.names, "an export is another key")
    do {
        let text = try key.textForEnclave()
        guard let sent = try text.withBytes({ try KeyText.read($0, memory: .guarded) }) else {
            preconditionFailure("the enclave would refuse a key")
        }
        let salt = [UInt8](repeating: 2, count: WalletSeal.saltBytes)
        let sealed = try seal.seal(sent, createdAt: 0, label: "", salt: salt, memory: .guarded)
        let opened = plain(try seal.openKey(sealed, memory: .guarded))
        precondition(opened?.names == key.names && opened?.address == key.address, "a sealed key is another key")
    } catch {
        preconditionFailure("a key cannot be sealed")
    }
}
