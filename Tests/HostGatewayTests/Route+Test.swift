// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOHTTP1

@testable import Contract
@testable import HostGateway

extension Call {
    /// A call that exists only in tests.
    static func test(_ method: HTTPRequest.Method, _ path: String, access: Access = .gateway) -> Call {
        Call(
            method == .get ? .get : .post, path, "", answer: .document("text/plain"), access: access, roles: [],
            needsEntry: false)
    }
}

extension HTTPRequestHead {
    /// The head as the parser delivers it.
    init(_ method: HTTPRequest.Method, _ target: String, host: String?, _ fields: HTTPFields) {
        let headers = (host.map { [("Host", $0)] } ?? []) + fields.map { ($0.name.rawName, $0.value) }
        self.init(
            version: .http1_1, method: HTTPMethod(rawValue: method.rawValue), uri: target, headers: HTTPHeaders(headers)
        )
    }
}
