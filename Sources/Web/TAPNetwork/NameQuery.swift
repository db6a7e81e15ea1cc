// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Asks name servers over UDP for the IPv4 addresses of a name.
package struct NameQuery: Sendable {
    package let hostName: HostName
    /// In the order in which they are asked.
    package let servers: [Endpoint]

    package init(hostName: HostName, servers: [Endpoint]) {
        self.hostName = hostName
        self.servers = servers
    }

    /// Blocks the caller until there is a result, or until the deadline. If a server cannot be reached, fails or
    /// refuses, the next one is asked. The same happens after a silent server's share of the remaining time, but its
    /// answer still counts. A missing name or address is also a result.
    package func run(until deadline: Deadline) -> NameReport {
        let start = ContinuousClock.now
        let question = outcome(until: deadline)
        let duration = start.duration(to: .now)
        return switch question?.outcome ?? .failure(.noNameServer) {
        case .success(let addresses):
            NameReport(
                hostName: hostName, server: question?.server, addresses: addresses, duration: duration, failure: nil)
        case .failure(let failure):
            NameReport(
                hostName: hostName, server: question?.server, addresses: [], duration: duration, failure: failure)
        }
    }

    /// The question that decided the result, otherwise the last one; nil if there is no server.
    private func outcome(until deadline: Deadline) -> NameQuestion? {
        var questions: [NameQuestion] = []
        for (index, server) in servers.enumerated() {
            guard index == 0 || deadline.remaining > .zero else { break }
            questions.append(NameQuestion(hostName, to: server))
            let rest = servers.count - index
            if let answered = Self.wait(for: &questions, until: deadline.share(of: rest), isLast: rest == 1) {
                return answered
            }
        }
        return questions.last
    }

    /// Waits until a question is decided, or until it is time for the next one: then nil.
    private static func wait(
        for questions: inout [NameQuestion], until deadline: Deadline, isLast: Bool
    ) -> NameQuestion? {
        while isLast || questions.last?.socket != nil {
            let open = questions.indices.filter { questions[$0].socket != nil }
            guard !open.isEmpty else { return nil }
            let ready = ProbeSocket.ready(open.compactMap { questions[$0].socket }, for: .input, until: deadline)
            guard !ready.isEmpty else { return nil }
            for index in ready.map({ open[$0] }) {
                questions[index].read()
                if questions[index].isDecided { return questions[index] }
            }
        }
        return nil
    }
}

/// A question to one server.
private struct NameQuestion {
    let server: Endpoint
    private let message: DomainMessage
    /// The socket, as long as an answer may still arrive.
    private(set) var socket: ProbeSocket?
    private(set) var outcome = Result<[IPAddress], ProbeFailure>.failure(.timedOut)

    /// Sends the question.
    init(_ hostName: HostName, to server: Endpoint) {
        self.server = server
        message = DomainMessage(identifier: .random(in: 0...UInt16.max), hostName: hostName)
        do throws(ProbeFailure) {
            let socket = try ProbeSocket.datagram(to: server)
            _ = try socket.send(message.question)
            self.socket = socket
        } catch {
            outcome = .failure(error)
        }
    }

    /// Whether the answer is final, so that no other server needs to be asked.
    var isDecided: Bool {
        switch outcome {
        case .success, .failure(.nameServerRefusal(code: 3)), .failure(.noAddress), .failure(.truncatedAnswer): true
        case .failure: false
        }
    }

    /// Reads received messages. An invalid answer is ignored, because anyone may have sent it; it is reported only if
    /// nothing better arrives.
    mutating func read() {
        guard let socket else { return }
        do throws(ProbeFailure) {
            if let bytes = try socket.receive(limit: 4096) { take(bytes) }
            if self.socket != nil, let failure = socket.takeFailure() { throw failure }
        } catch {
            outcome = .failure(error)
            self.socket = nil
        }
    }

    private mutating func take(_ bytes: [UInt8]) {
        do throws(DomainMessageFault) {
            let answer = try message.answer(in: bytes)
            outcome =
                if answer.code != 0 {
                    .failure(.nameServerRefusal(code: answer.code))
                } else if answer.addresses.isEmpty {
                    .failure(answer.isTruncated ? .truncatedAnswer : .noAddress)
                } else {
                    .success(answer.addresses)
                }
            socket = nil
        } catch {
            outcome = .failure(.badNameAnswer(error))
        }
    }
}
