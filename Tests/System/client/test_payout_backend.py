# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""examples/payout-backend works with the packed client."""

import re
import subprocess

from client_trial import DEPOSIT
from company import marked_commands
from instances import ENVIRONMENT, LONG_PATIENCE, find_executables
from node_project import compiled_example, copy_example
from sandbox import run_in_sandbox


def test_the_example_passes_its_own_tests_in_a_sandbox(typescript, folder):
    environment = {"PATH": f"{find_executables()}:{ENVIRONMENT['PATH']}", "HOME": str(folder)}
    ran = subprocess.run(["npm", "test", "--offline", "--no-update-notifier"], cwd=copy_example(typescript, folder),
                         env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                         timeout=LONG_PATIENCE)
    assert ran.returncode == 0 and len(re.findall(r" pass [1-9]", ran.stdout)) == 2, ran.stdout + ran.stderr


def test_the_readme_takes_a_deposit_and_pays_a_withdrawal(once, folder):
    commands = marked_commands("examples/payout-backend/README.md", "").replace("127.0.0.1:4000", "$url")
    deposit, withdraw = commands.split("curl $url/customers/customer-ann\n")
    printed = run_in_sandbox(folder, f"""
        touch webhook.secret
        exec 3< <(PORT=0 POLL_SECONDS=0.2 exec node '{compiled_example(once)}')
        trap "kill $!" EXIT
        read -r _ _ url <&3
        {deposit}
        until [[ $(curl -s $url/customers/customer-ann) == *'"USDC":"100"'* ]]; do sleep 0.1; done
        {withdraw}
        curl $url/customers/customer-ann""", PATH=ENVIRONMENT["PATH"])
    assert '"number":1,"data":"1"' in printed and '"balances":{"USDC":"75"}' in printed


def test_a_restored_example_books_what_is_verified_and_names_the_unbooked_rest(once, folder, scripted):
    credited, swept = {"deposits": [], "unverified": ["dep_0"]}, {"deposits": [DEPOSIT], "unverified": ["dep_1"]}
    signer = scripted(*((200, page) for page in ({"deposits": []}, credited, swept)))
    (folder / "webhook.secret").touch()
    environment = {"PATH": ENVIRONMENT["PATH"], "PORT": "0", "RENCLAVE_SIGNER": signer.url}
    with subprocess.Popen(["timeout", str(LONG_PATIENCE), "node", compiled_example(once)], cwd=folder, env=environment,
                          stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as backend:
        line = backend.stderr.readline()
        backend.terminate()
    assert line.endswith("unbooked deposits: dep_0.\n") and (folder / "data/dep_1.json").exists()
