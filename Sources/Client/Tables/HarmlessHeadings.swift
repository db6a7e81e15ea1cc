// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// The headings under which a column can be ignored without asking. Every other column needs a person's decision.
package enum HarmlessHeadings {
    /// Whether a cell, which may be empty, leaves its row as it was read.
    package typealias Test = (_ cell: String, _ row: SavedTable.Row) -> Bool

    private static let names = """
        name, first name, last name, full name, company, company name, contact, contact name, customer, customer name, \
        employee, employee name, payee, payee name, recipient name, beneficiary, supplier, supplier name, vendor, \
        vendor name, Vorname, Nachname, Firma, Lieferant, Kreditor, Empfänger, nom, prénom, société, fournisseur, \
        bénéficiaire, nombre, apellidos, empresa, proveedor, beneficiario
        """
    private static let contacts = """
        address, phone number, street, zip, zip code, \
        E-Mail-Adresse, Telefon, Straße, Ort, PLZ, Land, courriel, téléphone, ville, pays, \
        correo, correo electrónico, teléfono, ciudad, país
        """
    private static let bookkeeping = """
        department, team, business unit, cost center, cost centre, project, billable, PO number, purchase order, \
        job title, designation, position, branch, location, \
        Abteilung, Kostenstelle, Projekt, département, centre de coût, centre de coûts, projet, \
        departamento, centro de coste, centro de costos, proyecto
        """
    private static let dates = """
        date, invoice date, bill date, issue date, due date, invoice due date, start date, end date, period end, \
        Datum, Rechnungsdatum, Belegdatum, Fälligkeit, Fälligkeitsdatum, \
        fällig am, date de facture, échéance, date d'échéance, fecha, fecha de factura, vencimiento, \
        fecha de vencimiento
        """
    private static let always = Set(
        [names, contacts, bookkeeping, dates].flatMap { $0.split(separator: ",") }.map { String($0).lettersAndDigits })
    /// As in `Billing City` or `POAddressLine1`.
    private static let endings = """
        email emailaddress phone city region postalcode country addressline1 addressline2 addressline3 addressline4
        """.split(separator: " ")
    private static let people = """
        customer client user member supplier vendor employee staff contact payee kunden lieferanten kreditoren personal
        """.split(separator: " ")
    private static let numbers = ["id", "no", "nr", "num", "number", "nummer", "code", "uuid"]
    private static let peopleNumbers = Set(people.flatMap { person in numbers.map { String(person) + $0 } })
    private static let payees: Set<String> = [
        "", "full", "payee", "recipient", "beneficiary", "supplier", "vendor", "contact", "employee", "lieferant",
        "kreditor", "empfänger", "fournisseur", "bénéficiaire", "proveedor", "beneficiario",
    ]
    /// An empty cell under such a heading says nothing about its row.
    private static let optionalTimes: Set<String> = ["created", "updated", "modified", "login", "planned", "scheduled"]
    private static let timeWords: Set<String> = ["at", "on", "time", "timestamp", "date", "created", "updated"]
    /// The verdicts that need no option. Safe's CSV Airdrop has the column `token_type`.
    private static let verdicts: [String: Set<String>] = [
        "status": Verdicts.open, "tokentype": ["", "erc20", "native"],
    ]

    /// For any kind of table. Under an unknown heading, only times in the past pass.
    ///
    /// - Parameter timesCanStop: whether a time, such as under `Paid on`, may say that its row must be left out.
    static func test(for heading: String, at now: Moment, timesCanStop: Bool) -> Test {
        let plain = heading.lettersAndDigits
        if let values = verdicts[plain] { return { cell, _ in values.contains(cell.lettersAndDigits) } }
        if always.contains(plain) || isPersonsNumber(heading) || endings.contains(where: { plain.hasSuffix($0) }) {
            // An address could be the one that should be paid.
            return { cell, _ in !cell.isPayableAddress }
        }
        if timesCanStop, Verdicts.isStop(heading: heading) { return { _, _ in false } }
        let words = heading.lowercaseWords
        let isOfTimes = !timeWords.isDisjoint(with: words)
        let isOptional = isOfTimes && (!timesCanStop || !optionalTimes.isDisjoint(with: words))
        return { cell, _ in
            guard !cell.isEmpty else { return isOptional }
            return (isOfTimes ? CellDate(exactlyOrCount: cell) : CellDate(exactly: cell))?.isPast(at: now) == true
        }
    }

    /// Whether it is a heading such as `customer_id` or `Supplier No.`.
    package static func isPersonsNumber(_ heading: String) -> Bool { peopleNumbers.contains(heading.lettersAndDigits) }

    /// Whether it is a heading such as `Vendor` or `Employee Name`, under which the rules may know a recipient.
    package static func isPayee(_ heading: String) -> Bool {
        payees.contains(heading.lettersAndDigits.replacing("name", with: ""))
            && !heading.lettersAndDigits.isEmpty
    }

    /// The test that every cell passes.
    package static var anyCell: Test { { _, _ in true } }
}
