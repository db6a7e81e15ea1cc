// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization
import Testing

@testable import TAPNetwork

/// A system in memory: interfaces, addresses, forwarding and packet filter tables.
final class TAPDeviceTrialHost: TAPHost {
    /// Everything that `up` and `down` could change.
    struct Content: Equatable {
        var links: [String: TAPLink] = [:]
        var addresses: [TAPNeighbour] = []
        var isForwarding = false
        var tables: [String: String] = [:]
    }

    private struct State {
        var content: Content
        /// The calls that fail, with their errors.
        var failures: [TAPCall: TAPError] = [:]
        var rulesFailure: TAPError?
        /// An error when forwarding is set, although the check before it succeeds.
        var lateFailure: TAPError?
        var isLocked = false
        /// The calls that were made without the lock.
        var unlockedCalls: Set<TAPCall> = []
        var readTables: Set<String> = []
        /// Tables that disappear as soon as they are listed.
        var fleetingTables: Set<String> = []
        var nextIndex: Int32 = 10
    }

    private let state: Mutex<State>

    init(_ content: Content = Content()) {
        state = Mutex(State(content: content))
    }

    var content: Content { state.withLock { $0.content } }

    /// Makes a call fail from now on.
    func fail(_ call: TAPCall, with error: TAPError) {
        state.withLock { $0.failures[call] = error }
    }

    /// Makes setting the forwarding fail from now on, although the check before it succeeds.
    func failSettingForwarding(with error: TAPError) {
        state.withLock { $0.lateFailure = error }
    }

    /// The calls that were made without the lock.
    var unlockedCalls: Set<TAPCall> { state.withLock { $0.unlockedCalls } }

    /// The tables whose content was read.
    var readTables: Set<String> { state.withLock { $0.readTables } }

    /// Removes a table between two calls, as another program could.
    func loseTable(_ name: String) {
        state.withLock { state in _ = state.fleetingTables.insert(name) }
    }

    /// Holds the lock, as another process could.
    func keepLocked() {
        state.withLock { $0.isLocked = true }
    }

    func locked<Value>(_ body: () throws(TAPError) -> Value) throws(TAPError) -> Value {
        let isFree = state.withLock { state in
            defer { state.isLocked = true }
            return !state.isLocked
        }
        guard isFree else { throw .busy }
        defer { state.withLock { $0.isLocked = false } }
        return try body()
    }

    /// Makes the packet filter fail from now on, or work again.
    func failRules(with error: TAPError?) {
        state.withLock { $0.rulesFailure = error }
    }

    private func change<Value>(
        _ call: TAPCall, _ body: (inout State) throws(TAPError) -> Value
    ) throws(TAPError) -> Value {
        let result: Result<Value, TAPError> = state.withLock { state in
            if !state.isLocked { state.unlockedCalls.insert(call) }
            if let error = state.failures[call] { return .failure(error) }
            if call == .runningRuleProgram, let error = state.rulesFailure { return .failure(error) }
            do throws(TAPError) {
                return .success(try body(&state))
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }

    func link(_ name: InterfaceName) throws(TAPError) -> TAPLink? {
        try change(.readingInterface) { $0.content.links[name.text] }
    }

    func addresses() throws(TAPError) -> [TAPNeighbour] {
        try change(.readingAddresses) { $0.content.addresses }
    }

    func makeTAP(_ name: InterfaceName, owner: UInt32?, alias: String) throws(TAPError) {
        try change(.makingInterface) { state throws(TAPError) in
            guard state.content.links[name.text] == nil else { throw .failed(.makingInterface, errno: 16) }
            state.content.links[name.text] = .trial(index: state.nextIndex, kind: .tap(owner: owner), alias: alias)
            state.nextIndex += 1
        }
    }

    func setAlias(_ alias: String, of index: Int32) throws(TAPError) {
        try change(.settingAlias) { state in
            for (name, link) in state.content.links where link.index == index {
                state.content.links[name] = .trial(index: index, kind: link.kind, alias: alias, isUp: link.isUp)
            }
        }
    }

    func add(_ address: InterfaceAddress, to index: Int32) throws(TAPError) {
        try change(.addingAddress) { state in
            let name = state.content.links.first { $0.value.index == index }?.key ?? ""
            state.content.addresses.append(TAPNeighbour(index: index, interface: name, address: address))
        }
    }

    func switchOn(_ index: Int32) throws(TAPError) {
        try change(.switchingOn) { state in
            for (name, link) in state.content.links where link.index == index {
                state.content.links[name] = .trial(index: index, kind: link.kind, alias: link.alias, isUp: true)
            }
        }
    }

    func removeLink(_ index: Int32) throws(TAPError) {
        try change(.removingInterface) { state in
            state.content.links = state.content.links.filter { $0.value.index != index }
            state.content.addresses.removeAll { $0.index == index }
        }
    }

    func isForwarding() throws(TAPError) -> Bool {
        try change(.readingForwarding) { $0.content.isForwarding }
    }

    func checkForwardingIsOurs() throws(TAPError) {
        if let error = state.withLock({ $0.failures[.settingForwarding] }) { throw error }
    }

    func setForwarding(_ isOn: Bool) throws(TAPError) {
        try change(.settingForwarding) { state throws(TAPError) in
            if let error = state.lateFailure { throw error }
            state.content.isForwarding = isOn
        }
    }

    func ruleTables() throws(TAPError) -> [String] {
        try change(.runningRuleProgram) { state in
            defer { for name in state.fleetingTables { state.content.tables[name] = nil } }
            return state.content.tables.keys.sorted()
        }
    }

    func ruleTable(_ name: String) throws(TAPError) -> String {
        try change(.runningRuleProgram) { state throws(TAPError) in
            state.readTables.insert(name)
            guard let text = state.content.tables[name] else { throw .ruleProgramFailed("No such file or directory") }
            return text
        }
    }

    func replaceRuleTable(_ name: String, with text: String) throws(TAPError) {
        try change(.runningRuleProgram) { $0.content.tables[name] = text }
    }

    func removeRuleTable(_ name: String) throws(TAPError) {
        try change(.runningRuleProgram) { $0.content.tables[name] = nil }
    }
}

extension TAPLink {
    static func trial(
        index: Int32 = 7,
        kind: Kind = .tap(owner: nil),
        alias: String = TAPLink.mark,
        isUp: Bool = false
    ) -> TAPLink {
        TAPLink(
            index: index, kind: kind, alias: alias, isUp: isUp, hasCarrier: false, mtu: 1500, receivedBytes: 0,
            sentBytes: 0)
    }
}

/// Shared test values.
enum TAPDeviceTrial {
    static func name(_ text: String = "tap0") throws -> TAPName { try #require(TAPName(text: text)) }

    static func address(_ text: String) throws -> InterfaceAddress { try #require(InterfaceAddress(text: text)) }

    static func settings(
        _ name: String = "tap0",
        _ address: String = "192.168.100.1/24",
        guest: String = "192.168.100.2",
        owner: UInt32? = nil,
        hasNAT: Bool = false
    ) throws -> TAPSettings {
        try TAPSettings(
            name: Self.name(name), address: Self.address(address), guest: #require(IPAddress(text: guest)),
            owner: owner, hasNAT: hasNAT)
    }
}
