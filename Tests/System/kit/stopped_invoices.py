# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Invoices that people cancel, correct and reject while a storm of slips rages. The chains alone are the judge."""

import json
import pathlib
import urllib.parse

from invoices import CHAINS

KINDS = "cancel", "correct", "reject"
FIRST = 100


class StoppedInvoices:
    """Each kind has one row on each chain, with a recipient of its own. A correction names the next one."""

    def __init__(self, invoices):
        self.invoices, self.payer, self.office = invoices, invoices.payer, invoices.payer.office
        step = 2 * invoices.equals
        self.kinds = {(chain, FIRST + step * place): kind for place, kind in enumerate(KINDS) for chain in CHAINS}
        self.stopped = []

    def of_kind(self, kind):
        return [row for row in self.stopped if self.kinds[row] == kind]

    def replacement(self, row):
        return row[0], row[1] + self.invoices.equals

    def correction(self, row):
        return self.invoices.order(*row) | {"to": self.invoices.order(*self.replacement(row))["to"], "correct": True}

    def until(self, what, call, condition):
        """Repeat a signer's call until its response meets a condition, and return that."""
        seen = []
        try:
            self.payer.until(what, lambda: seen.append(call()[1] or {}) or condition(seen[-1]))
        except Exception as error:
            error.add_note(f"last seen: {seen[-1:]}")
            raise
        return seen[-1]

    def stop(self, signer, row):
        """The row waits for approval until a person stops it, and is told so."""
        order, kind = self.invoices.order(*row) | {"require_approvals": True}, self.kinds[row]
        request = self.until(f"{row} waits", lambda: signer.ask("payments", order), lambda seen: seen.get("request"))
        if kind == "reject":
            assert self.office.inbox.reject(request["request"], self.office.dora, "Duplicate")[0] == 200
        elif kind == "cancel":
            path = f"payments/{urllib.parse.quote(order['id'], safe='')}/cancel"
            self.until(f"{row} is cancelled", lambda: signer.ask(path, {}),
                       lambda seen: seen.get("state") == "cancelled" and not seen.get("awaits_log"))
        else:
            self.until(f"{row} is corrected", lambda: signer.ask("payments", self.correction(row)),
                       lambda seen: seen.get("request") not in (None, request["request"]))
        self.stopped.append(row)

    def empty_inbox(self):
        instance = self.office.instance
        log = pathlib.Path(instance.settings["AUDIT_FILE"])
        instance.stop("gateway")
        for file in log.parent.glob(f"{log.name}.inbox*"):
            file.unlink()
        instance.start("gateway")
        instance.wait()

    def approve(self, orders):
        """Dora approves each request that has the ID and the recipient of one of these orders."""
        for request, entry in self.office.inbox.all().items():
            name = json.loads(entry["text"]).get("payment_id")
            if entry["state"] == "waiting" and any(
                    each["id"] == name and each["to"].lower() in entry["text"].lower() for each in orders):
                self.office.inbox.try_to_approve(request, self.office.dora)

    def require_unpaid(self, rows):
        paid = [row for row in rows if self.invoices.times_paid(*row)]
        assert not paid, f"these were mined although people stopped them: {paid}"

    def judge(self, signer):
        """Nothing was mined without approvals. With them, each correction is, and no cancelled row."""
        corrected = self.of_kind("correct")
        self.require_unpaid(self.stopped + [self.replacement(row) for row in corrected])
        orders = [self.correction(row) for row in corrected]
        cancelled = [self.invoices.order(*row) for row in self.of_kind("cancel")]

        def repeat(order):
            self.approve(orders + cancelled)
            return signer.ask("payments", order)

        for order in cancelled + orders:
            repeat(order)
        for order in orders:
            self.until(f"{order['id']} is final", lambda order=order: repeat(order), lambda seen: seen.get("final"))
        self.require_unpaid(self.stopped)
        assert [self.invoices.times_paid(*self.replacement(row)) for row in corrected] == [1] * len(corrected)
