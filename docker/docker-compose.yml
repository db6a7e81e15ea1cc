# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# One instance in two containers, and more with profiles. For compose 1.29 and 2; see
# docs/operating/container-trial.md. In this folder:
#
#   docker-compose up                           gateway and enclave, on port 3000
#   docker-compose --profile host-only up       … and a gateway without an enclave, on 3001
#   docker-compose --profile sandbox up         … and "renclave sandbox" with SANDBOX_ARGUMENTS, on the host's loopback
#   docker-compose --profile signer up          … and a signer on 8550; see docs/operating/signer.md
#   docker-compose --profile standby up         … and in its place two signers with PostgreSQL, behind a load balancer
#   docker-compose --profile network-test up    … and a network test with its own targets
#   docker-compose --profile fleet up           … and three instances on 9000 to 9002 that share a key, behind a load
#                                               balancer
#
# These are development instances, and only the first one demands a token. Ports are published on PUBLISH_ADDRESS, by
# default 127.0.0.1. FLEET_PORT is the load balancer's port. RUST_LOG applies to gateways in a container without
# enclave.
#
# "up" recreates each container whose settings have changed, and an enclave loses its key with its container. So
# containers with an enclave take only one setting from the environment, EXPECTED_QUORUM_KEY for the fleet: set it in
# docker/.env, and recreate the instances one by one, as docs/operating/container-trial.md explains.
#
# memswap_limit is the sum of memory and swap. Equal to mem_limit, it disables swap, so no seed phrase reaches a disk.
# If you raise MAX_BODY_BYTES, raise both limits. pids_limit counts threads: an enclave has at most 17 and three more
# for each core, a gateway a few more than there are cores.

# Only renclave-v2-enclave builds the image, because two builds of one tag can collide. It starts with every profile.
x-image: &image
  image: docker-renclave-v2
  pull_policy: never
  entrypoint: ["/app/scripts/supervise.sh"]

x-confined: &confined
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  restart: unless-stopped

# A gateway uses up to 181 MB with the maximum number of large request bodies.
x-gateway: &gateway
  command: ["/app/bin/renclave-host"]
  stop_grace_period: 20s
  user: "10002:10000"
  cpus: 1.0
  mem_limit: 256m
  memswap_limit: 256m
  pids_limit: 256
  ulimits:
    core: 0
    nofile: 16384

# An instance in one container, run by start-services.sh. It needs these capabilities to run each process as its own
# user.
x-tee: &tee
  command: ["/app/scripts/start-services.sh"]
  stop_grace_period: 20s
  cap_add:
    - CHOWN
    - KILL
    - SETGID
    - SETPCAP
    - SETUID
  tmpfs:
    - /run
  cpus: 1.0
  mem_limit: 384m
  memswap_limit: 384m
  pids_limit: 384
  ulimits:
    core: 0
    memlock: 8388608
    nofile: 16384
  networks:
    - renclave-net

x-tee-environment: &tee-environment
  READY_STATE: ApplicationReady
  PEERS: http://renclave-v2-tee1:3000,http://renclave-v2-tee2:3000,http://renclave-v2-tee3:3000
  EXPECTED_QUORUM_KEY:

# The signers read one token from docker/signer, and write nothing there.
x-standby-signer: &standby-signer
  profiles:
    - standby
  command: /app/bin/renclave signer --listen 0.0.0.0:8550 --token-file token ${SIGNER_ARGUMENTS:-hot.wallet}
  user: ${SIGNER_USER:-1000:1000}
  working_dir: /signer
  environment:
    RENCLAVE_URL: http://renclave-v2:3000
    RENCLAVE_TOKEN_FILE: gateway-token
    RENCLAVE_QUORUM: quorum
    RENCLAVE_CALLER: ${SIGNER_CALLER:-payouts}.pem
    RENCLAVE_NODE:
    RENCLAVE_NODE_HEADER:
    # Only the signers and the database are on its network.
    RENCLAVE_SIGNER_STATE: postgresql://signer@renclave-v2-database:5432/journal?sslmode=disable
    RENCLAVE_SIGNER_COPY: /var/lib/renclave-signer
    PGPASSWORD: ${DATABASE_PASSWORD:-}
  # Never /ready: a standby is healthy too.
  healthcheck:
    test: ["CMD", "/app/scripts/ask.sh", "GET", "http://127.0.0.1:8550/upcheck"]
    interval: 10s
    timeout: 3s
    retries: 3
  volumes:
    - ./signer:/signer:ro
    - signer-files:/var/lib/renclave-signer
  networks:
    renclave-net:
      aliases:
        - renclave-v2-signers
    database: {}
  depends_on:
    - renclave-v2
    - renclave-v2-database

services:
  renclave-v2:
    <<: [*image, *confined, *gateway]
    container_name: renclave-v2-testing
    command: ["/app/scripts/start-gateway.sh", "/var/lib/renclave"]
    environment:
      HOST_PORT: "3000"
      ENCLAVE_SOCKET: /run/renclave/enclave.sock
      ENCLAVE_UID: "10001"
      RUST_LOG:
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:3000:3000"
    volumes:
      - enclave-socket:/run/renclave:ro
      - gateway-files:/var/lib/renclave
    networks:
      - renclave-net
    depends_on:
      - renclave-v2-enclave

  # It uses 35 MB with large bodies on all of its connections. It locks 5.4 MB at the start, and less than
  # 8 MiB in total with 255 members and a full queue.
  renclave-v2-enclave:
    <<: [*image, *confined]
    build:
      context: ..
      dockerfile: docker/Dockerfile
      target: runtime
      args:
        SWIFT_IMAGE: ${SWIFT_IMAGE:-swift:6.3.1-bookworm}
        RUNTIME_IMAGE: ${RUNTIME_IMAGE:-debian:bookworm-slim}
    container_name: renclave-v2-enclave
    command: ["/app/bin/renclave-enclave-dev"]
    stop_grace_period: 20s
    user: "10001:10000"
    network_mode: none
    environment:
      ENCLAVE_SOCKET: /run/renclave/enclave.sock
      ENCLAVE_SOCKET_GROUP: "10000"
      ENCLAVE_ALLOWED_UIDS: "10002"
    volumes:
      - enclave-socket:/run/renclave
    healthcheck:
      test: ["CMD", "test", "-S", "/run/renclave/enclave.sock"]
      interval: 10s
      timeout: 3s
      retries: 3
    cpus: 1.0
    mem_limit: 128m
    memswap_limit: 128m
    pids_limit: 512
    ulimits:
      core: 0
      memlock: 8388608
      nofile: 1024

  # --- host-only: a gateway without an enclave; /livez is 200, /readyz is 503 -----------------------------------------

  renclave-v2-host-only:
    <<: [*image, *confined, *gateway]
    profiles:
      - host-only
    environment:
      HOST_PORT: "3000"
      RUST_LOG:
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:3001:3000"
    networks:
      - renclave-net

  # --- sandbox: a whole company with a simulated chain ----------------------------------------------------------------
  #
  # The sandbox listens only on loopback, which a published port cannot reach. On the host's network, the URLs that it
  # prints work on the host, and its webhook reaches a backend there.

  renclave-v2-sandbox:
    <<: [*image, *confined]
    profiles:
      - sandbox
    container_name: renclave-v2-sandbox
    command: /app/bin/renclave sandbox ${SANDBOX_ARGUMENTS:-}
    network_mode: host
    # Not the user of the instance's gateway or enclave.
    user: "10003:10003"
    # A restart would create another company, with other URLs.
    restart: "no"
    stop_grace_period: 20s
    # The image's check would ask whatever has port 3000 on the host.
    healthcheck:
      test: ["NONE"]
    tmpfs:
      - /tmp
    cpus: 1.0
    mem_limit: 512m
    memswap_limit: 512m
    pids_limit: 1024
    ulimits:
      core: 0
      memlock: 8388608
      nofile: 16384

  # --- signer: JSON-RPC for a program, with the files in docker/signer ------------------------------------------------

  renclave-v2-signer:
    <<: [*image, *confined, *gateway]
    profiles:
      - signer
    command: /app/bin/renclave signer --listen 0.0.0.0:8550 --token-file token ${SIGNER_ARGUMENTS:-hot.wallet}
    # The owner of the files.
    user: ${SIGNER_USER:-1000:1000}
    working_dir: /signer
    environment:
      RENCLAVE_URL: http://renclave-v2:3000
      RENCLAVE_TOKEN_FILE: gateway-token
      RENCLAVE_QUORUM: quorum
      RENCLAVE_CALLER: ${SIGNER_CALLER:-payouts}.pem
      RENCLAVE_NODE:
      RENCLAVE_NODE_HEADER:
      # Beside its files, because SIGNER_USER could not write a named volume, and "down -v" would delete one.
      RENCLAVE_SIGNER_STATE: /signer/journal
    healthcheck:
      test: ["CMD", "/app/scripts/ask.sh", "GET", "http://127.0.0.1:8550/upcheck"]
      interval: 10s
      timeout: 3s
      retries: 3
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:8550:8550"
    volumes:
      - ./signer:/signer
    networks:
      - renclave-net
    depends_on:
      - renclave-v2

  # --- standby: two signers with one journal, of which one sends; see docs/operating/container-signers.md -------------

  renclave-v2-signer1:
    <<: [*standby-signer, *image, *confined, *gateway]

  renclave-v2-signer2:
    <<: [*standby-signer, *image, *confined, *gateway]

  renclave-v2-signer-balancer:
    <<: *confined
    profiles:
      - standby
    image: renclave-v2-signer-balancer
    pull_policy: never
    build:
      context: ..
      dockerfile: docker/Dockerfile
      target: balancer
      args:
        RUNTIME_IMAGE: ${RUNTIME_IMAGE:-debian:bookworm-slim}
    command: ["haproxy", "-db", "-f", "/etc/haproxy/signers.cfg"]
    environment:
      SIGNERS: renclave-v2-signers:8550
    healthcheck:
      test: ["CMD", "/app/scripts/ask.sh", "GET", "http://127.0.0.1:8550/upcheck"]
      interval: 10s
      timeout: 3s
      retries: 3
    cpus: 1.0
    mem_limit: 128m
    memswap_limit: 128m
    pids_limit: 64
    ulimits:
      core: 0
      nofile: 16384
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:8550:8550"
    networks:
      - renclave-net
    depends_on:
      - renclave-v2-signer1
      - renclave-v2-signer2

  renclave-v2-database:
    <<: *confined
    profiles:
      - standby
    image: renclave-v2-database
    pull_policy: never
    build:
      context: ..
      dockerfile: docker/Dockerfile.database
      args:
        RUNTIME_IMAGE: ${RUNTIME_IMAGE:-debian:bookworm-slim}
    environment:
      DATABASE_PASSWORD: ${DATABASE_PASSWORD:-}
    stop_grace_period: 60s
    tmpfs:
      - /tmp
    volumes:
      - database-files:/var/lib/postgresql
    cpus: 1.0
    mem_limit: 512m
    memswap_limit: 512m
    pids_limit: 128
    ulimits:
      core: 0
      nofile: 16384
    networks:
      - database

  # --- network-test: an isolated network, without published ports -----------------------------------------------------
  #
  # 192.0.2.0/24 is reserved for examples, so it is no network that this machine needs.

  renclave-v2-network-test:
    <<: [*image, *confined, *gateway]
    profiles:
      - network-test
    environment:
      HOST_PORT: "3000"
      RUST_LOG:
      NETWORK_TAP_INTERFACE: eth0
      NETWORK_GUEST_CIDR: 192.0.2.100/24
      NETWORK_GATEWAY: 192.0.2.101
      NETWORK_TEST_ADDRESS: 192.0.2.102
      NETWORK_DNS_SERVERS: 192.0.2.102:5353
      NETWORK_TEST_HOSTNAME: renclave.test
      NETWORK_TEST_URL: http://192.0.2.101:3000/livez
    sysctls:
      net.ipv4.ping_group_range: "10000 10000"
    networks:
      network-test:
        ipv4_address: 192.0.2.100
    depends_on:
      - renclave-v2-network-target
      - renclave-v2-network-dns

  renclave-v2-network-target:
    <<: [*image, *confined, *gateway]
    profiles:
      - network-test
    environment:
      HOST_PORT: "3000"
    networks:
      network-test:
        ipv4_address: 192.0.2.101

  renclave-v2-network-dns:
    <<: *confined
    profiles:
      - network-test
    image: renclave-v2-responder
    pull_policy: never
    build:
      context: ..
      dockerfile: docker/Dockerfile
      target: responder
      args:
        RUNTIME_IMAGE: ${RUNTIME_IMAGE:-debian:bookworm-slim}
    cpus: 0.5
    mem_limit: 64m
    memswap_limit: 64m
    pids_limit: 32
    ulimits:
      core: 0
      nofile: 1024
    networks:
      network-test:
        ipv4_address: 192.0.2.102

  # Runs the test once, prints the answer, and exits with 0 if every part succeeded.
  renclave-v2-network-check:
    <<: [*image, *confined]
    profiles:
      - network-test
    command: ["/app/scripts/check-network.sh", "http://renclave-v2-network-test:3000"]
    user: "10002:10000"
    restart: "no"
    cpus: 0.5
    mem_limit: 64m
    memswap_limit: 64m
    pids_limit: 32
    ulimits:
      core: 0
      nofile: 1024
    networks:
      - network-test
    depends_on:
      - renclave-v2-network-test

  # --- fleet: instances are ready when they have the quorum key, and forward it to the others -------------------------

  renclave-v2-tee1:
    <<: [*image, *confined, *tee]
    profiles:
      - fleet
    container_name: renclave-v2-tee1
    environment: *tee-environment
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:9000:8080"

  renclave-v2-tee2:
    <<: [*image, *confined, *tee]
    profiles:
      - fleet
    container_name: renclave-v2-tee2
    environment: *tee-environment
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:9001:8080"

  renclave-v2-tee3:
    <<: [*image, *confined, *tee]
    profiles:
      - fleet
    container_name: renclave-v2-tee3
    environment: *tee-environment
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:9002:8080"

  renclave-v2-balancer:
    <<: *confined
    profiles:
      - fleet
    image: renclave-v2-balancer
    pull_policy: never
    build:
      context: ..
      dockerfile: docker/Dockerfile
      target: balancer
      args:
        RUNTIME_IMAGE: ${RUNTIME_IMAGE:-debian:bookworm-slim}
    # When stopped, it finishes its requests, which take up to 35 s.
    stop_grace_period: 40s
    # For the admin socket. In other directories, the owner of a tmpfs depends on the engine.
    tmpfs:
      - /tmp
    cpus: 1.0
    mem_limit: 256m
    memswap_limit: 256m
    pids_limit: 64
    ulimits:
      core: 0
      nofile: 16384
    ports:
      - "${PUBLISH_ADDRESS:-127.0.0.1}:${FLEET_PORT:-3080}:3080"
    networks:
      - renclave-net
    depends_on:
      - renclave-v2-tee1
      - renclave-v2-tee2
      - renclave-v2-tee3

networks:
  renclave-net:
    name: docker_renclave-net
  database:
    internal: true
  network-test:
    internal: true
    ipam:
      config:
        - subnet: 192.0.2.0/24

# It takes owner and mode from the image's directory: only the enclave's user may write, and the group may enter. It
# contains a socket and empty files.
volumes:
  enclave-socket:
  # Tokens and the audit log.
  gateway-files:
  # The copy of the audit log in the profile standby. As in /tmp, any SIGNER_USER can create a private folder there.
  signer-files:
  # The journal of the profile standby.
  database-files:
