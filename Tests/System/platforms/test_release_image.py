# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The files of "make release" are all that a member and a server need. "make test-release-image" runs this."""

import re

import pytest
from docker_guest import as_root, docker_guest
from instances import ROOT

RELEASE = "/srv/work/release"
# The guest's "swift" is a stand-in that prints a version. None of this may need it.
WITHOUT_BUILD = "export PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root; unset RENCLAVE_BIN_DIR"


def commands(page, after):
    """The first block of commands after this text in a page of the manual."""
    text = (ROOT / "docs" / page).read_text()
    return re.search(r"```sh\n(.*?)```", text[text.index(after):], re.DOTALL)[1]


@pytest.fixture(scope="module")
def guest(shared_folder):
    """It has the signed release, and no image."""
    with docker_guest(shared_folder, {"release": ROOT / ".build/release-files"}) as guest:
        as_root(guest, f"""{WITHOUT_BUILD}; rm -rf /usr/local/bin/renclave /opt/renclave /root/vault1
            ssh-keygen -q -t ed25519 -N '' -f /srv/work/releaser; cp /srv/work/releaser.pub {RELEASE}
            RENCLAVE_SIGNING_KEY=/srv/work/releaser scripts/package/release-image.sh {RELEASE}
            docker rmi --force $(docker images --quiet renclave-v2 | sort -u)
            ! docker image inspect docker-renclave-v2 >/dev/null 2>&1""")
        verified = from_release(guest, commands("start/install.md", "## Verify a release"))
        assert 'Good "renclave-release" signature' in verified and "image-amd64.tar.gz: OK" in verified
        yield guest


def from_release(guest, lines):
    return as_root(guest, f"{WITHOUT_BUILD}; cd {RELEASE}\n{lines}")


def test_a_member_loads_the_image_and_makes_a_sandbox_payment_with_the_releases_own_programs(guest):
    from_release(guest, commands("start/macos-windows.md", "Load the image"))
    from_release(guest, commands("start/macos-windows.md", "Install the wrapper"))
    paid = from_release(guest, "renclave sandbox -- renclave send 25 USDC --to Succeeds --id T-1 --yes")
    assert '"T-1" was mined' in paid or '"T-1" is mined' in paid, paid
    from_release(guest, """
        inside() { docker run --rm --network none docker-renclave-v2 cat "/app/$1"; }
        for name in renclave renclave-server; do inside share/renclave/$name.policy.json | cmp - $name.policy.json; done
        dpkg-deb --fsys-tarfile renclave_*.deb | tar -xO ./usr/bin/renclave | cmp - <(inside bin/renclave)""")


def test_an_administrator_starts_a_server_with_the_releases_compose_file(guest):
    from_release(guest, "rm -f /usr/local/bin/renclave")  # a member's wrapper
    try:
        assert "alice.invitation" in from_release(guest, commands("operating/containers.md", "## The server level"))
    finally:
        from_release(guest, "cd /opt/renclave/server; docker-compose down --volumes")
        from_release(guest, "docker volume rm server_enclave-files server_gateway-files server_server-files")
