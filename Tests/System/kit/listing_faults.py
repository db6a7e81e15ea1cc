# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What a provider's index gets wrong, while its receipts and balances stay true."""

from collections.abc import Iterable


class ListingFaults:
    """Transactions are named by their IDs, in hex without 0x or in base58."""

    def __init__(self) -> None:
        self.omitted: dict[str, float] = {}  # from how many more of the responses that would have it
        self.repeated: set[str] = set()

    def applied(self, entries: Iterable[dict], field: str) -> list[dict]:
        """One response. Each entry names its transaction in this field."""
        named = [(each[field].removeprefix("0x"), each) for each in entries]
        missing = {name for name, _ in named if self.omitted.get(name, 0) > 0}
        for name in missing:
            self.omitted[name] -= 1
        return [each for name, each in named if name not in missing for _ in range(1 + (name in self.repeated))]
