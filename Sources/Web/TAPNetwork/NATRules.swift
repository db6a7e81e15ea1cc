// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The packet filter's table for one TAP interface. The guest can open connections to everything that the host reaches.
/// Others can only reach the guest through ports that the host forwards.
///
/// The table's comment records whether the host forwarded packets before the first such table, so that removing the
/// last one can restore that. It exists as long as the table: in the network namespace, until a restart.
package struct NATRules: Equatable, Sendable {
    /// The common prefix of our tables' names.
    package static let prefix = "renclave_"
    private static let mark = "made by renclave network up; net.ipv4.ip_forward was "

    let name: TAPName
    /// The host's address with its prefix length.
    let address: InterfaceAddress
    /// Whether packets were forwarded before.
    let wasForwarding: Bool

    /// Creates the rules for an interface.
    package init(name: TAPName, address: InterfaceAddress, wasForwarding: Bool) {
        self.name = name
        self.address = address
        self.wasForwarding = wasForwarding
    }

    /// The name of an interface's table, in the family `inet`.
    package static func table(of name: TAPName) -> String { prefix + name.text }

    /// Whether a table's name has our prefix.
    static func isTableName(_ name: String) -> Bool {
        name.utf8.starts(with: prefix.utf8) && TAPName(text: String(name.dropFirst(prefix.count))) != nil
    }

    /// The table in the packet filter's language, formatted as it prints it.
    ///
    /// An accept verdict only ends this table: other rules can still drop a packet. Packets from this host to itself
    /// keep their address.
    package var text: String {
        let network = "\(address.network)/\(address.prefixLength)"
        return """
            table inet \(Self.table(of: name)) {
            \tcomment "\(Self.mark)\(wasForwarding ? 1 : 0)"
            \tchain forward {
            \t\ttype filter hook forward priority filter; policy accept;
            \t\tiifname "\(name)" ip saddr \(network) accept
            \t\tiifname "\(name)" drop
            \t\toifname "\(name)" ct state established,related accept
            \t\toifname "\(name)" ct status dnat accept
            \t\toifname "\(name)" drop
            \t}
            \tchain postrouting {
            \t\ttype nat hook postrouting priority srcnat; policy accept;
            \t\toifname "lo" accept
            \t\tip saddr \(network) oifname != "\(name)" masquerade
            \t}
            }

            """
    }

    /// Whether a table printed by the packet filter is this one. If a program prints it differently, the table is just
    /// replaced once more.
    func isSame(as printed: String) -> Bool {
        Self.words(of: text) == Self.words(of: printed)
    }

    /// The words of each line, without empty lines.
    private static func words(of text: String) -> [[Substring]] {
        text.split(separator: "\n").map { $0.split { $0 == " " || $0 == "\t" } }.filter { !$0.isEmpty }
    }

    /// Whether packets were forwarded before, according to a printed table; nil if `up` did not create the table.
    static func wasForwarding(byTable printed: String) -> Bool? {
        for line in printed.split(separator: "\n") {
            let text = line.drop { $0 == " " || $0 == "\t" }
            if text.utf8.elementsEqual("comment \"\(mark)0\"".utf8) { return false }
            if text.utf8.elementsEqual("comment \"\(mark)1\"".utf8) { return true }
        }
        return nil
    }
}
