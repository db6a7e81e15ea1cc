// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// `POST /enclave/generate-attestation`.
package enum GenerateAttestation {
    /// The declaration.
    package static let call = Call(
        .post, "/enclave/generate-attestation",
        "Returns a signed document that attests to what is running in the enclave.",
        body: .optional(Fields(request)), sample: #"'{"nonce":"00ff"}'"#,
        answer: .wrapped("GenerateAttestationResponse", Fields(answer)),
        reasons: [.wrongState, .manifestMismatch, .measurementMismatch],
        roles: [.mnemonic, .seed, .member, .peer], needsEntry: false)

    /// The request.
    static let request = Request()
    /// The answer.
    package static let answer = Answer()

    /// The request.
    package struct Request: FieldSet {
        let manifestHash = Field(
            "manifest_hash", Bytes("a hash", 32, or: 0).optional,
            "The hash of the manifest that the enclave must hold. If absent, empty or 32 zeros, it is not checked.")
        let registers = Field(
            "pcr_values", List(GenerateAttestation.register, 4...4).optional,
            "The expected PCR0 to PCR3, instead of `pcr0` to `pcr3`. An empty one matches any value.")
        let register0 = GenerateAttestation.register(0)
        let register1 = GenerateAttestation.register(1)
        let register2 = GenerateAttestation.register(2)
        let register3 = GenerateAttestation.register(3)
        let nonce = Field(
            "nonce", Bytes("a nonce", Limits.attestationNonceBytes).optional, "Included in the document.")

        /// PCR0 to PCR3 as separate fields.
        var named: [Field<Maybe<Bytes>>] { [register0, register1, register2, register3] }

        package static let combinations: [Fields.Combination] = [
            .init(lacks: ["pcr_values"]), .init(lacks: ["pcr0", "pcr1", "pcr2", "pcr3"]),
        ]
    }

    private static let register = Bytes("a register", Limits.registerBytes, or: 0)

    private static func register(_ index: Int) -> Field<Maybe<Bytes>> {
        Field("pcr\(index)", register.optional, "The expected PCR\(index).")
    }

    /// The answer.
    package struct Answer: FieldSet {
        package let document = Field(
            "attestation_doc", Bytes("a document", Limits.attestationDocumentBytes),
            "The document, a COSE_Sign1 structure.")
    }
}

extension AttestationRequest: BodyOfCall {
    private static var keys: GenerateAttestation.Request { GenerateAttestation.request }

    /// Reads a body. Absent and empty values are not compared with those of the enclave.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let body = try JSONBody(bytes, GenerateAttestation.call.request)
        // Clients often send zeros for an unknown hash; no manifest has this hash.
        let hash = try body[Self.keys.manifestHash].flatMap { $0.allSatisfy { $0 == 0 } ? nil : $0 }
        self.init(manifestHash: hash, registers: try Self.registers(body), nonce: try body[Self.keys.nonce])
    }

    /// Four registers from a list or from separate fields, or none.
    private static func registers(_ body: JSONBody) throws(RequestError) -> [[UInt8]] {
        let named = Self.keys.named.first { body.has($0) }
        if let list = try body[Self.keys.registers] {
            guard let named else { return list }
            throw RequestError(
                .outOfRange, field: named.name,
                message: "The field \"\(named.name)\" cannot be combined with \"\(Self.keys.registers.name)\".")
        }
        guard named != nil else { return [] }
        var registers: [[UInt8]] = []
        for field in Self.keys.named { registers.append(try body[field] ?? []) }
        return registers
    }

    /// The name that the client used for a field: registers can be separate fields.
    package static func name(of field: String, in bytes: [UInt8]) -> String {
        guard let index = Self.keys.named.indices.first(where: { field == "\(Self.keys.registers.name)[\($0)]" }),
            let body = try? JSONBody(bytes, GenerateAttestation.call.request), body.has(Self.keys.named[index])
        else { return field }
        return Self.keys.named[index].name
    }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(Self.keys.manifestHash, manifestHash)
        object.write(Self.keys.registers, registers.isEmpty ? nil : registers)
        object.write(Self.keys.nonce, nonce)
    }
}
