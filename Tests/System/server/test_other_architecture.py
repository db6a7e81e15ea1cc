# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Members whose image was built for another architecture than their server's, as on a Mac, use the wrapper."""

import json
import shutil
import subprocess

from instances import ROOT, find_executables, wait_until
from invited_team import MEMBERS
from needs import find_tool, lacks_tool

OWN_BUILD = {"measurements": [{f"pcr{n}": "11" * 48 for n in range(3)}], "application_hash": "22" * 32}
CAUSE = "measurements are for i686"


def build_image(image):
    for name in "bin", "share/renclave":
        (image / name).mkdir(parents=True)
    shutil.copy(find_executables() / "renclave", image / "bin")
    (image / "share/renclave/renclave-server.policy.json").write_text(json.dumps(OWN_BUILD))


def release(folder, enclave):
    """Its measurements, outside the folders that the wrapper shares."""
    folder.mkdir()
    (folder / "renclave-enclave-server").symlink_to(enclave)
    policy = folder / "renclave-server.policy.json"
    policy.write_bytes(subprocess.check_output([ROOT / "scripts/package/server-policy.sh", folder]))
    return policy


def use_wrappers(team, policy=None):
    variables = [f"RENCLAVE_IMAGE={team.folder}/image", f"RENCLAVE_ENGINE={ROOT}/Tests/System/kit/bwrap_engine.py",
                 *([f"RENCLAVE_SERVER_POLICY={policy}"] if policy else [])]
    for name in "alice", "bob":
        # The tool's own path becomes $0.
        team.people[name].launcher = ["env", *variables, "sh", "-c", f'exec "{ROOT}/docker/member/renclave" "$@"']


def test_they_approve_unlock_and_upgrade_a_server_only_with_the_measurements_of_its_release(new_team, folder):
    if not find_tool("bwrap"):
        lacks_tool("bwrap is missing")
    team, first = new_team, release(folder / "first", new_team.instance.program)
    build_image(folder / "image")
    use_wrappers(team)
    team.join(*MEMBERS)
    words = team.start(*MEMBERS)
    refusal = team.approve(words, "alice", code=1)
    assert CAUSE in refusal and "Set RENCLAVE_SERVER_POLICY" in refusal
    use_wrappers(team, folder / "mistyped")
    assert "RENCLAVE_SERVER_POLICY is set to" in team.approve(words, "alice", code=1)
    use_wrappers(team, first)
    assert "Not compared" not in team.approve(words, "alice", "bob")
    team.run("alice", "unlock")
    assert "The key is loaded" in team.run("bob", "unlock")

    assert "the file in RENCLAVE_SERVER_POLICY" in team.run("alice", "ceremony", "update", "--yes", code=1)
    use_wrappers(team)
    assert CAUSE in team.run("alice", "ceremony", "update", "--yes", code=1)
    second = release(folder / "second", team.instance.use_another_build())
    use_wrappers(team, second)
    words = team.propose("alice", "update")
    for policy, cause in (None, CAUSE), (first, "the file in RENCLAVE_SERVER_POLICY"):
        use_wrappers(team, policy)
        assert cause in team.approve(words, "bob", code=1)
    use_wrappers(team, second)
    team.approve(words, "bob")
    team.instance.reboot()
    wait_until("the new build has the key", lambda: team.call("root", "/readyz")[0] == 200)
    use_wrappers(team, folder / "mistyped")
    team.run("alice", "freeze", "--yes")
