// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CWordlists
package import Protocol

/// The ten lists, in the order in which validation tries them.
package struct WordlistLibrary: Sendable {
    package let lists: [Wordlist]

    /// Builds the look-up tables of all lists; takes a few milliseconds.
    package init() {
        lists = SeedLanguage.allCases.map(Self.list)
    }

    /// Builds the look-up table of one list.
    package static func list(of language: SeedLanguage) -> Wordlist {
        Wordlist(language: language, words: words(of: language))
    }

    /// The list of a language.
    package subscript(language: SeedLanguage) -> Wordlist {
        lists[SeedLanguage.allCases.firstIndex(of: language) ?? 0]
    }

    /// Without the final line feed.
    private static func words(of language: SeedLanguage) -> [UInt8] {
        // The embedded text is constant, and ends with a zero byte.
        Array(unsafe String(cString: embedded(language)).utf8.dropLast())
    }

    private static func embedded(_ language: SeedLanguage) -> UnsafePointer<UInt8> {
        switch language {
        case .english: unsafe renclave_words_english()
        case .japanese: unsafe renclave_words_japanese()
        case .korean: unsafe renclave_words_korean()
        case .spanish: unsafe renclave_words_spanish()
        case .chineseSimplified: unsafe renclave_words_chinese_simplified()
        case .chineseTraditional: unsafe renclave_words_chinese_traditional()
        case .french: unsafe renclave_words_french()
        case .italian: unsafe renclave_words_italian()
        case .czech: unsafe renclave_words_czech()
        case .portuguese: unsafe renclave_words_portuguese()
        }
    }

    /// SHA-256 of each list as published, including the final line feed; the self-test compares it.
    package static func publishedDigest(of language: SeedLanguage) -> StaticString {
        switch language {
        case .english: "2f5eed53a4727b4bf8880d8f3f199efc90e58503646d9ff8eff3a2ed3b24dbda"
        case .japanese: "2eed0aef492291e061633d7ad8117f1a2b03eb80a29d0e4e3117ac2528d05ffd"
        case .korean: "9e95f86c167de88f450f0aaf89e87f6624a57f973c67b516e338e8e8b8897f60"
        case .spanish: "46846a5a0139d1e3cb77293e521c2865f7bcdb82c44e8d0a06a2cd0ecba48c0b"
        case .chineseSimplified: "5c5942792bd8340cb8b27cd592f1015edf56a8c5b26276ee18a482428e7c5726"
        case .chineseTraditional: "417b26b3d8500a4ae3d59717d7011952db6fc2fb84b807f3f94ac734e89c1b5f"
        case .french: "ebc3959ab7801a1df6bac4fa7d970652f1df76b683cd2f4003c941c63d517e59"
        case .italian: "d392c49fdb700a24cd1fceb237c1f65dcc128f6b34a8aacb58b59384b5c648c2"
        case .czech: "7e80e161c3e93d9554c2efb78d4e3cebf8fc727e9c52e03b83b94406bdcc95fc"
        case .portuguese: "2685e9c194c82ae67e10ba59d9ea5345a23dc093e92276fc5361f6667d79cd3f"
        }
    }
}
