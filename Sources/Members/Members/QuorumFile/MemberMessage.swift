// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
package import Protocol
package import Quorum
package import Session
import TextFormats

/// What a member gives to a quorum: an approval, a share for a waiting enclave, or the answer to a drill. It is not
/// secret, and short enough to be pasted into a chat as one line.
package enum MemberMessage: Sendable {
    case approval(Approval)
    case share(RemoteShare)
    case drill(DrillAnswer)
    /// Approvals of a change of members.
    case change([ChangeMembersRequest.Approval])

    /// An approval of a grant for the budgets.
    case grant(GrantOffer)

    private static let prefix = "renclave:"

    /// Whether a text begins like a line of this tool.
    package static func isOne(_ text: String) -> Bool {
        text.drop { $0.isWhitespace }.hasPrefix(prefix)
    }

    /// The line: base64 of JSON, after a prefix.
    package var line: String { Self.prefix + Base64.encode(json.compact()) }

    /// Reads a line. A chat may have broken it.
    package init(line: String) throws(CommandFailure) {
        let text = line.utf8.filter { !SavedText.isWhiteSpace($0) }
        let content = Array(text.dropFirst(Self.prefix.utf8.count))
        guard text.starts(with: Self.prefix.utf8), let bytes = Base64.decode(content.span),
            let json = try? JSONValue(parsing: bytes), let message = try? Self(json)
        else {
            throw .failed(
                "A line that begins with \(Self.prefix) is damaged.",
                hint: "Copy the entire line that the member sent, and try again.")
        }
        self = message
    }

    private init(_ json: JSONValue) throws(QuorumError) {
        if let approval = json.member("approval") {
            self = .approval(try Approval.decode(approval.compact()))
        } else if let share = json.member("share") {
            self = .share(try RemoteShare(share))
        } else if let offer = json.member("grant").flatMap({ try? GrantOffer(json: $0.compact()) }) {
            self = .grant(offer)
        } else if let approvals = json.member("change") {
            self = .change(
                try approvals.elements().map { (approval) throws(QuorumError) in
                    try ChangeMembersRequest.Approval(approval)
                })
        } else {
            self = .drill(try DrillAnswer(json.required("drill")))
        }
    }

    private var json: JSONValue {
        switch self {
        case .approval(let approval): .fields(["approval": approval.json])
        case .share(let share): .fields(["share": share.json])

        case .grant(let offer): .fields(["grant": offer.json])
        case .drill(let answer): .fields(["drill": answer.json])
        case .change(let approvals): .fields(["change": .array(approvals.map(\.json))])
        }
    }
}

/// The share of a member who does not reach the gateway.
package struct RemoteShare: Sendable {
    let sealing: ShareSealing
    /// Of the enclave that it is sealed for.
    package let manifestHash: [UInt8]
    /// The rules whose version the share names. The enclave accepts no older ones.
    package let rules: ApprovedRules?
    /// The member's approval of a grant for that enclave.
    package var grant: SignedText?
    /// The proof of an open freeze in the released form. The share's approval names all others.
    package var freeze: SignedText?

    package init(sealing: ShareSealing, manifestHash: [UInt8], rules: ApprovedRules?) {
        self.sealing = sealing
        self.manifestHash = manifestHash
        self.rules = rules
    }
}

extension RemoteShare {
    fileprivate init(_ json: JSONValue) throws(QuorumError) {
        sealing = ShareSealing(
            alias: try json.required("member_alias").text(),
            envelope: try json.required("sealed_share").hexBytes(count: SealedShare.byteCount),
            signature: try json.required("signature").hexBytes())
        manifestHash = try json.required("manifest_hash").hexBytes(count: 32)
        // Rules that this version cannot read must not stop the share.
        rules = json.member("rules").flatMap { try? ApprovedRules(JSONBody($0.compact(), RulesCalls.load.request)) }
        grant = json.member("grant").flatMap { try? SignedText(json: $0.compact()) }
        freeze = json.member("freeze").flatMap { try? SignedText(json: $0.compact()) }
    }

    fileprivate var json: JSONValue {
        .fields([
            "member_alias": .string(sealing.alias), "sealed_share": .hex(sealing.envelope),
            "signature": .hex(sealing.signature), "manifest_hash": .hex(manifestHash),
            "rules": rules.flatMap { try? JSONValue(parsing: $0.json) },
            "grant": grant.flatMap { try? JSONValue(parsing: $0.json) },
            "freeze": freeze.flatMap { try? JSONValue(parsing: $0.json) },
        ])
    }
}
