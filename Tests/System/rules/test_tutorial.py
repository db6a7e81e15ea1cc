# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A newcomer follows the page on the trial and adds rules, with only what make prints, and this suite's build."""

import re
import shutil
import subprocess

from calls import Wallet
from company import marked_commands
from instances import MEMBER_ENVIRONMENT, ROOT, Quorum, Server, ask, find_executables

SPEND_UNDER_RULES = """
renclave rules new --chain sepolia --daily 0.01 --ceiling 0.1
renclave rules propose --as alice --approve >proposed
renclave inbox approve "$(grep -owE -m1 '[0-9a-f]{32}' proposed)" --as bob --yes
echo '{"chainId": 11155111, "nonce": 0, "to": "0x52908400098527886E0F7030069857D2E4169EE7",
       "value": "1000000000000000", "gas": 21000, "gasPrice": "1000000000"}' >payment.json
renclave wallet sign --type hot --data 1 --chain ethereum --transaction payment.json --caller payouts.pem --yes
renclave audit verify "$TRIAL_LOG"
"""
TRIAL_KEY = "make --assume-old=build-trial trial-key"


def test_the_tutorial_runs_after_a_plain_make_run_even_if_an_earlier_one_had_another_key(folder):
    clone, empty = folder / "clone", folder / "empty"
    shutil.copytree(ROOT / "scripts", clone / "scripts")
    shutil.copy(ROOT / "Makefile", clone)
    for each in clone / ".build", empty:
        each.mkdir()
    (clone / ".build/debug").symlink_to(find_executables())
    make = ["make", "-C", clone, "--assume-old=build-pair", "run"]
    server = Server("run", folder, {"make": make}, {"ENCLAVE_SOCKET": str(folder / "enclave.sock")})
    server.is_ready = lambda: ask(server.port, "GET", "/readyz")[0] == 200
    environment = MEMBER_ENVIRONMENT | {"HOME": str(folder), "RENCLAVE_URL": server.url}

    def type_in(place, commands):
        ran = subprocess.run(["bash", "-euo", "pipefail", "-c", commands], cwd=place, capture_output=True, text=True,
                             env=environment, check=False, stdin=subprocess.DEVNULL)
        assert ran.returncode == 0, ran.stdout + ran.stderr
        return ran.stdout

    with server.running():
        Quorum("earlier", folder, find_executables()).create_key(server.url)
    with server.running():
        export, = re.findall(r"export .*\n", type_in(clone, TRIAL_KEY))
        type_in(clone, marked_commands("docs/start/trial.md", server.url))
        type_in(empty, export + SPEND_UNDER_RULES)
        left, = re.findall(r"0\.008\d* ETH", type_in(empty, export + "renclave budget show"))
        Wallet(server).refuses("sealed_seed_required", "/generate-seed", seed_type="hot", seed_data="1")
    with server.running():
        type_in(clone, TRIAL_KEY)
        assert left in type_in(empty, export + "renclave budget show")
