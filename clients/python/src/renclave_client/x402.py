# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Signers for the clients of the package `x402`. The enclave judges each purchase by the rules and their budgets."""

import base64
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from .errors import Unavailable
from .results import Signed
from .signer import Signer

if TYPE_CHECKING:
    from solders.signature import Signature
    from solders.transaction import VersionedTransaction


class EvmSigner:
    """For `register_exact_evm_client`. `note` is shown to approvers, and in the audit log."""

    def __init__(self, signer: Signer, *, path: str | None = None, note: str | None = None) -> None:
        self._signer, self._path, self._note = signer, path, note
        self.address = signer.address("ethereum", path=path)

    def sign_typed_data(
        self, domain: Any, types: Mapping[str, Sequence[Any]], primary_type: str, message: Mapping[str, Any]
    ) -> bytes:
        """x402 passes the domain and the fields as its own objects, or as the dictionaries of EIP-712."""
        if not isinstance(domain, Mapping):
            domain = {"name": domain.name, "version": domain.version, "chainId": domain.chain_id,
                      "verifyingContract": domain.verifying_contract}
        structs = {name: [each if isinstance(each, Mapping) else {"name": each.name, "type": each.type}
                          for each in fields] for name, fields in types.items()}
        typed_data = {"domain": domain, "types": structs, "primaryType": primary_type, "message": message}
        return _signature(self._signer.sign("ethereum", typed_data=typed_data, path=self._path, note=self._note))


class SolanaSigner:
    """For `register_exact_svm_client`. It needs solders, which `x402[svm]` installs."""

    def __init__(self, signer: Signer, *, path: str | None = None, note: str | None = None) -> None:
        self._signer, self._path, self._note = signer, path, note
        self.address = signer.address("solana", path=path)

    @property
    def keypair(self) -> Any:
        """x402 signs with `keypair.sign_message`. The key stays in the enclave, so this object stands in for it."""
        return self

    def sign_message(self, message: bytes) -> "Signature":
        """Sign the message of a transaction. The enclave reads it as a transaction, and refuses other bytes."""
        from solders.signature import Signature

        return Signature.from_bytes(_signature(self._sign(message)))

    def sign_transaction(self, tx: "VersionedTransaction") -> "VersionedTransaction":
        """Add the wallet's signature, and keep those of others."""
        return type(tx).from_bytes(base64.b64decode(self._sign(bytes(tx)).signed_transaction or ""))

    def _sign(self, content: bytes) -> Signed:
        transaction = base64.b64encode(content).decode()
        return self._signer.sign("solana", transaction=transaction, path=self._path, note=self._note)


def _signature(signed: Signed) -> bytes:
    if signed.signature is None:
        raise Unavailable("The signer's response has no signature.")
    return bytes.fromhex(signed.signature.removeprefix("0x"))
