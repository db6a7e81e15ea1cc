// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

extension FieldFault {
    /// The field's place as a path in a ``JSONDraft``.
    package var path: JSONDraft.Path {
        get { Self.path(to: place) }
        set {
            place = newValue.reduce(.top("")) { parent, step in
                switch step {
                case .member(let name): .member(parent, name)
                case .element(let index): .element(parent, index)
                }
            }
        }
    }

    private static func path(to place: JSONNode.Place) -> JSONDraft.Path {
        switch place {
        case .top(let name): name.isEmpty ? [] : [.member(name)]
        case .member(let parent, let name): path(to: parent) + [.member(name)]
        case .element(let parent, let index): path(to: parent) + [.element(index)]
        }
    }
}
