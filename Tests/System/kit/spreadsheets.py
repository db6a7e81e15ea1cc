# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One table, saved in the ways of spreadsheets and people. Each table has a date and a cell with an accent."""

import csv
import re
import unicodedata

from exports import table

DATE = r"(\d{4})-0?(\d\d?)-0?(\d\d?)"


def harmless_forms(rows):
    """The bytes of files that mean the same as these rows, by what was done to them."""
    def cells(pattern, replacement):
        return [[re.sub(f"^{pattern}$", replacement, cell) for cell in row] for row in rows]

    text, (header, *body) = table(rows), rows
    german = [[re.sub(r"^(\d+)\.(\d+)$", r"\1,\2", cell) for cell in row] for row in cells(DATE, r"\3.\2.\1")]
    texts = {
        "Excel's CSV UTF-8": "\ufeff" + table(rows, lineterminator="\r\n"),
        "Excel in the US": table(cells(DATE, r"\2/\3/\1")),
        "Excel in Germany": "sep=;\n" + table(german, delimiter=";"),
        "an old Mac": table(rows, lineterminator="\r").rstrip(),
        "decomposed accents": unicodedata.normalize("NFD", text),
        "every cell quoted": table(rows, quoting=csv.QUOTE_ALL),
        "spaces after commas": text.replace(",", ", "),
        "a title": f"Exported for Example Ltd\n\n{text}",
        "empty rows and columns": table([[*row, ""] for row in (header, [], *body, [""] * len(header))]),
        "headings in capitals": table([[heading.upper() for heading in header], *body]),
        "sorted": table([header, *reversed(body)]),
        "columns reversed": table([row[::-1] for row in rows]),
        "one more column": table([[*header, "Department"], *([*row, "Sales"] for row in body)])}
    return {name: each.encode() for name, each in texts.items()} | {
        "Excel's Unicode text": table(rows, delimiter="\t").encode("utf-16")}


def damaged_forms(rows):
    """The bytes of files that must be refused, by the words that name the cause."""
    header, *body = rows
    return {"UTF-8": table(rows).encode("cp1252"),
            "spreadsheet file": b"PK\3\4" + bytes(26),
            "quotation mark": (table([header]) + '"' + table(body)).encode(),
            "more cells than the header": table([header, [*body[0], "extra"], *body[1:]]).encode(),
            '"on hold" (row 3)': table([[*header, "Status"], [*body[0], "approved"], [*body[1], "on hold"]]).encode()}
