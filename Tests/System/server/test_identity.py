# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What a server's enclave demands before it starts, and how it keeps the identity of its machine."""

import hashlib
import json
import os
import pathlib
import re
import shutil
import struct
import subprocess

import pytest
from calls import information
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA512
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import Encoding
from instances import ENVIRONMENT, PATIENCE, ROOT, Instance, Quorum, ask, find_executables
from needs import lacks_tool
from people import Person
from servers import ServerInstance, can_run, make_identity

SAMPLES = ROOT / "Tests/Vectors/files/10"
OPEN = "is accessible to other users"


@pytest.fixture
def server(folder):
    """With the sample of the identity's first version. It does not run yet."""
    for name in "sample.identity", "sample.machine":
        pathlib.Path(shutil.copy(SAMPLES / name, folder)).chmod(0o600)
    return ServerInstance("sample", folder, find_executables())


def run(instance, *flags, launcher=(), **settings):
    """Run its enclave to the end. A setting of None is left out."""
    environment = {name: str(value) for name, value in (instance.settings | settings).items() if value is not None}
    return subprocess.run([*launcher, *instance.commands["enclave"], *flags], env=ENVIRONMENT | environment,
                          capture_output=True, text=True, timeout=PATIENCE, check=False)


def refuses(instance, code, words, **options):
    ran = run(instance, **options)
    assert ran.returncode == code and words in ran.stderr, ran
    assert not os.path.exists(instance.settings["ENCLAVE_SOCKET"])
    return ran


def reads_identity(server, **options):
    ran = run(server, "--attestation-root", **options)
    assert ran.stdout == server.machine_file.read_text(), ran


def certificate_of(file):
    return x509.load_pem_x509_certificate(file.read_bytes())


def scalar_of(file):
    return bytes.fromhex(file.read_text().splitlines()[1])


@pytest.mark.parametrize(("auto_unlock", "level"), [(False, "server"), (True, "server-auto-unlock")])
def test_a_genesis_names_the_level_and_only_its_own_machine(server, folder, auto_unlock, level):
    server.auto_unlock = auto_unlock
    request = Quorum("company", folder, find_executables()).request.read_text()
    with server.running():
        info = information(server)
        status, _, answer = ask(server.port, "POST", "/enclave/genesis-boot", request)
    assert status == 200, answer
    assert (info["mode"], info["attestation"], info["sandbox"]["seccomp"]) == ("production", "server", True)
    enclave = json.loads(answer)["manifest_envelope"]["manifest"]["enclave"]
    assert enclave["awsRootCertificate"] == certificate_of(server.machine_file).public_bytes(Encoding.DER).hex()
    assert enclave["pcr3"] == hashlib.sha384(bytes(48) + f"renclave/level/{level}/v1".encode()).hexdigest()
    # As a package is built: by root, without any setting.
    assert server.measurements().read_text().split()[::2] == [enclave[f"pcr{index}"] for index in range(3)]


def test_no_setting_gives_a_server_the_rules_of_development(server):
    server.settings["ENCLAVE_REHEARSE_PRODUCTION"] = "false"
    with server.running():
        answer = json.loads(ask(server.port, "POST", "/generate-seed", '{"strength":256}')[2])
    assert answer["reason"] == "sealed_seed_required"


@pytest.mark.parametrize(("setting", "value", "code", "words"), [
    ("ENCLAVE_USER", None, 77, "must not run as root"),
    ("ENCLAVE_USER", "0", 77, "must not run as root"),
    ("ENCLAVE_ALLOWED_UIDS", None, 77, "run the gateway as a different user"),
    ("ENCLAVE_ALLOWED_UIDS", "0,{uid}", 77, "run the gateway as a different user"),
    ("MACHINE_IDENTITY_FILE", None, 2, "MACHINE_IDENTITY_FILE is not set"),
    ("MACHINE_IDENTITY_FILE", "sample.identity", 2, "an absolute path"),
    ("MACHINE_IDENTITY_FILE", "{machine_file}", 2, "is not a machine identity"),
    ("MACHINE_IDENTITY_FILE", "{state_directory}", 2, "is not a regular file"),
    ("STATE_DIRECTORY", None, 2, "STATE_DIRECTORY is not set"),
    ("STATE_DIRECTORY", "state", 2, "an absolute path"),
    ("AUTO_UNLOCK", "perhaps", 2, "true or false"),
    ("DEV_ATTESTATION_ROOT_FILE", "{identity_file}", 71, "works only with renclave-enclave-dev"),
    ("OPENSSL_CONF", "/dev/null", 71, "unset them: OPENSSL_CONF"),
])
def test_a_server_does_not_start_with_an_unsafe_setting(server, setting, value, code, words):
    refuses(server, code, words, **{setting: value and value.format(**vars(server))})


def test_a_server_refuses_a_gateway_of_its_own_user(server, folder, stack):
    server.commands["gateway"][:0] = ["setpriv", f"--reuid={server.uid}", f"--regid={server.uid}", "--clear-groups"]
    stack.callback(server.stop)
    server.start()
    rejection = rf"enclave-server .*rejected a connection.*={server.uid}"
    server.wait(lambda: re.search(rejection, (folder / "sample.log").read_text()))
    assert not server.is_ready()


def test_an_enclave_never_creates_an_identity(server):
    server.identity_file.unlink()
    refuses(server, 2, "does not exist; create an identity with renclave server init")
    assert not server.identity_file.exists()


@pytest.mark.parametrize(("owner", "mode", "words"), [
    (None, 0o640, OPEN), (None, 0o604, OPEN), (None, 0o620, OPEN), (0, 0o440, OPEN),
    (0, 0o600, "cannot be read: Permission denied"), (29999, 0o440, "belongs to another user"),
])
def test_an_identity_that_others_can_read_is_refused(server, owner, mode, words):
    os.chown(server.identity_file, server.uid if owner is None else owner, server.uid)
    server.identity_file.chmod(mode)
    refuses(server, 77, words)


def let_read(file, users, group=0):
    """Give a file the access control list of systemd's credentials, in the form of linux/posix_acl_xattr.h."""
    entries = [(1, 4, -1), *[(2, 4, uid) for uid in users], (4, group, -1), (0x10, 4, -1), (0x20, 0, -1)]
    os.chown(file, 0, 0)
    try:
        os.setxattr(file, "system.posix_acl_access",
                    struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries))
    except OSError as error:
        lacks_tool(f"the file system takes no access control list: {error}")


def test_a_credential_of_systemd_is_read_if_it_admits_no_one_else(server):
    server.identity_file.chmod(0o400)
    reads_identity(server)
    let_read(server.identity_file, [server.uid])
    reads_identity(server)
    let_read(server.identity_file, [server.uid, server.uid + 1])
    refuses(server, 77, OPEN)
    let_read(server.identity_file, [server.uid], group=4)
    refuses(server, 77, OPEN)


def test_the_tool_warns_about_a_credential_of_systemd_only_if_it_admits_someone_else(folder):
    if not can_run():
        lacks_tool("root")
    person = Person("alice", folder)
    for users, is_open in ([0], False), ([0, 29999], True):
        let_read(person.key, users)
        assert ("Other users may have access" in person.run(None, "key", "show", person.key).stderr) == is_open


def test_a_group_may_read_an_identity_only_on_a_secret_volume(server, folder):
    def mounted(mode, access):
        """As Kubernetes mounts a secret with fsGroup."""
        script = f"""mount -t tmpfs -o mode=755 none {volume}
            install -D -m {mode} -g {server.uid} {server.identity_file} {volume}/..data/identity
            ln -s ..data/identity {volume}/identity
            mount -o remount,bind,{access} {volume}
            exec "$0" "$@" """
        return {"launcher": ["unshare", "--mount", "sh", "-ec", script], "MACHINE_IDENTITY_FILE": volume / "identity"}

    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode:
        lacks_tool("mount namespaces are not permitted")
    volume = folder / "volume"
    volume.mkdir()
    reads_identity(server, **mounted("440", "ro"))
    refuses(server, 77, OPEN, **mounted("644", "ro"))
    refuses(server, 77, OPEN, **mounted("440", "rw"))


def test_a_cut_or_changed_identity_is_refused_and_not_shown(server, subtests):
    good, digits = server.identity_file.read_text(), scalar_of(server.identity_file).hex()
    for name, text, words in (
            ("empty", "", "is not a machine identity"), ("too long", good * 10, "is not a machine identity"),
            ("a later version", good.replace("identity 1", "identity 10"), "has a version"),
            *((f"cut at {length}", good[:length], "is damaged") for length in (19, 60, 116, 117, 500)),
            *((f"the key {digit}…", good.replace(digits, digit * 96), "is damaged") for digit in "01fx"),
            ("another signature", good[:-60] + good[-60:-40].swapcase() + good[-40:], "is damaged")):
        with subtests.test(name):
            server.identity_file.write_text(text)
            assert digits[:16] not in refuses(server, 2, words).stderr


def test_another_library_reads_a_new_identity(folder):
    identity, machine = make_identity("alpha", folder, find_executables())
    certificate = certificate_of(machine)
    certificate.verify_directly_issued_by(certificate)
    assert certificate.subject.rfc4514_string() == "O=renclave,CN=alpha"
    assert identity.read_text() == f"renclave-identity 1\n{scalar_of(identity).hex()}\n{machine.read_text()}"
    key = ec.derive_private_key(int.from_bytes(scalar_of(identity)), ec.SECP384R1())
    assert key.public_key() == certificate.public_key()


def writable_memory(process):
    """Its locked memory, and the rest."""
    regions = re.findall(r"^(\w+)-(\w+) rw.*?^VmFlags:([^\n]*)", pathlib.Path(f"/proc/{process.pid}/smaps").read_text(),
                         re.MULTILINE | re.DOTALL)
    locked, ordinary = bytearray(), bytearray()
    with open(f"/proc/{process.pid}/mem", "rb", buffering=0) as memory:
        for start, end, flags in regions:
            memory.seek(int(start, 16))
            (locked if "lo" in flags.split() else ordinary).extend(memory.read(int(end, 16) - int(start, 16)))
    return locked, ordinary


def test_the_keys_of_an_identity_are_only_in_locked_memory(server):
    scalar = scalar_of(server.identity_file)
    state_key = HKDF(SHA512(), 32, None, b"renclave/server/state-key/v1").derive(scalar)
    with server.running():
        assert ask(server.port, "POST", "/enclave/generate-attestation", "{}")[0] == 200
        locked, ordinary = writable_memory(server.processes["enclave"])
    assert [locked.count(secret) > 0 for secret in (scalar, state_key)] == [True, True]
    # Libraries keep numbers in reverse, and malloc overwrites the first 16 bytes of a freed block.
    forms = scalar, scalar[::-1], scalar.hex().encode(), state_key
    assert [ordinary.count(form[16:]) for form in forms] == [0, 0, 0, 0]


@pytest.mark.parametrize("executable", ["renclave-enclave", "renclave-enclave-dev"])
def test_other_enclaves_refuse_the_settings_of_a_server(folder, executable):
    instance = Instance("other", folder, find_executables())
    instance.commands["enclave"] = [find_executables() / executable]
    for name, value in ("MACHINE_IDENTITY_FILE", folder / "identity"), ("AUTO_UNLOCK", "true"):
        refuses(instance, 2, f"{name} works only with renclave-enclave-server", **{name: value})


def test_a_trial_says_that_it_stores_no_state(folder):
    with Instance("trial", folder, find_executables(), {"STATE_DIRECTORY": str(folder)}).running():
        assert "STATE_DIRECTORY has no effect" in (folder / "trial.log").read_text()
