// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

/// Writes `docs/reference/signer-calls.md` from the declarations.
enum SignerReferencePage {
    static var text: String {
        let introduction = """
            # The signer's calls

            <!-- Generated from Sources/Payments/SignerAPI by "make snapshots". -->

            These are the calls and fields of [the signer's API](signer.md). The roles are those
            of [the signer's tokens](../operating/signer-access.md).
            """
        let queries = SignerCall.allCases.map(\.declaration).filter { !$0.query.all.isEmpty }.map(query)
        let parts = [introduction, calls] + queries + ["## Objects"] + SignerOpenAPI.objects.map(object) + [reasons]
        return parts.joined(separator: "\n\n") + "\n"
    }

    private static var calls: String {
        let rows = SignerCall.allCases.map(\.declaration).map { call in
            [
                name(of: call), call.summary, call.roles?.map(\.rawValue).joined(separator: ", ") ?? "no token",
                link(to: call.request), link(to: call.response),
            ]
        }
        return "## Calls\n\n" + table(["call", "effect", "roles", "request", "response"], rows)
    }

    private static func query(of call: SignerCall.Declaration) -> String {
        let rows = call.query.all.map { ["`\($0.name)`", type(of: $0.anyForm), $0.summary] }
        return "### The query of \(name(of: call))\n\n" + table(["parameter", "type", "effect"], rows)
    }

    private static func object(_ object: NamedObject) -> String {
        "### \(object.name)\n\n" + table(["field", "type", "present", "content"], rows(of: object.fields, under: ""))
    }

    private static func rows(of fields: Fields, under prefix: String) -> [[String]] {
        fields.all.flatMap { field in
            let (form, name) = (field.anyForm, prefix + field.name)
            let inner = form.nested.map { rows(of: $0, under: name + (form.rule.hasPrefix("a list") ? "[]." : ".")) }
            return [["`\(name)`", type(of: form), form.isRequired ? "always" : "optional", field.summary]]
                + (inner ?? [])
        }
    }

    private static var reasons: String {
        let rows = SignerError.Cause.allCases.map { ["\($0.status)", "`\($0.rawValue)`", $0.meaning] }
        return "## Error reasons\n\nThese are in addition to [the gateway's](../api.md#errors).\n\n"
            + table(["status", "reason", "when"], rows.sorted { $0.lexicographicallyPrecedes($1) })
    }

    private static func type(of form: any Form) -> String {
        let schema = form.schema(.answer)
        guard let name = (schema.member("items") ?? schema).text("$ref")?.split(separator: "/").last else {
            return form.rule == Truth().rule ? "a Boolean" : form.rule
        }
        return (schema.member("items") == nil ? "" : "a list of ") + link(to: String(name))
    }

    private static func name(of call: SignerCall.Declaration) -> String { "`\(call.method.rawValue) \(call.path)`" }

    private static func link(to body: SignerCall.Body?) -> String {
        switch body {
        case .object(let type): link(to: type.name ?? "")
        case .foreign: "JSON"
        case .text: "text"
        case nil: "–"
        }
    }

    private static func link(to name: String) -> String { "[\(name)](#\(name.lowercased()))" }

    private static func table(_ headings: [String], _ rows: [[String]]) -> String {
        ([headings, headings.map { _ in "---" }] + rows).map { "| \($0.joined(separator: " | ")) |" }
            .joined(separator: "\n")
    }
}
