// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Attestation
import GatewayAccess
import Primitives
import TextFormats

/// Which attestation documents are accepted: the same options on every command that verifies a document.
package struct AttestationOptions: AttestationChoices, ParsableArguments {
    @Option(
        parsing: .singleValue,
        help: ArgumentHelp(
            "Trust this root certificate (PEM or DER) instead of AWS's. Can be repeated.",
            valueName: "file"),
        completion: .file()
    )
    package var root: [String] = []

    @Option(
        help: ArgumentHelp(
            "Accept only documents that match a policy file: measurements, max_age_seconds, roots.", valueName: "file"),
        completion: .file()
    )
    package var policy: String?

    /// All files that are read.
    package var files: [String?] { root + [policy] }

    /// Creates it without values, as the parser requires.
    package init() {}
}
