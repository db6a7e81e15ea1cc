# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Pay and sign through a running `renclave signer`, which holds the caller's key and checks the enclave's proofs."""

from .deposits import Deposit, PendingAmount, WatchedAddress
from .errors import (
    ApprovalRequired,
    CannotCancel,
    DepositConflict,
    DepositUnverified,
    ForgedAnswer,
    IdConflict,
    InsufficientFunds,
    InvalidRequest,
    NodeRefused,
    NotAuthorized,
    NotPermitted,
    NotWatched,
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
    UnknownDeposit,
    UnknownPayment,
)
from .results import JOURNAL_RESTORED, Balance, Budget, CancelledRow, Event, EventPage, Forecast, Payment, Signed
from .signer import Signer
from .webhook import InvalidWebhook, verify_webhook

__all__ = [
    "JOURNAL_RESTORED",
    "ApprovalRequired", "Balance", "Budget", "CancelledRow", "CannotCancel", "Deposit", "DepositConflict",
    "DepositUnverified", "Event", "EventPage", "Forecast", "ForgedAnswer", "IdConflict", "InsufficientFunds",
    "InvalidRequest", "InvalidWebhook", "NodeRefused", "NotAuthorized", "NotPermitted", "NotWatched", "OperatorNeeded",
    "OutcomeUnknown", "OverBudget", "Payment", "PaymentClosed", "PendingAmount", "Rejected", "RenclaveError", "Signed",
    "Signer", "SigningStopped", "StillPending", "Unavailable", "UnknownCursor", "UnknownDeposit", "UnknownPayment",
    "WatchedAddress", "verify_webhook",
]
