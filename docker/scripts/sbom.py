#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Print the software bill of materials of an image, as SPDX 2.3 in JSON.

    docker/scripts/sbom.py EXECUTABLES RESOLVED STATUS

EXECUTABLES is the folder of the executables, RESOLVED the Package.resolved of their build, and STATUS the file
/var/lib/dpkg/status of the image. Run it in the source tree, on the system that built the executables: Swift's runtime
and some of its Debian libraries are linked into them. The same input gives the same bytes. The time is
SOURCE_DATE_EPOCH, the time of the commit.

On another system, set RENCLAVE_RELEASE_BILL to the bill of materials of the release that has the executables.
"""

import datetime
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys
import uuid
from urllib.parse import quote

VERSION = pathlib.Path("Sources/Protocol/Version.swift")
BUILD_STATUS = pathlib.Path("/var/lib/dpkg/status")
# Other libraries are loaded from the image.
LINKED = r"libc6-dev|libgcc-\d+-dev|libstdc\+\+-\d+-dev|lib(qrcodegen|secp256k1|sodium|ssl|utf8proc)-dev"


def main():
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    executables, resolved, status = map(pathlib.Path, sys.argv[1:])
    version = re.search(r'static let product = "(.+)"', VERSION.read_text("utf-8"))[1]
    image = package("image", "renclave-v2", version, primaryPackagePurpose="CONTAINER")
    files = [executable(path) for path in sorted(executables.iterdir())]
    product = package("renclave", "renclave", version, licenseDeclared="MIT", filesAnalyzed=True)
    # Section 7.9 of the specification.
    digests = "".join(sorted(file["checksums"][0]["checksumValue"] for file in files))
    code = hashlib.sha1(digests.encode()).hexdigest()
    product["packageVerificationCode"] = {"packageVerificationCodeValue": code}
    linked = linked_packages(resolved)
    loaded = debian_packages("Image", status, ".*")
    related = [
        ("SPDXRef-DOCUMENT", "DESCRIBES", [image]),
        (image["SPDXID"], "CONTAINS", [product, *loaded]),
        (product["SPDXID"], "CONTAINS", files),
        (product["SPDXID"], "STATIC_LINK", linked),
    ]
    content = {
        "packages": [image, product, *linked, *loaded],
        "files": files,
        "relationships": [
            {"spdxElementId": one, "relationshipType": kind, "relatedSpdxElement": other["SPDXID"]}
            for one, kind, others in related
            for other in others
        ],
    }
    created = datetime.datetime.fromtimestamp(int(os.environ.get("SOURCE_DATE_EPOCH", 0)), datetime.UTC)
    document = {
        "spdxVersion": "SPDX-2.3",
        "dataLicense": "CC0-1.0",
        "SPDXID": "SPDXRef-DOCUMENT",
        "name": f"renclave-v2-{version}",
        "documentNamespace": uuid.uuid5(uuid.NAMESPACE_URL, json.dumps(content)).urn,
        "creationInfo": {
            "created": created.strftime("%Y-%m-%dT%H:%M:%SZ"),
            "creators": ["Tool: renclave-sbom"],
        },
        **content,
    }
    print(json.dumps(document, indent=1))


def executable(path):
    data = path.read_bytes()
    digests = {"SHA1": hashlib.sha1(data), "SHA256": hashlib.sha256(data)}
    return {
        "SPDXID": f"SPDXRef-File-{path.name}",
        "fileName": f"./app/bin/{path.name}",
        "checksums": [{"algorithm": name, "checksumValue": digest.hexdigest()} for name, digest in digests.items()],
    }


def linked_packages(resolved: pathlib.Path) -> list[dict]:
    if bill := os.environ.get("RENCLAVE_RELEASE_BILL"):
        packages = json.loads(pathlib.Path(bill).read_text("utf-8"))["packages"]
        return [each for each in packages if re.match("SPDXRef-(Swift|Linked)-", each["SPDXID"])]
    return swift_packages(resolved) + debian_packages("Linked", BUILD_STATUS, LINKED)


def swift_packages(resolved):
    compiler = subprocess.run(["swift", "--version"], capture_output=True, text=True, check=True).stdout
    packages = [package("Swift-runtime", "swift", re.search(r"Swift version ([\d.]+)", compiler)[1])]
    for pin in json.loads(resolved.read_text("utf-8"))["pins"]:
        name, location, state = pin["identity"], pin["location"], pin["state"]
        version = state.get("version", state["revision"])
        locator = f"pkg:swift/{location.removeprefix('https://').removesuffix('.git')}@{version}"
        source = f"git+{location}@{state['revision']}"
        packages.append(package(f"Swift-{name}", name, version, locator, downloadLocation=source))
    return packages


def debian_packages(group, status, wanted):
    """The installed packages whose names match a pattern."""
    packages = []
    for paragraph in status.read_text("utf-8").split("\n\n"):
        fields = dict(re.findall(r"^([A-Za-z-]+): (.*)$", paragraph, re.MULTILINE))
        if fields.get("Status") == "install ok installed" and re.fullmatch(wanted, fields["Package"]):
            name, version, architecture = fields["Package"], fields["Version"], fields["Architecture"]
            locator = f"pkg:deb/debian/{quote(name)}@{quote(version)}?arch={architecture}"
            supplier = f"Organization: {fields['Maintainer']}"
            packages.append(package(f"{group}-{name}-{architecture}", name, version, locator, supplier=supplier))
    return packages


def package(key, name, version, locator=None, **fields):
    made = {
        "SPDXID": "SPDXRef-" + re.sub(r"[^A-Za-z0-9.-]", "-", key),
        "name": name,
        "versionInfo": version,
        "downloadLocation": "NOASSERTION",
        "filesAnalyzed": False,
        **fields,
    }
    if locator:
        reference = {"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl", "referenceLocator": locator}
        made["externalRefs"] = [reference]
    return made


if __name__ == "__main__":
    main()
