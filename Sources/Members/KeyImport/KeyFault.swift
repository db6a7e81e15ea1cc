// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a key cannot be imported. No case holds anything from the file.
package enum KeyFault: Error, Equatable, Sendable {
    // MARK: The file

    case empty
    case notUTF8
    case unknownFormat
    case brokenJSON
    /// Such as a whole `.env` file, in which any value could be the key.
    case severalValues
    case phrase
    case address
    /// WIF, or an extended private key.
    case bitcoinKey
    case sealedWallet

    // MARK: The key

    /// Hexadecimal digits, but not 64.
    case hexLength
    /// A list, but not of 32 or 64 numbers from 0 to 255.
    case keypairList
    case outOfRange
    case halvesDisagree
    /// A keystore, for Solana.
    case notForSolana
    /// 32 bytes for Solana, which nothing in the file tells from an address or another chain's key.
    case mayBeSecretSeed
    /// A keypair, for another chain.
    case onlyForSolana

    // MARK: A keystore

    case keystoreVersion
    /// A field, by the standard's name for it, that is missing or invalid.
    case keystoreField(String)
    case keystoreAlgorithm
    case tooMuchMemory
    case tooMuchWork
    case wrongPassword
    case addressDisagrees

    /// Memory could not be allocated or locked.
    case noMemory
}

extension KeyFault {
    /// What is wrong, and what to do next.
    package var words: (sentence: String, hint: String) {
        switch self {
        case .empty: ("The key file doesn't contain a key.", Self.formats)
        case .notUTF8: ("The key file is not UTF-8 text.", Self.formats)
        case .unknownFormat: ("The key file is not in a supported format.", Self.formats)
        case .brokenJSON: ("The key file looks like JSON, but is truncated or damaged.", Self.useOriginal)
        case .severalValues:
            (
                "The key file contains several values, or other text besides the key.",
                "Pass only the key's line: grep '^PRIVATE_KEY=' .env | renclave wallet import FILE --key-file - …"
            )
        case .phrase: ("This is a seed phrase, not a key.", "Import it with --phrase-file, and without --chain.")
        case .address: ("This looks like an address or a public key, not a private key.", Self.formats)
        case .bitcoinKey: ("This is a Bitcoin key, which cannot be imported.", Self.sweeping)
        case .sealedWallet:
            ("This is a sealed wallet, not a key.", "You don't need to import it. Use the file as it is.")
        case .hexLength:
            ("The key does not have 64 hexadecimal digits.", "Copy the whole key, including any leading zeros.")
        case .keypairList: ("The list isn't a valid keypair, which has 64 numbers from 0 to 255.", Self.useOriginal)
        case .outOfRange:
            ("The key is out of range: it is zero, or not below the order of secp256k1.", "It may be a placeholder.")
        case .halvesDisagree:
            ("The keypair's public key doesn't match its secret key.", Self.useOriginal)
        case .notForSolana:
            (
                "A keystore can be imported only for ethereum or tron, not for solana.",
                "Change --chain, or pass a Solana keypair: a list of 64 numbers, or base58."
            )
        case .mayBeSecretSeed:
            (
                "This key is 32 bytes long, but a Solana keypair is 64. It may be a secret seed, an address, "
                    + "or another chain's key.",
                "If your wallet app exported it as the private key, add --secret-seed. Never do that with an address: "
                    + "anyone could spend from that wallet."
            )
        case .onlyForSolana: ("This is a Solana keypair.", "Import it with --chain solana.")
        case .keystoreVersion: ("Only version 3 keystores are supported.", Self.exportKey)
        case .keystoreField(let name): ("The keystore's field \"\(name)\" is missing or invalid.", Self.useOriginal)
        case .keystoreAlgorithm:
            ("The keystore must use aes-128-ctr with scrypt or PBKDF2-HMAC-SHA256.", Self.exportKey)
        case .tooMuchMemory:
            ("The keystore requires more than \(KeyDerivation.mostMemoryBytes >> 30) GiB of memory.", Self.exportKey)
        case .tooMuchWork: ("The keystore would take too long to decrypt: \(KeyDerivation.workLimits).", Self.exportKey)
        case .wrongPassword:
            (
                "The password is wrong, or the keystore is damaged.",
                "Spaces and quotation marks count as part of the password. A trailing newline doesn't."
            )
        case .addressDisagrees: (#"The keystore's "address" doesn't match its key."#, Self.useOriginal)
        case .noMemory:
            ("There is not enough memory to read the key.", "Check the memory limits with free -m and ulimit -l.")
        }
    }

    /// How to move the money of a key that cannot be imported.
    package static let sweeping =
        "Move the funds instead: run renclave wallet new FILE and renclave wallet address FILE --chain CHAIN, "
        + "then use your old wallet app to send all the coins to that address."

    private static let formats =
        "--key-file accepts 64 hexadecimal digits, a version 3 keystore, or a Solana keypair as a list or in "
        + "base58. For a seed phrase, use --phrase-file."
    private static let useOriginal = "Use the original, unedited file, or a backup."
    private static let exportKey =
        "Export the private key with the program that created the keystore, and import that instead."
}
