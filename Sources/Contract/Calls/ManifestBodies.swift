// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol

extension BootStandardRequest: BodyOfCall {
    /// Reads a body. The manifest and the commitments are passed on unchanged: only the enclave reads them.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let (body, keys) = (try JSONBody(bytes, BootStandard.call.request), ManifestKeys.request)
        self.init(
            manifestEnvelope: try body[keys.envelope],
            commitments: try body[keys.commitments].map { CommitmentsText(json: $0) },
            expectedManifest: try body[keys.hash])
    }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(ManifestKeys.request.envelope, manifestEnvelope)
        object.write(ManifestKeys.request.commitments, commitments?.json)
        object.write(ManifestKeys.request.hash, expectedManifest)
    }
}

extension ShareManifestRequest: BodyOfCall {
    /// Reads a body, which has the same fields as for `boot-standard`.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        try self.init(JSONBody(bytes, ShareManifest.call.request))
    }

    /// Reads the fields, also in the answer of `GET /enclave/manifest`.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = ManifestKeys.request
        self.init(
            manifestEnvelope: try body[keys.envelope],
            commitments: try body[keys.commitments].map { CommitmentsText(json: $0) },
            expectedManifest: try body[keys.hash])
    }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(ManifestKeys.request.envelope, manifestEnvelope)
        object.write(ManifestKeys.request.commitments, commitments?.json)
        object.write(ManifestKeys.request.hash, expectedManifest)
    }
}
