// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import TextFormats

/// The machines of a quorum key, what each stores, and what is outstanding of a removal.
struct MachinesPage {
    static let takesNothingBack =
        """
        Removing a machine doesn't revoke anything it already had. If it may have been compromised, move the funds \
        to a new key.
        """

    private let delivery: MachineDelivery
    private let present: CheckedManifest

    init(_ delivery: MachineDelivery) {
        self.delivery = delivery
        present = delivery.file.present.manifest.checked
    }

    /// Whether every machine has signed for the present manifest, and no removal is outstanding.
    var isSettled: Bool {
        if let removal = delivery.removal, !removal.isComplete { return false }
        return present.machines.allSatisfy { delivery.hasSigned($0, for: [present]) }
    }

    /// Whether a machine has not signed, or one was removed.
    var needsAttention: Bool { !isSettled || delivery.removal != nil }

    /// Adds the rows for a person.
    func add(to rows: inout LabelledLines) {
        rows.add("Machines", all: present.machines.flatMap(lines))
        guard let removal = delivery.removal else { return }
        rows.add("Removed", "\(removal.removed.names): \(removal.isComplete ? "complete" : "NOT COMPLETE")")
        if !removal.machines.isEmpty {
            rows.addBelow("machines that haven't confirmed the removal: \(removal.machines.names)")
        }
        if !removal.members.isEmpty {
            let names = removal.members.map(\.quoted).joined(separator: ", ")
            rows.addBelow("members who may not have the new file: \(names). Ask them to run renclave approve")
        }
        for proven in delivery.roll.removed where !proven.holdsNothing && !proven.servesOtherKey(than: present) {
            rows.addBelow(
                "\(proven.machine.name.quoted) is still running. On that machine, run: sudo renclave server forget")
        }
    }

    /// Says what is left to do.
    ///
    /// - Parameter file: the end of the command in the hint.
    func remark(file: String, on output: CommandOutput) {
        if let failure = delivery.failure {
            output.remark("Warning: No machine has signed the list. \(failure.sentence)")
        }
        if delivery.removal != nil { output.remark(Self.takesNothingBack) }
        if !isSettled {
            output.remark(
                """
                If a machine has a newer manifest than yours, get the latest quorum file from a member. Once all \
                machines are running and list each other in PEERS, run: renclave ceremony machines\(file)
                """)
        }
    }

    private func lines(of machine: Machine) -> [String] {
        let name = machine.name.quoted
        guard let proven = status(of: machine) else { return ["\(name): NO RESPONSE"] }
        let problem = [proven.status.problem].compactMap(\.self)
        guard let stored = proven.stored(for: present) else {
            let waits = proven.hasBooted && proven.status.run == nil && proven.status.stored == nil
            let advice = waits ? " and is waiting for it; restart its enclave so that it can sign" : ""
            return ["\(name): stores nothing for this key\(advice)"] + problem
        }
        let state = proven.status.run == nil ? "locked" : "has the key"
        let mark = stored.manifestHash == present.hash ? "" : ", WHICH ISN'T THE CURRENT ONE IN YOUR QUORUM FILE"
        return ["\(name): \(state), stores manifest \(stored.manifestNonce)\(mark)"] + problem
    }

    private func status(of machine: Machine) -> ProvenMachine? {
        delivery.roll.proven.first { $0.machine == machine }
    }

    /// For a script.
    var json: String {
        JSONValue.fields([
            "level": .string(present.level.name), "manifest_hash": .hex(present.hash),
            "machines": .array(present.machines.map { fields(of: $0) }),
            "removal": delivery.removal.map { Self.fields(of: $0) } ?? .null,
        ]).line
    }

    private func fields(of machine: Machine) -> JSONValue {
        let status = status(of: machine).flatMap { try? JSONValue(parsing: $0.status.text) }
        return .fields([
            "name": .string(machine.name), "sha256": .hex(machine.root.bytes),
            "signed": .bool(delivery.hasSigned(machine, for: [present])), "status": status ?? .null,
        ])
    }

    private static func fields(of removal: MachineDelivery.Removal) -> JSONValue {
        .fields([
            "removed": .array(removal.removed.map { .string($0.name) }), "complete": .bool(removal.isComplete),
            "outstanding_machines": .array(removal.machines.map { .string($0.name) }),
            "outstanding_members": .array(removal.members.map { .string($0) }),
        ])
    }
}
