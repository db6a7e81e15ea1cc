// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPTypes
import NIOHTTP1

// The refusals of a connection itself, before any route.
extension Refusal {
    private static let headerLimit = "\(ConventionsConfiguration.headerBytes / 1024) KiB"

    /// RFC 9112, section 3.
    static let targetTooLong = Refusal(
        .uriTooLong, "headers_too_large", "The request URL is longer than \(headerLimit).")

    static let tooManyConnections = Refusal(
        RequestError(.busy, message: "Too many clients are connected; try again soon."))

    static let tooMuchWaits = Refusal(
        RequestError(.busy, message: "Too much data is waiting to be read; try again soon."))

    static let notAnswered = Refusal(
        .gatewayTimeout, "request_timeout", "The request timed out before the gateway could respond.")

    /// The client's fault: RFC 9110, section 15.5.9.
    static let notComplete = Refusal(
        .requestTimeout, "request_timeout", "Timed out waiting for the client to send the complete request.")

    /// For input that the parser or ``RequestReader`` could not read.
    init(unreadable error: any Error) {
        switch error {
        case let refusal as Refusal: self = refusal
        case let error as HTTPParserError where error == .headerOverflow:
            self.init(
                RequestError(
                    .headersTooLarge, message: "The request's headers are larger than \(Self.headerLimit)."))
        default: self.init(RequestError(.badRequest, message: "The request is not valid HTTP (RFC 9112)."))
        }
    }
}
