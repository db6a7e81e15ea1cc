// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session
import TextFormats

extension MemberKeyring {
    /// The user's keys on tokens, for all quorums, with the paths of their files.
    package func keysOnTokens(in session: any ToolSession) -> [(path: String, file: TokenKeyFile)] {
        publicKeyFiles().map { "\($0.dropLast(".pub".count)).secret" }.compactMap { path in
            KeyFile.onToken(path, in: session).map { (path, $0) }
        }
    }
}

extension TokenKeyFile {
    /// The paths of further modules that the user trusts, with colons between them.
    private static let variable = "RENCLAVE_PKCS11_MODULES"

    /// Loading a module runs its code, beside other members' keys. So a file alone must not choose it: the user has
    /// joined with it, or names it.
    func requireChosenModule(in session: any ToolSession) throws(CommandFailure) {
        let named = session.environment(Self.variable)?.split(separator: ":").map(String.init) ?? []
        if named.contains(module) { return }
        let own = (try? MemberKeyring(in: session))?.keysOnTokens(in: session) ?? []
        if own.contains(where: { $0.file.module == module }) { return }
        throw .failed(
            """
            This key is on a hardware token, and its key file specifies the module \(module.quoted), which you \
            haven't chosen to load.
            """,
            hint: "If you installed that module yourself, set \(Self.variable) to its path.")
    }

    /// Whether both name a place on a token that is the same.
    package func sharesPlace(with other: TokenKeyFile) -> Bool {
        let places = [other.ids.signing, other.ids.encryption]
        return token == other.token && (places.contains(ids.signing) || places.contains(ids.encryption))
    }
}
