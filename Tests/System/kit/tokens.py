# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A token for each role, in the folder of a trial."""

ROLES = "monitor", "mnemonic", "seed", "approver", "member", "peer", "operator"


def require_tokens(trial, instance):
    """Write ROLE.token for each role, and restart the gateway with their list."""
    for role in ROLES:
        trial.run("", f"renclave token create {role} --role {role} --file tokens >{role}.token")
    instance.restart("gateway", API_TOKENS_FILE=trial.folder / "tokens")


def bearer(trial, name):
    return f"Bearer {(trial.folder / f'{name}.token').read_text().strip()}"
