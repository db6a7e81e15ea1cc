// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Synchronization
import Testing

@testable import NitroAttestation

@Suite("known exchanges with a Nitro Security Module")
struct KnownExchangeTests {
    /// Answers the request of one exchange, and no other.
    private final class OneExchangeDevice: NSMDevice {
        private let exchange: KnownExchange

        init(_ exchange: KnownExchange) {
            self.exchange = exchange
        }

        func exchange(_ request: [UInt8]) throws(SecurityModuleError) -> [UInt8] {
            guard request == KnownExchange.bytes(exchange.requestHexadecimal) else { throw .absent }
            return KnownExchange.bytes(exchange.answerHexadecimal)
        }
    }

    @Test("a request has exactly the expected bytes", arguments: KnownExchange.all)
    func request(exchange: KnownExchange) throws {
        #expect(exchange.request.encoded == KnownExchange.bytes(exchange.requestHexadecimal))
        #expect(try NSMRequest(parsing: exchange.request.encoded) == exchange.request)
    }

    @Test("an answer is decoded as expected", arguments: KnownExchange.all)
    func answer(exchange: KnownExchange) throws {
        #expect(try NSMAnswer(parsing: KnownExchange.bytes(exchange.answerHexadecimal)) == exchange.answer)
    }

    @Test("the client sends the expected request and accepts its answer", arguments: KnownExchange.all)
    func client(exchange: KnownExchange) {
        let client = NSMClient(device: OneExchangeDevice(exchange))
        let outcomes: [(NSMRequest, SecurityModuleError?)] = [
            (.describeModule, outcome { () throws(SecurityModuleError) in _ = try client.describe() }),
            (.describeRegister(3), outcome { () throws(SecurityModuleError) in _ = try client.register(3) }),
            (.random, outcome { () throws(SecurityModuleError) in _ = try client.random() }),
        ]
        for (request, error) in outcomes {
            #expect(error == (request == exchange.request ? nil : .absent))
        }
    }

    private func outcome(_ body: () throws(SecurityModuleError) -> Void) -> SecurityModuleError? {
        do {
            try body()
            return nil
        } catch {
            return error
        }
    }
}
