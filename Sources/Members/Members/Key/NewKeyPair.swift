// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Quorum
package import SecretMemory
package import Session

extension FileBatch {
    /// Creates a member's key pair, and writes both files together.
    ///
    /// - Parameter passphrase: for the secret key; nil for none.
    /// - Returns: the public key.
    package func publishNewKey(
        secretPath: String, publicPath: String, passphrase: borrowing SecretBytes?
    ) throws(CommandFailure) -> QuorumPublicKey {
        let pair = try CommandFailure.making("secret key") { () throws(QuorumError) in
            try QuorumKeyPair.generate(from: EntropySource())
        }
        try KeyFile.text(of: pair, passphrase: passphrase).withBytes { text throws(CommandFailure) in
            try stage(text, for: secretPath, mode: 0o600)
        }
        // Last, because it says that there is a key.
        try stage(PublicKeyFile.text(of: pair.publicKey).span, for: publicPath, mode: 0o644)
        try publish()
        return pair.publicKey
    }
}
