// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOHTTP1
import NodeAccess
import SignerAPI
import Tables
import TextFormats
import URLText

/// Refuses the query parameters and headers that the signer doesn't read, if a client could rely on them.
///
/// The query of a `POST` may have only what is known to be harmless. Proxies add headers of their own, so those are
/// refused only by name.
enum UnreadOptions {
    /// For tracing, caches, and a proxy's authentication.
    private static let harmless: Set<String> = [
        "", "t", "ts", "timestamp", "cb", "nocache", "cachebust", "cachebuster", "requestid", "correlationid", "spanid",
        "client", "clientid", "app", "service", "apikey", "accesstoken", "pretty", "v",
    ]
    private static let harmlessPrefixes = ["trace", "utm"]
    /// These ask that nothing is paid.
    private static let rehearsals: Set<String> = [
        "dryrun", "simulate", "simulation", "preview", "validateonly", "checkonly", "testmode", "sandbox",
    ]
    private static let paymentFields: Set<String> = [
        "chain", "chainid", "network", "wallet", "walletname", "from", "to", "towallet", "address", "recipient",
        "amount", "asset", "currency", "symbol", "memo", "destinationtag", "maxfee", "gasprice", "executeat",
    ]
    private static let methodOverrides = ["httpmethodoverride", "httpmethod", "methodoverride"]
    private static let hint = "put a payment's fields in the JSON body; for a dry run, use POST payments/check"

    /// A name without its case, its punctuation, and the prefixes `X-` and `Renclave-`.
    static func plain(_ name: String) -> String {
        String(name.lowercased().trimmingPrefix("x-").trimmingPrefix("renclave-")).lettersAndDigits
    }

    static func refuse(query: Substring, headers: HTTPHeaders, on call: SignerCall) throws(RequestError) {
        switch call {
        case .upcheck, .healthcheck, .ready, .metrics, .openAPI:
            // These decide nothing.
            return
        case .list, .events, .sweepProgress, .deposit(.address), .deposit(.list), .deposit(.proofs):
            // These read their own queries.
            return
        case .show, .balances, .budgets, .publicKeys, .deposit(.show), .deposit(.status):
            // The client would take the response for one that is filtered.
            guard let filter = parameters(in: query).first(where: { paymentFields.contains($0.name) }) else { return }
            throw RequestError(
                .unknownField, message: "This call can't filter by \(filter.name).",
                hint: "remove the query parameter, and filter the response")
        case .rpc, .pay, .cancel, .check, .announce, .cancelList, .removeRows, .sweep, .confirm, .recover, .wallet,
            .signBatch, .signBytes, .deposit:
            guard parameters(in: query).allSatisfy({ isHarmless($0.name, $0.value) }) else {
                throw RequestError(
                    .unknownField, message: "This call doesn't accept query parameters. Nothing was done.", hint: hint)
            }
            // Only a name from the lists above gets into the error.
            for (name, value) in headers where decides(plain(name), value) {
                throw RequestError(
                    .unknownField, message: "The signer can't honor the \(plain(name)) header. Nothing was done.",
                    hint: hint)
            }
        }
    }

    /// The same for the body of a call that has no fields.
    static func refuse(unreadBody body: [UInt8]) throws(RequestError) {
        guard let members = try? JSONNode(body: body).object().written else { return }
        for (name, value) in members where decides(plain(name), String(decoding: value?.bytes ?? [], as: UTF8.self)) {
            throw RequestError(
                .unknownField, message: "This call can't honor the \(plain(name)) field. Nothing was done.",
                hint: "send an empty body")
        }
    }

    private static func parameters(in query: Substring) -> [(name: String, value: String)] {
        query.split(separator: "&").map { pair in
            let name = pair.prefix { $0 != "=" }
            return (plain(name.percentDecoded ?? String(name)), String(pair[name.endIndex...].dropFirst()))
        }
    }

    private static func isHarmless(_ name: String, _ value: String) -> Bool {
        if rehearsals.contains(name) { return isOff(value) }
        return harmless.contains(name) || harmlessPrefixes.contains { name.hasPrefix($0) }
    }

    private static func decides(_ name: String, _ value: String) -> Bool {
        if rehearsals.contains(name) { return !isOff(value) }
        if methodOverrides.contains(name) { return value.uppercased() != "POST" }
        if name == "prefer" { return rehearsals.contains { value.lettersAndDigits.contains($0) } }
        // HTTP's own `From` header is an email address.
        if name == "from" { return !value.contains("@") }
        return paymentFields.contains(name)
    }

    private static func isOff(_ value: String) -> Bool { ["false", "0", "no"].contains(value.lowercased()) }
}
