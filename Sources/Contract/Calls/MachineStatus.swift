// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What a server says about its stored state. Its identity signs it, so a locked enclave has one too.
package struct MachineStatus: Equatable, Sendable {
    /// A server's part in the grant.
    package enum Grant: String, CaseIterable, Sendable {
        case none
        /// The enclave is locked. The grant returns if the key arrives before ``Stored/freshUntil``.
        case stored
        /// The run has it, perhaps ended.
        case held
    }

    /// What both copies on the disk have.
    package struct Stored: Equatable, Sendable {
        /// The fingerprint.
        package var quorumKey: [UInt8]
        /// Of the newest approved manifest.
        package var manifestHash: [UInt8]
        package var manifestNonce: UInt32
        /// Of the newest rules that it has had, or the version that is void; 0 if it has had none.
        package var rulesVersion: Int64 = 0
        /// Of the rules whose text it stores; nil without any.
        package var rulesHash: [UInt8]?
        package var freezes = FreezeLog()
        /// Milliseconds since 1970; nil if the state gives neither key nor grant.
        package var freshUntil: Int64?

        /// Whether a freeze has stopped all signing.
        package var isFrozen: Bool { freezes.isFrozen }

        package init(quorumKey: [UInt8], manifestHash: [UInt8], manifestNonce: UInt32) {
            self.quorumKey = quorumKey
            self.manifestHash = manifestHash
            self.manifestNonce = manifestNonce
        }
    }

    /// Milliseconds since 1970.
    package let time: Int64
    /// As in the audit log; nil while the enclave is locked.
    package var run: [UInt8]?
    /// nil if the machine has no state that it can read.
    package var stored: Stored?
    package var grant = Grant.none
    /// The setting `AUTO_UNLOCK`.
    package var autoUnlock = false
    /// Whether this run got the key from the disk.
    package var hasUnlockedItself = false
    /// Whether it signs nothing until its gateway lets it resume.
    package var awaitsFloor = false
    package var isWritable = true
    /// Whether it has stored its own removal, and so signs no payment.
    package var isRemoved = false
    /// What is wrong with the state, and the way out.
    package var problem: String?

    package init(time: Int64) {
        self.time = time
    }
}

// MARK: As JSON

extension MachineStatus {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        let time = Field("time_ms", Whole<Int64>(), "The enclave's current time.")
        let run = Field(
            "run", Digits(16).optional,
            "The ID of this run: the enclave process, from start to stop. Absent while the enclave is locked.")
        let stored = Field(
            "stored", Object(StoredKeys.keys).optional, "The stored state. Absent if there is no readable state.")
        let grant = Field("grant", Choice<Grant>(), "`none`, `held`, or `stored` while the enclave is locked.")
        let autoUnlock = Field("auto_unlock", Truth(), "The value of the `AUTO_UNLOCK` setting.")
        let hasUnlockedItself = Field(
            "unlocked_itself", Truth(), "Whether this enclave process loaded the key from disk.")
        let awaitsFloor = Field(
            "awaits_floor", Truth(), "Whether the enclave is refusing to sign with `floor_unknown`.")
        let isWritable = Field("writable", Truth(), "Whether the last write succeeded.")
        let isRemoved = Field("removed", Truth().optional, "Present if the members have removed this machine.")
        let problem = Field("problem", Text().optional, "What is wrong with the state, and how to fix it.")
    }

    struct StoredKeys: FieldSet {
        static let keys = StoredKeys()

        let quorumKey = Field("quorum_key_fingerprint", Digits(32), "The key that the state belongs to.")
        let manifestHash = Field("manifest_hash", Digits(32), "The hash of the newest approved manifest.")
        let manifestNonce = Field("manifest_nonce", Whole<UInt32>(), "The nonce of the newest approved manifest.")
        let rulesVersion = Field(
            "rules_version", Whole<Int64>(), "The version of the newest rules, or the voided version.")
        let rulesHash = Field("rules_hash", Digits(32).optional, "The hash of the stored rules document.")
        let isFrozen = Field("frozen", Truth(), "Whether a freeze has stopped all signing.")
        let freezes = Field(
            "freeze_log", Object(FreezeLog.Keys.keys), "Everything the server knows about freezes.")
        let freshUntil = Field(
            "fresh_until_ms", Whole<Int64>().optional,
            "After this time, the key and the grant can no longer be restored from the state.")
    }

    /// Reads the text. Its signature is not verified.
    package init(text: [UInt8]) throws(RequestError) {
        try self.init(JSONBody(answer: text, Fields(Keys.keys)))
    }

    /// Reads the fields, also in the response of `GET /enclave/info`.
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        self.init(time: try body[keys.time])
        run = try body[keys.run]
        stored = try body[keys.stored].map { body throws(RequestError) in
            let keys = StoredKeys.keys
            var stored = try Stored(
                quorumKey: body[keys.quorumKey], manifestHash: body[keys.manifestHash],
                manifestNonce: body[keys.manifestNonce])
            stored.rulesVersion = try body[keys.rulesVersion]
            stored.rulesHash = try body[keys.rulesHash]
            stored.freezes = try FreezeLog(body[keys.freezes])
            stored.freshUntil = try body[keys.freshUntil]
            return stored
        }
        grant = try body[keys.grant]
        autoUnlock = try body[keys.autoUnlock]
        hasUnlockedItself = try body[keys.hasUnlockedItself]
        awaitsFloor = try body[keys.awaitsFloor]
        isWritable = try body[keys.isWritable]
        isRemoved = try body[keys.isRemoved] ?? false
        problem = try body[keys.problem]
    }

    /// What the machine signs.
    package var text: [UInt8] {
        var object = JSONObject()
        write(to: &object)
        return object.finished()
    }

    /// Writes the fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.time, time)
        if let run { object.write(keys.run, run) }
        if let stored {
            object.write(keys.stored) { object in
                let keys = StoredKeys.keys
                object.write(keys.quorumKey, stored.quorumKey)
                object.write(keys.manifestHash, stored.manifestHash)
                object.write(keys.manifestNonce, stored.manifestNonce)
                object.write(keys.rulesVersion, stored.rulesVersion)
                if let hash = stored.rulesHash { object.write(keys.rulesHash, hash) }
                object.write(keys.isFrozen, stored.isFrozen)
                object.write(keys.freezes) { stored.freezes.write(to: &$0) }
                object.write(keys.freshUntil, stored.freshUntil)
            }
        }
        object.write(keys.grant, grant)
        object.write(keys.autoUnlock, autoUnlock)
        object.write(keys.hasUnlockedItself, hasUnlockedItself)
        object.write(keys.awaitsFloor, awaitsFloor)
        object.write(keys.isWritable, isWritable)
        object.write(keys.isRemoved, isRemoved ? true : nil)
        object.write(keys.problem, problem)
    }
}
