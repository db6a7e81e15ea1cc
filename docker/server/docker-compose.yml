# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# One instance of the server level; see docs/operating/containers.md. Root on this machine, and anyone who may use its
# container engine or read the volume enclave-files, can take the key alone.
#
# Put the variables into the file .env in this folder, create the external volumes below, and run
# "docker-compose up -d" here:
#
#   MACHINE_NAME                    the name that members see; used only at the first start
#   AUTO_UNLOCK, INSECURE_TEST      only for tests: both true store the quorum key too, so any snapshot can sign
#   COMPOSE_PROJECT_NAME            begins the volumes' names; by default server
#   PUBLISH_ADDRESS, PUBLISH_PORT   by default 127.0.0.1 and 3000
#
# The script "renclave" in this folder then runs the administrator's commands, such as "server init".
#
# Put further settings into docker-compose.override.yml. Another COMPOSE_PROJECT_NAME gives another instance, with its
# own volumes and identity. Compose 1.29 doesn't set it for -p. docker/docker-compose.yml in the sources explains the
# limits.

x-confined: &confined
  image: docker-renclave-v2
  pull_policy: never
  entrypoint: ["/app/scripts/supervise.sh"]
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  restart: unless-stopped
  stop_grace_period: 20s
  cpus: 1.0

services:
  gateway:
    <<: *confined
    command: /app/scripts/start-gateway.sh /var/lib/renclave http://localhost:${PUBLISH_PORT:-3000}/enclave/info
    user: "10002:10000"
    environment:
      HOST_PORT: "3000"
      ENCLAVE_SOCKET: /run/renclave/enclave.sock
      ENCLAVE_UID: "10001"
      API_TOKENS_FILE: /var/lib/renclave/tokens
      AUDIT_FILE: /var/lib/renclave/audit.jsonl
      READY_STATE: ReadyToSign
      SERVER_SETTINGS: /etc/renclave/server.conf
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:${PUBLISH_PORT:-3000}:3000"
    volumes:
      - enclave-socket:/run/renclave:ro
      - gateway-files:/var/lib/renclave
      - server-files:/etc/renclave:ro
    depends_on:
      - enclave
    mem_limit: 256m
    memswap_limit: 256m
    pids_limit: 256
    ulimits:
      core: 0
      nofile: 16384

  enclave:
    <<: *confined
    # Only this service builds the image, because two builds of one tag can collide.
    build:
      context: ../..
      dockerfile: docker/Dockerfile
      target: runtime
    command: ["/app/scripts/start-server.sh", "/var/lib/renclave-enclave"]
    user: "10001:10000"
    network_mode: none
    environment:
      ENCLAVE_SOCKET: /run/renclave/enclave.sock
      ENCLAVE_SOCKET_GROUP: "10000"
      ENCLAVE_ALLOWED_UIDS: "10002"
      MACHINE_NAME: ${MACHINE_NAME:?set it in .env}
      AUTO_UNLOCK: ${AUTO_UNLOCK:-false}
      INSECURE_TEST: ${INSECURE_TEST:-false}
    volumes:
      - enclave-socket:/run/renclave
      - enclave-files:/var/lib/renclave-enclave
    healthcheck:
      test: ["CMD", "test", "-S", "/run/renclave/enclave.sock"]
      interval: 10s
      timeout: 3s
      retries: 3
    # The first start needs 285 MB to compute the machine's eight words.
    mem_limit: 384m
    memswap_limit: 384m
    pids_limit: 512
    ulimits:
      core: 0
      memlock: 8388608
      nofile: 1024

# They take owner and mode from the image's directories. "down --volumes" never deletes an external volume.
volumes:
  enclave-socket:
  # The identity and the state. Never copy it, and keep it out of backups.
  enclave-files:
    external: true
    name: ${COMPOSE_PROJECT_NAME:-server}_enclave-files
  # Tokens, TLS and the audit log.
  gateway-files:
    external: true
    name: ${COMPOSE_PROJECT_NAME:-server}_gateway-files
  # What "renclave server" has set, and the administrator's invitation.
  server-files:
    external: true
    name: ${COMPOSE_PROJECT_NAME:-server}_server-files
