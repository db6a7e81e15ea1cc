# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Pay and sign through a running `renclave signer`, which holds the caller's key and checks the enclave's proofs."""

from .errors import (
    ApprovalRequired,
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
from .results import Balance, Budget, Event, EventPage, Forecast, Payment, Signed
from .signer import Signer

__all__ = [
    "ApprovalRequired", "Balance", "Budget", "Event", "EventPage", "Forecast", "ForgedAnswer", "IdConflict",
    "InsufficientFunds", "InvalidRequest", "NodeRefused", "NotAuthorized", "NotPermitted", "OperatorNeeded",
    "OutcomeUnknown", "OverBudget", "Payment", "PaymentClosed", "Rejected", "RenclaveError", "Signed", "Signer",
    "SigningStopped", "StillPending", "Unavailable", "UnknownCursor", "UnknownPayment",
]
