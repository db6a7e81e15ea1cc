# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What is downloaded is checked: a release by the commands of the install page, and test vectors by their hashes."""

import hashlib
import shutil
import subprocess

import pytest
from instances import ENVIRONMENT, ROOT

SIGN = ROOT / "scripts/package/sign.sh"
PAGE = (ROOT / "docs/start/install.md").read_text()
VERIFY = PAGE.partition("## Verify a release")[2].partition("```sh\n")[2].partition("```")[0]


def shell(folder, commands, **variables):
    return subprocess.run(["bash", "-ec", commands], cwd=folder, env=ENVIRONMENT | variables, capture_output=True,
                          stdin=subprocess.DEVNULL, text=True, check=False)


@pytest.fixture
def release(folder):
    made = shell(folder, f"""
        echo package >renclave.deb; echo other >other.deb; sha256sum *.deb >SHA256SUMS
        for name in releaser stranger; do ssh-keygen -q -t ed25519 -N '' -f $name; done
        {SIGN} releaser .; rm other.deb""")
    assert made.returncode == 0, made.stderr
    return folder


def test_the_install_page_verifies_a_signed_release_of_which_only_some_files_were_downloaded(release):
    verified = shell(release, VERIFY)
    assert verified.returncode == 0 and "renclave.deb: OK" in verified.stdout, verified.stderr


@pytest.mark.parametrize("change", [
    "echo changed >renclave.deb",
    "echo changed >renclave.deb; sha256sum *.deb >SHA256SUMS",
    f"sha256sum *.deb >SHA256SUMS; {SIGN} stranger .",
], ids=["a file", "a file and its checksum", "the signer"])
def test_verification_fails_after_a_change_of(release, change):
    assert shell(release, change).returncode == 0
    assert shell(release, VERIFY).returncode != 0


def test_nothing_is_signed_without_a_key_or_with_a_damaged_file(release):
    shell(release, "rm SHA256SUMS.sig; sha256sum *.deb >SHA256SUMS")
    assert "ssh-keygen -t ed25519" in shell(release, f"{SIGN} missing .").stderr
    assert "do not match" in shell(release, f"echo changed >renclave.deb; {SIGN} releaser .").stderr
    assert not (release / "SHA256SUMS.sig").exists()


def test_a_vector_is_kept_only_if_it_has_the_listed_hash(folder):
    shutil.copy(ROOT / "scripts/test/fetch-vectors.sh", folder)
    (folder / "published-vectors.txt").write_text(
        f"# A comment.\n@ owner/name commit\n{hashlib.sha256(b'right').hexdigest()} a.json kind/b.json\n")
    published = folder / "server/owner/name/commit/a.json"
    published.parent.mkdir(parents=True)
    for content, kept in ("wrong", []), ("right", ["b.json"]):
        published.write_text(content)
        fetched = shell(folder, "./fetch-vectors.sh vectors", RENCLAVE_VECTORS_URL=(folder / "server").as_uri())
        assert (fetched.returncode == 0) == bool(kept)
        assert [path.name for path in (folder / "vectors/kind").iterdir()] == kept
