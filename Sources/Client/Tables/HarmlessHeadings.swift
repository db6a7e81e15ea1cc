// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The headings under which a column can be ignored without asking. Every other column needs a person's decision.
package enum HarmlessHeadings {
    /// Whether a cell, which may be empty, leaves its row as it was read.
    package typealias Test = (_ cell: String, _ row: SavedTable.Row) -> Bool

    private static let names = """
        name, first name, last name, full name, company, company name, contact, contact name, customer name, employee, \
        employee name, payee, payee name, recipient name, supplier, supplier name, vendor, vendor name, \
        Vorname, Nachname, Firma, Lieferant, Kreditor, Empfänger, nom, prénom, société, fournisseur, bénéficiaire, \
        nombre, apellidos, empresa, proveedor, beneficiario
        """
    private static let contacts = """
        email, email address, phone, phone number, street, city, zip, zip code, postal code, country, \
        E-Mail-Adresse, Telefon, Straße, Ort, PLZ, Land, courriel, téléphone, ville, pays, \
        correo, correo electrónico, teléfono, ciudad, país
        """
    private static let bookkeeping = """
        department, team, business unit, cost center, cost centre, project, tags, billable, PO number, purchase order, \
        Abteilung, Kostenstelle, Projekt, département, centre de coût, centre de coûts, projet, \
        departamento, centro de coste, centro de costos, proyecto
        """
    private static let dates = """
        date, invoice date, bill date, issue date, due date, invoice due date, \
        Datum, Rechnungsdatum, Belegdatum, Fälligkeit, Fälligkeitsdatum, \
        fällig am, date de facture, échéance, date d'échéance, fecha, fecha de factura, vencimiento, \
        fecha de vencimiento
        """
    private static let always = Set(
        [names, contacts, bookkeeping, dates].flatMap { $0.split(separator: ",") }.map { String($0).lettersAndDigits })
    private static let openStates: Set<String> = ["approved", "unpaid", "notpaid", "topay", "due", "overdue", "open"]

    /// For any kind of table; nil for an unknown heading.
    ///
    /// - Parameter heading: in lower case, without spaces and punctuation.
    package static func test(for heading: String) -> Test? {
        switch heading {
        case "status": { cell, _ in openStates.contains(cell.lettersAndDigits) }
        // Of a postal address, such as CA.
        case "state": { cell, _ in cell.isEmpty || cell.count == 2 && cell.allSatisfy(\.isUppercase) }
        case "approvedby": { cell, _ in cell.contains(where: \.isLetter) }
        // An address could be the one that should be paid.
        case _ where always.contains(heading) || heading.hasSuffix("email"): { cell, _ in !cell.isPayableAddress }
        default: nil
        }
    }

    /// The test that every cell passes.
    package static var anyCell: Test { { _, _ in true } }
}
