// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import Members
import Primitives
import Protocol
import Quorum
import Session
import TextFormats

/// The fields of a genesis request besides its members.
struct GenesisRequestOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The namespace.", valueName: "name"))
    var namespaceName = "qos-namespace"

    @Option(help: ArgumentHelp("The nonce of the first manifest in the namespace.", valueName: "number"))
    var namespaceNonce: UInt32 = 12_345

    @Option(help: ArgumentHelp("The prefix that comes before the number in each alias.", valueName: "text"))
    var aliasPrefix = "member"

    @Option(
        help: ArgumentHelp(
            "The application's SHA-256. (default: zeros, meaning the enclave that receives the request)",
            valueName: "hex"
        )
    )
    var pivotHash: String?

    @Option(help: ArgumentHelp("The organization in the request.", valueName: "text"))
    var organizationId = "renclave"

    @Option(
        help: ArgumentHelp(
            "The request's timestamp, in milliseconds since 1970. (default: now)", valueName: "milliseconds"))
    var timestampMs: UInt64?

    @Option(
        help: ArgumentHelp(
            "A public disaster recovery key. Its holder can recover the whole quorum key alone.", valueName: "file"),
        completion: .file()
    )
    var drKey: String?

    func validate() throws {
        guard (1...256).contains(namespaceName.utf8.count) else {
            throw ValidationError("--namespace-name must be 1 to 256 bytes.")
        }
        guard pivotHash.map({ Hex.decode($0)?.count == SHA256.byteCount }) ?? true else {
            throw ValidationError("--pivot-hash must be 64 hexadecimal characters.")
        }
    }

    /// The disaster recovery key; nil without --dr-key.
    func recoveryKey(in session: CommandSession) throws(CommandFailure) -> QuorumPublicKey? {
        guard let drKey else { return nil }
        return try PublicKeyFile.read(drKey, "disaster recovery key", in: session)
    }

    /// The content of the request's file: JSON and a line end.
    ///
    /// - Parameter set: the members, who both approve manifests and hold shares.
    func request(of set: MemberSet, recoveryKey: QuorumPublicKey?) throws(CommandFailure) -> [UInt8] {
        let request = GenesisBootRequest(
            namespaceName: namespaceName, namespaceNonce: namespaceNonce, set: set,
            pivotHash: pivotHash.flatMap { Hex.decode($0) }, recoveryKey: recoveryKey)
        let milliseconds = timestampMs ?? UInt64(clamping: Moment.now.milliseconds)
        let text = request.envelope(milliseconds: milliseconds, organization: organizationId)
        return text + [UInt8(ascii: "\n")]
    }
}
