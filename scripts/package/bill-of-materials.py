#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Write the bill of materials of a release, as SPDX 2.3 in JSON. The same input gives the same bytes.

    scripts/package/bill-of-materials.py VERSION FOLDER FILE

FOLDER has the files of the release. Run it in the source tree, on the system that built them: it reads the versions of
the compilers and of the static libraries there. The time is SOURCE_DATE_EPOCH.
"""

import datetime
import hashlib
import importlib
import json
import os
import pathlib
import re
import subprocess
import sys
import uuid

# The container image's bill has the same entries for Swift's and Debian's packages.
sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "docker/scripts"))
sbom = importlib.import_module("sbom")

CHECKOUTS = pathlib.Path(".build/checkouts")
# The tool in the archive also contains SQLite.
LINKED = sbom.LINKED + "|libsqlite3-dev"
# They build the kernel of the image for Nitro, and the packages.
DEBIAN_TOOLS = r"gcc-\d+|binutils|dpkg"


def release_file(path: pathlib.Path) -> dict:
    data = path.read_bytes()
    return {
        "SPDXID": "SPDXRef-File-" + re.sub(r"[^A-Za-z0-9.-]", "-", path.name),
        "fileName": f"./{path.name}",
        "checksums": [{"algorithm": name.upper(), "checksumValue": hashlib.new(name, data).hexdigest()}
                      for name in ("sha1", "sha256")],
    }


def product(version: str, files: list[dict]) -> dict:
    # Section 7.9 of the specification.
    digests = "".join(sorted(file["checksums"][0]["checksumValue"] for file in files))
    code = {"packageVerificationCodeValue": hashlib.sha1(digests.encode()).hexdigest()}
    return sbom.package("renclave", "renclave", version, licenseDeclared="MIT", filesAnalyzed=True,
                        packageVerificationCode=code)


def found(pattern: str, text: str) -> str:
    """The parts of a version that a pattern finds, joined by dots."""
    return ".".join(re.findall(pattern, text)) or sys.exit(f"bill-of-materials: no version matches {pattern}")


def copied_libraries() -> list[tuple[str, dict]]:
    """The C libraries of which Swift packages carry a copy, each with the name of that package."""
    copies = []
    for owner in "swift-crypto", "swift-nio-ssl":
        commit = found(r"BoringSSL Commit: (\w+)", (CHECKOUTS / owner / "Package.swift").read_text("utf-8"))
        copies.append((owner, sbom.package(f"Copy-{owner}-boringssl", "boringssl", commit,
                                           f"pkg:github/google/boringssl@{commit}")))
    headers = "".join(path.read_text("utf-8") for path in CHECKOUTS.glob("swift-nio/Sources/CNIOLLHTTP/include/*.h"))
    copies.append(("swift-nio", sbom.package("Copy-llhttp", "llhttp", found(r"LLHTTP_VERSION_\w+ (\d+)", headers))))
    origin = (CHECKOUTS / "swift-crypto/Sources/CXKCP/vendored-sources.txt").read_text("utf-8")
    copies.append(("swift-crypto", sbom.package("Copy-xkcp", "XKCP", found(r"-g(\w+)\)", origin))))
    return copies


def toolchain() -> list[dict]:
    """Swift's compiler, with the C compiler and the linker that come with it, and Debian's tools."""
    def output(*command: str | pathlib.Path) -> str:
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    programs = pathlib.Path(json.loads(output("swiftc", "-print-target-info"))["paths"]["runtimeResourcePath"])
    patterns = {"swiftc": r"Swift version ([\d.]+)", "clang": r"clang version ([\d.]+)", "ld.lld": r"LLD ([\d.]+)"}
    tools = [sbom.package(f"Tool-{name}", name, found(pattern, output(programs / "../../bin" / name, "--version")))
             for name, pattern in patterns.items()]
    return tools + sbom.debian_packages("Tool", sbom.BUILD_STATUS, DEBIAN_TOOLS)


def kernel() -> dict:
    recipe = pathlib.Path("scripts/machine/build-kernel.sh").read_text("utf-8")
    name, version = found(r"(?m)^package=(.+)", recipe), found(r"(?m)^version=(.+)", recipe)
    return sbom.package("Kernel", name, version, f"pkg:deb/debian/{name}@{version}?arch=all",
                        comment="The kernel of the image for AWS Nitro.")


def content(version: str, folder: pathlib.Path) -> dict:
    files = [release_file(path) for path in sorted(folder.iterdir())]
    release, linux, tools, copies = product(version, files), kernel(), toolchain(), copied_libraries()
    linked = sbom.swift_packages(pathlib.Path("Package.resolved"))
    linked += sbom.debian_packages("Linked", sbom.BUILD_STATUS, LINKED)
    ours = release["SPDXID"]
    related = [
        ("SPDXRef-DOCUMENT", "DESCRIBES", ours),
        *((ours, "CONTAINS", part["SPDXID"]) for part in [*files, linux]),
        *((ours, "STATIC_LINK", library["SPDXID"]) for library in linked),
        *((f"SPDXRef-Swift-{owner}", "CONTAINS", library["SPDXID"]) for owner, library in copies),
        *((tool["SPDXID"], "BUILD_TOOL_OF", ours) for tool in tools),
    ]
    return {
        "packages": [release, *linked, *(library for _, library in copies), linux, *tools],
        "files": files,
        "relationships": [{"spdxElementId": one, "relationshipType": kind, "relatedSpdxElement": other}
                          for one, kind, other in related],
    }


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    version, folder, file = sys.argv[1:]
    parts = content(version, pathlib.Path(folder))
    created = datetime.datetime.fromtimestamp(int(os.environ.get("SOURCE_DATE_EPOCH", 0)), datetime.UTC)
    document = {
        "spdxVersion": "SPDX-2.3",
        "dataLicense": "CC0-1.0",
        "SPDXID": "SPDXRef-DOCUMENT",
        "name": f"renclave-{version}",
        "documentNamespace": uuid.uuid5(uuid.NAMESPACE_URL, json.dumps(parts)).urn,
        "creationInfo": {"created": created.strftime("%Y-%m-%dT%H:%M:%SZ"), "creators": ["Tool: renclave-sbom"]},
        **parts,
    }
    pathlib.Path(file).write_text(json.dumps(document, indent=1) + "\n", "utf-8")


if __name__ == "__main__":
    main()
