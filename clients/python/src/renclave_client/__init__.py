# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Pay and sign through a running `renclave signer`, which holds the caller's key and checks the enclave's proofs."""

from .errors import (
    ApprovalRequired,
    CannotCancel,
    ForgedAnswer,
    IdConflict,
    InsufficientFunds,
    InvalidRequest,
    NodeRefused,
    NotAuthorized,
    NotPermitted,
    OperatorNeeded,
    OutcomeUnknown,
    OverBudget,
    PaymentClosed,
    Rejected,
    RenclaveError,
    SigningStopped,
    StillPending,
    Unavailable,
    UnknownCursor,
    UnknownPayment,
)
from .results import JOURNAL_RESTORED, Balance, Budget, CancelledRow, Event, EventPage, Forecast, Payment, Signed
from .signer import Signer
from .webhook import InvalidWebhook, verify_webhook

__all__ = [
    "JOURNAL_RESTORED",
    "ApprovalRequired", "Balance", "Budget", "CancelledRow", "CannotCancel", "Event", "EventPage", "Forecast",
    "ForgedAnswer", "IdConflict", "InsufficientFunds", "InvalidRequest", "InvalidWebhook", "NodeRefused",
    "NotAuthorized", "NotPermitted", "OperatorNeeded", "OutcomeUnknown", "OverBudget", "Payment", "PaymentClosed",
    "Rejected", "RenclaveError", "Signed", "Signer", "SigningStopped", "StillPending", "Unavailable", "UnknownCursor",
    "UnknownPayment", "verify_webhook",
]
