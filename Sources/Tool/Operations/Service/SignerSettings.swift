// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Session

/// The file `NAME.conf` of a signer's service. It's the only record of the settings, so a change keeps all lines and
/// options that it doesn't name.
package struct SignerSettings: Sendable {
    private static let mark = "# Managed by \"renclave service\""
    private static let heading = "\(mark), which keeps the variables and options that you add."
    private static let argumentsName = "ARGUMENTS"

    private var file: UnitSettings
    /// What follows `renclave signer`.
    package private(set) var arguments: [String] = []
    /// Whether the command has never written this file.
    package let isHandMade: Bool

    /// The settings of a new service.
    package init() {
        file = UnitSettings(text: Self.heading)
        isHandMade = false
    }

    /// - Throws: ``CommandFailure`` for the forms that systemd might read differently. It repeats no value.
    package init(text: String) throws(CommandFailure) {
        isHandMade = !text.split(whereSeparator: \.isNewline).contains { $0.hasPrefix(Self.mark) }
        file = UnitSettings(text: isHandMade ? "\(Self.heading)\n\(text)" : text)
        let isPlain = file.isOneLineEach && file.written(ServiceRequest.nodeVariable)?.contains("\\") != true
        guard isPlain, let words = Self.words(in: file.written(Self.argumentsName) ?? "") else { throw Self.unreadable }
        arguments = words
    }

    private static var unreadable: CommandFailure {
        .failed(
            "The service's settings have a backslash or a quotation mark that this command can't keep. Nothing was "
                + "changed.",
            hint: "Write each variable on one line, and put only plain double quotes around an option's value.")
    }

    /// The contents of the file.
    package func text() throws(CommandFailure) -> String {
        var written = file
        let quoted = arguments.map { $0.isEmpty || $0.contains(where: \.isWhitespace) ? "\"\($0)\"" : $0 }
        written[Self.argumentsName] = quoted.joined(separator: " ")
        guard try Self(text: written.text).arguments == arguments else { throw Self.unreadable }
        return written.text
    }

    /// A variable; nil if it's missing or empty.
    package subscript(name: String) -> String? {
        get { file.written(name) }
        set { file[name] = newValue }
    }

    /// The words before the first option.
    package var wallets: [String] {
        get { Array(arguments.prefix { !$0.hasPrefix("-") }) }
        set { arguments = newValue + arguments.drop { !$0.hasPrefix("-") } }
    }

    /// The values of an option such as `--sweep-at`.
    package func values(of option: String) -> [String] {
        zip([""] + arguments, arguments).compactMap { before, word -> String? in
            if before == option { return word }
            return word.hasPrefix("\(option)=") ? String(word.dropFirst(option.count + 1)) : nil
        }
    }

    /// Replaces all values of an option.
    package mutating func set(_ option: String, to values: [String]) {
        let kept = zip([""] + arguments, arguments).filter { before, word in
            before != option && word != option && !word.hasPrefix("\(option)=")
        }
        arguments = kept.map(\.1) + values.flatMap { [option, $0] }
    }

    mutating func set(flag: String, isOn: Bool) {
        arguments = arguments.filter { $0 != flag } + (isOn ? [flag] : [])
    }

    /// Splits a text as systemd splits `$ARGUMENTS`; nil for a backslash or an open quotation.
    private static func words(in text: String) -> [String]? {
        var words: [String] = []
        var word: String?
        var quote: Character?
        for letter in text {
            if letter == "\\" { return nil }
            if letter == quote {
                quote = nil
            } else if quote == nil, letter == "\"" || letter == "'" {
                quote = letter
                word = word ?? ""
            } else if quote == nil, letter.isWhitespace {
                if let word { words.append(word) }
                word = nil
            } else {
                word = (word ?? "") + String(letter)
            }
        }
        if let word { words.append(word) }
        return quote == nil ? words : nil
    }
}
