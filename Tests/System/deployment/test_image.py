# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The writer of enclave images follows AWS's format."""

import json
import struct

from image import DESCRIPTION, HEADER, RAM_DISK, SECTION, compress, enclave_image, image_of, ram_disk, registers


def test_the_same_files_give_the_same_image():
    files = {"app/enclave": b"program", "proc": None}
    disk = compress(ram_disk(files))
    assert disk == compress(ram_disk(dict(reversed(files.items())))), "the order of the files changes the archive"
    image = enclave_image(b"kernel", "words", [disk], {"ImageName": "test"})
    assert image == enclave_image(b"kernel", "words", [disk], {"ImageName": "test"})
    assert image.startswith(b".eif\x00\x04") and image.endswith(RAM_DISK.to_bytes(2) + bytes(2) +
                                                                len(disk).to_bytes(8) + disk)
    assert registers(b"kernel", "words", [disk])["PCR0"] == registers(b"kernel", "words", [disk])["PCR1"]


def test_the_description_has_every_member_that_nitro_cli_requires(folder):
    """Compare with EifIdentityInfo and EifBuildInfo in src/defs/mod.rs of aws-nitro-enclaves-image-format."""
    executable = folder / "static"
    executable.write_bytes(b"\x7fELF".ljust(18, b"\0") + b"\x3e".ljust(46, b"\0"))
    image, _ = image_of(b"kernel", executable, {})
    sections, offset = {}, struct.calcsize(HEADER) + 4
    while offset < len(image):
        kind, _, size = struct.unpack_from(SECTION, image, offset)
        offset += struct.calcsize(SECTION) + size
        sections[kind] = image[offset - size:offset]
    description = json.loads(sections[DESCRIPTION])
    assert {name: type(value) for name, value in description.items()} == {
        "ImageName": str, "ImageVersion": str, "BuildMetadata": dict, "DockerInfo": dict, "CustomMetadata": dict}
    assert {name: type(value) for name, value in description["BuildMetadata"].items()} == dict.fromkeys(
        ["BuildTime", "BuildTool", "BuildToolVersion", "OperatingSystem", "KernelVersion"], str)
