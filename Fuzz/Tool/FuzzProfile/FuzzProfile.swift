// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import GatewayAPI
import Session
import TextFormats

@testable import GatewayAccess
@testable import Members
@testable import Operations

/// Reads a file as an invitation, a peer's card, a pointer to a hardware token, an upload and a profile. What is read
/// can be written again, and keeps its tokens safe.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let input = unsafe FuzzInput(start, count)
    let bytes = Array(input.rest)
    if let invitation = try? Invitation(bytes) { check(invitation) }
    if let card = PeerCard.decode(bytes) {
        precondition(PeerCard.decode(card.text)?.text == card.text, "a peer is read as another")
        precondition(!card.address.gateway.text.contains { $0 == "," || $0.isWhitespace }, "more than one peer")
    }
    if let key = try? TokenKeyFile.read(bytes.span) {
        let text = key.text
        precondition((try? TokenKeyFile.read(text.span)) == key, "a key on a token is read as another")
        precondition(key.module.utf8.first == UInt8(ascii: "/"), "a module that the system would search for")
    }
    checkUploads(of: String(decoding: bytes, as: UTF8.self))
    guard let profile = try? Profile(named: "treasury", bytes) else { return 0 }
    precondition((try? Profile(named: "treasury", profile.text)) == profile, "a profile is read as another")
    for invitation in profile.gateways {
        check(invitation)
        precondition(profile.invitation(for: invitation.address) == invitation, "the token of another gateway")
    }
    return 0
}

private func check(_ invitation: Invitation) {
    precondition((try? Invitation(invitation.text)) == invitation, "an invitation is read as another")
    precondition(invitation.address.isEncrypted || invitation.address.isLoopback, "a token in the clear")
    precondition(invitation.token.utf8.allSatisfy { (0x21...0x7E).contains($0) }, "a token that ends its header")
}

private func checkUploads(of content: String) {
    func upload(_ content: String) -> Upload { Upload(.wallet, name: "hot", content: content, sender: nil, time: 0) }
    if let member = try? JoinedMember(upload(content)) {
        precondition((try? JoinedMember(upload(member.content)))?.key == member.key, "a member is read as another")
    }
    if let caller = try? JoinedCaller(upload(content)) {
        precondition((try? JoinedCaller(upload(caller.entry.line)))?.words == caller.words, "other words")
    }
    if let wallet = try? UploadedWallet(upload(content)) {
        precondition((try? UploadedWallet(upload(wallet.content)))?.address == wallet.address, "another address")
    }
}
