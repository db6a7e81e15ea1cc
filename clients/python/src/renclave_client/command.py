# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The command renclave-mcp. It imports `mcp` only when it runs, because that package is an extra."""

import argparse
import shlex
import sys

from .signer import Signer

# MCP clients commonly give up after a minute. An agent must first learn from us that a repeat is safe.
TIMEOUT_SECONDS = 45


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="renclave-mcp", description="Let an agent pay within its rules, over MCP on standard input and output.",
        epilog="Set RENCLAVE_SIGNER to the URL that renclave signer printed.")
    parser.add_argument("--wallet", metavar="NAME", help="Use this named wallet. (default: the signer's first)")
    options = parser.parse_args()
    try:
        from .mcp_server import server
    except ImportError as error:
        sys.exit(f"renclave-mcp requires the \"mcp\" extra ({error}). Install it:\n"
                 f"    {shlex.quote(sys.executable)} -m pip install 'mcp>=2.4,<3'")
    try:
        signer = Signer(wallet=options.wallet, timeout=TIMEOUT_SECONDS)
    except ValueError as error:
        parser.error(str(error))
    server(signer).run("stdio")
