// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

extension JSONNode {
    /// A member that its reader does not know.
    package struct Stranger {
        /// nil unless it has at most 64 printable ASCII characters.
        package let name: String?
        let place: Place
        package let isNull: Bool

        /// With `?` for a name that cannot be shown.
        package var path: String { place.text }
    }

    private static let mostMembers = 64

    /// An object of declared fields, read as strictly as the body around it.
    func object(_ fields: Fields) throws(RequestError) -> JSONBody {
        try object(fields.names) { stranger throws(RequestError) in
            if side == .request { throw .unknownField(stranger.name, in: path, among: fields.names) }
        }
    }

    /// An object that has no other members than these.
    package func object(_ names: [String]) throws(RequestError) -> JSONBody {
        try object(names) { stranger throws(RequestError) in throw stranger.refusal(among: names) }
    }

    /// An object with these members, and with any others for which `meet` does not throw.
    package func object(
        _ names: [String], others meet: (Stranger) throws(RequestError) -> Void
    ) throws(RequestError) -> JSONBody {
        try object(naming: { $0.first(of: names, in: text.span) }, others: meet)
    }

    /// An object with up to 64 members, which have any names in printable ASCII.
    package func object() throws(RequestError) -> JSONBody {
        try object(naming: { $0.shown(in: text.span) }) { stranger throws(RequestError) in
            throw stranger.refusal(among: nil)
        }
    }

    private func object(
        naming name: (JSONText) -> String?, others meet: (Stranger) throws(RequestError) -> Void
    ) throws(RequestError) -> JSONBody {
        try require(.object, "an object")
        var walker = JSONWalker(in: range)
        var members: [JSONScanner.Member] = []
        while let (key, value) = walker.nextMember(text.span) {
            guard let name = name(key) else {
                let shown = key.shown(in: text.span)
                try meet(Stranger(name: shown, place: .member(place, shown ?? "?"), isNull: value.kind == .null))
                continue
            }
            guard members.count < Self.mostMembers else {
                throw refusal(.outOfRange, "must have at most \(Self.mostMembers) fields")
            }
            members.append(JSONScanner.Member(name: name, kind: value.kind, value: value.range))
        }
        return JSONBody(self, members: members)
    }
}

extension JSONNode.Stranger {
    /// The refusal of the member.
    package func refusal(among names: [String]?) -> RequestError {
        RequestError(
            .unknownField, FieldFault(.unknown(knownFields: names ?? []), at: place),
            hint: names.map { "the known fields are \($0.joined(separator: ", "))" })
    }
}
