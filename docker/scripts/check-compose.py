#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check that docker-compose accepts docker-compose.yml, and that the file keeps the promises of the documentation.

    docker/scripts/check-compose.py [FILE, by default docker/docker-compose.yml]

Debian's docker-compose 1.29 refuses everything that only compose 2 knows.
"""

import os
import subprocess
import sys
from collections.abc import Collection

import yaml

ENCLAVE = ["/app/bin/renclave-enclave-dev"]
INSTANCE = ["/app/scripts/start-services.sh"]
PROFILES = "host-only", "network-test", "fleet", "sandbox", "signer", "standby"


def main():
    path = sys.argv[1] if len(sys.argv) > 1 else "docker/docker-compose.yml"
    profiles = [f"--profile={name}" for name in PROFILES]
    command = ["docker-compose", "-f", path, *profiles, "config", "-q"]
    # Otherwise docker-compose reports each use to Docker Desktop.
    silent = {**os.environ, "METRICS_SOCKET_FILE": "/dev/null", "MACHINE_NAME": "vault1"}
    if subprocess.run(command, env=silent, check=False).returncode != 0:
        sys.exit(f"FAIL docker-compose refuses {path}")
    with open(path, encoding="utf-8") as file:
        made = yaml.safe_load(file)
    promises = promises_of_server(made) if "enclave" in made["services"] else (
        promises_of_names(made) | promises_of_standby(made) | promises_of_sandbox(made["services"]))
    promises |= promises_of_images(made["services"].values())
    for name, service in made["services"].items():
        promises |= {f"{name} {promise}": kept for promise, kept in promises_of_service(service, made).items()}
    broken = [promise for promise, kept in promises.items() if not kept]
    for promise in broken:
        print(f"FAIL {path}: this does not hold: {promise}")
    if broken:
        sys.exit(1)
    print(f"check-compose: ok, {path} keeps {len(promises)} promises")


def promises_of_names(made):
    """The documentation and users' commands rely on these names, and on the separation of gateway and enclave."""
    gateway, enclave = made["services"]["renclave-v2"], made["services"]["renclave-v2-enclave"]
    signer = made["services"]["renclave-v2-signer"]
    return {
        "renclave-v2 uses the image docker-renclave-v2": gateway["image"] == "docker-renclave-v2",
        "renclave-v2 is the container renclave-v2-testing": gateway["container_name"] == "renclave-v2-testing",
        "renclave-v2 is on port 3000": gateway["ports"][0].endswith(":3000:3000"),
        "renclave-v2 writes nothing to the socket's volume": "enclave-socket:/run/renclave:ro" in gateway["volumes"],
        "renclave-v2 and renclave-v2-enclave have different users": gateway["user"] != enclave["user"],
        "renclave-v2-enclave runs only the enclave": enclave["command"] == ENCLAVE,
        "renclave-v2-enclave has no network": enclave.get("network_mode") == "none",
        "the signer's journal is in docker/signer, which it can write": "./signer:/signer" in signer["volumes"]
        and signer["environment"].get("RENCLAVE_SIGNER_STATE") == "/signer/journal",
        "the network is docker_renclave-net": made["networks"]["renclave-net"]["name"] == "docker_renclave-net",
        "the network of the network test is isolated": made["networks"]["network-test"]["internal"] is True,
    }


def promises_of_standby(made: dict) -> dict[str, bool]:
    first, second, balancer, database = (
        made["services"][f"renclave-v2-{name}"] for name in ("signer1", "signer2", "signer-balancer", "database"))
    name = balancer["environment"]["SIGNERS"].partition(":")[0]
    return {
        "both signers are the same, and share a journal in the database": first == second
        and first["environment"].get("RENCLAVE_SIGNER_STATE", "").startswith(
            "postgresql://signer@renclave-v2-database:"),
        "the signers' copy of the audit log is on a volume":
        f"signer-files:{first['environment'].get('RENCLAVE_SIGNER_COPY')}" in first["volumes"],
        "the signers' balancer finds both under one name": name in first["networks"]["renclave-net"]["aliases"],
        "only the signers reach the database": "ports" not in database and database["networks"] == ["database"]
        and made["networks"]["database"]["internal"] is True
        and sum("database" in service.get("networks", []) for service in made["services"].values()) == 3,
        "the database's files are on a volume": database.get("volumes") == ["database-files:/var/lib/postgresql"],
    }


def promises_of_sandbox(services: dict) -> dict[str, bool]:
    sandbox = services["renclave-v2-sandbox"]
    on_host = [service for service in services.values() if service.get("network_mode") == "host"]
    by_default = {name for name, service in services.items() if not service.get("profiles")}
    return {
        "only the gateway and the enclave start by default": by_default == {"renclave-v2", "renclave-v2-enclave"},
        "the sandbox, and nothing else, is on the host's network": on_host == [sandbox]
        and sandbox["command"].startswith("/app/bin/renclave sandbox "),
        "the sandbox gets no files, settings or ports": not {"volumes", "environment", "ports"} & sandbox.keys(),
        "the sandbox can create its folder": sandbox.get("tmpfs") == ["/tmp"],
        "the sandbox has no health check to call the host": sandbox.get("healthcheck") == {"test": ["NONE"]},
    }


def promises_of_server(made: dict) -> dict[str, bool]:
    gateway, enclave = made["services"]["gateway"], made["services"]["enclave"]
    return {
        "gateway and enclave have different users": gateway["user"] != enclave["user"],
        "the gateway mounts only the socket, its own files and its settings": gateway["volumes"] == [
            "enclave-socket:/run/renclave:ro", "gateway-files:/var/lib/renclave", "server-files:/etc/renclave:ro"],
        "the gateway demands a token": "API_TOKENS_FILE" in gateway["environment"],
        "the enclave has no network": enclave.get("network_mode") == "none",
        "the enclave may lock memory": "memlock" in enclave["ulimits"],
        "the enclave has the memory for its first start": int(enclave["mem_limit"].removesuffix("m")) >= 320,
        "each project has volumes of its own, and down --volumes deletes only the socket's": made["volumes"] == {
            "enclave-socket": None, **{name: {"external": True, "name": f"${{COMPOSE_PROJECT_NAME:-server}}_{name}"}
                                       for name in ("enclave-files", "gateway-files", "server-files")}},
    }


def promises_of_images(services: Collection[dict]) -> dict[str, bool]:
    built = [service["image"] for service in services if "build" in service]
    return {f"exactly one service builds {service['image']}": built.count(service["image"]) == 1
            for service in services}


def promises_of_service(service, made):
    profiles, networks = set(service.get("profiles", [])), set(service.get("networks", []))
    needed = [made["services"][name] for name in service.get("depends_on", [])]
    ports = service.get("ports", [])
    promises = {
        "never pulls its image": service.get("pull_policy") == "never",
        "starts together with the services that it needs": all(
            set(other.get("profiles", [])) <= profiles for other in needed
        ),
        "uses declared networks": networks <= made.get("networks", {}).keys(),
        "publishes its ports on PUBLISH_ADDRESS": all(
            str(port).startswith("${PUBLISH_ADDRESS:-127.0.0.1}:") for port in ports
        ),
        "has a read-only root file system": service.get("read_only") is True,
        "drops all capabilities": service.get("cap_drop") == ["ALL"],
        "cannot gain privileges": "no-new-privileges:true" in service.get("security_opt", []),
        "has limits": {"cpus", "mem_limit", "pids_limit"} <= service.keys(),
        "cannot swap": service.get("memswap_limit") == service.get("mem_limit"),
    }
    if "network-test" in profiles:
        promises["is only in the isolated network"] = networks == {"network-test"} and not ports
    if service.get("image") == "docker-renclave-v2" and service["command"] in (ENCLAVE, INSTANCE):
        promises["may lock memory"] = "memlock" in service.get("ulimits", {})
        promises["has the time that gateway and enclave need to stop"] = service.get("stop_grace_period") == "20s"
        # If a setting changes, "up" recreates the container, and its enclave loses the key.
        promises["takes only EXPECTED_QUORUM_KEY from the environment"] = all(
            name == "EXPECTED_QUORUM_KEY" or (value is not None and "$" not in str(value))
            for name, value in service["environment"].items()
        )
    return promises


if __name__ == "__main__":
    main()
