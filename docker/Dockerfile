# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# The image of an instance: gateway, the enclaves for trials and servers, the tool, and the scripts that run them.
#
#   docker build -f docker/Dockerfile -t renclave-v2:latest .     build from the sources, in a container
#   docker/scripts/build-image.sh                                 the same, with labels and a check of the size
#
# Works with and without BuildKit, and with podman and buildah. SWIFT_IMAGE and RUNTIME_IMAGE accept a digest
# (name@sha256:…) to pin the base images. Targets: runtime (the last one, so the default), prebuilt, balancer,
# responder.

ARG SWIFT_IMAGE=swift:6.3.1-bookworm
ARG RUNTIME_IMAGE=debian:bookworm-slim

# --- other images, for the profiles of docker-compose.yml -------------------------------------------------------------
#
# They come first, because without BuildKit, Docker builds every stage above its target.

FROM ${RUNTIME_IMAGE} AS balancer
RUN apt-get update && apt-get install -y --no-install-recommends haproxy \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY docker/scripts/ask.sh /app/scripts/
COPY packaging/haproxy/haproxy.cfg packaging/haproxy/signers.cfg /etc/haproxy/
ENV FLEET_UNPRIVILEGED=1 \
    FLEET_NAMES=1 \
    FLEET_BIND=:3080 \
    FLEET_SOCKET=/tmp/admin.sock \
    FLEET_TEE1=renclave-v2-tee1:3000 \
    FLEET_TEE2=renclave-v2-tee2:3000 \
    FLEET_TEE3=renclave-v2-tee3:3000
USER haproxy
EXPOSE 3080
# HAProxy finishes its requests on this signal, but aborts them on SIGTERM.
STOPSIGNAL SIGUSR1
HEALTHCHECK --interval=10s --timeout=3s --start-period=5s --retries=3 \
    CMD ["/app/scripts/ask.sh", "GET", "http://127.0.0.1:8404/metrics"]
CMD ["haproxy", "-db", "-f", "/etc/haproxy/haproxy.cfg"]

# A DNS server that knows one name, for the network test.
FROM ${RUNTIME_IMAGE} AS responder
RUN apt-get update && apt-get install -y --no-install-recommends dnsmasq-base \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
USER nobody
CMD ["dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file", "--log-facility=-", "--user=", \
    "--group=", "--no-resolv", "--no-hosts", "--port=5353", "--address=/renclave.test/203.0.113.1"]

# --- the common part of all instance images, without executables ------------------------------------------------------

FROM ${RUNTIME_IMAGE} AS system

# The renclave tool needs the libraries, libpq only for a journal in PostgreSQL; nodes and webhooks behind https need
# the certificate authorities, and statements the time zones.
# If the base image has them all, this step needs no network.
RUN needed='ca-certificates libpq5 libsodium23 libsqlite3-0 libssl3 tzdata'; dpkg --status $needed >/dev/null 2>&1 \
    || { apt-get update && apt-get install -y --no-install-recommends $needed; }

# Fixed user ids, so that compose files, charts and volumes can use them.
RUN groupadd --gid 10000 renclave \
    && useradd --uid 10001 --gid renclave --no-create-home --home-dir /nonexistent \
        --shell /usr/sbin/nologin renclave-enclave \
    && useradd --uid 10002 --gid renclave --no-create-home --home-dir /nonexistent \
        --shell /usr/sbin/nologin renclave-host

# Removes the package manager and its C++ library, Perl, the account tools, the openssl command and
# character sets. Nothing needs them from here on; they are a third of the base image, and an attacker could use some
# of them. GnuTLS stays, because libpq needs it. No executable links libpq, so the last line loads it as the tool does,
# with all of its symbols.
RUN installed() { dpkg-query -W -f '${db:Status-Status} ${Package}\n' "$@" 2>/dev/null | sed -n 's/^installed //p'; } \
    && for packages in 'adduser openssl' \
        'apt libapt-pkg6.0 gpgv debian-archive-keyring libstdc++6 libxxhash0' \
        'passwd libsemanage2 libsemanage-common libsepol2' \
        'libseccomp2 e2fsprogs libext2fs2 libss2 logsave' perl-base; do \
        found=$(installed $packages); \
        [ -z "$found" ] || dpkg --purge --force-depends --force-remove-essential --force-remove-protected $found \
            || exit 1; \
    done \
    && rm -rf /usr/lib/*/gconv /var/lib/apt /var/cache/apt /var/cache/debconf /var/log/* /etc/apt \
        /etc/group- /etc/gshadow- /etc/passwd- /etc/shadow- /var/lib/dpkg/*-old \
        /var/lib/dpkg/info/*.symbols /var/lib/dpkg/info/*.templates /usr/share/bash-completion /usr/share/debconf \
        /usr/share/lintian /usr/share/perl5 /usr/share/zoneinfo/right \
    && find / -xdev -perm /6000 -type f -exec chmod a-s {} + \
    && test -s /etc/ssl/certs/ca-certificates.crt \
    && ! LD_BIND_NOW=1 LD_PRELOAD=libpq.so.5 /bin/true 2>&1 | grep .

# A single layer, so that removed files take no space.
FROM scratch AS image
ARG RUNTIME_IMAGE
COPY --from=system / /
# New volumes take their owners and contents from here; see start-gateway.sh.
RUN install -d -o renclave-enclave -g renclave -m 0750 /run/renclave && touch /run/renclave/new-installation \
    && install -d -o renclave-host -g renclave -m 0700 /var/lib/renclave \
    && install -d -o renclave-enclave -g renclave -m 0700 /var/lib/renclave-enclave \
    && install -d -m 1777 /var/lib/renclave-signer && touch /var/lib/renclave-signer/.keep \
    && mkdir /etc/renclave && ln -s /var/lib/renclave/token /etc/renclave/token

COPY LICENSE THIRD-PARTY-NOTICES.md /app/
COPY docs /app/docs
COPY docker/scripts/ask.sh docker/scripts/check-network.sh docker/scripts/healthcheck.sh \
    docker/scripts/start-gateway.sh docker/scripts/start-server.sh docker/scripts/start-services.sh \
    docker/scripts/apply-settings.sh docker/scripts/rotate-log.sh docker/scripts/supervise.sh /app/scripts/
COPY docker/scripts/no-nitro.sh /app/bin/renclave-enclave

# A gateway on loopback cannot be reached from outside the container. The documentation maps either port.
# A signer's journal would vanish with its container, so it has no place until a deployment gives it a volume.
ENV PATH=/app/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    RENCLAVE_BIN=/app/bin \
    RENCLAVE_SIGNER_STATE=none \
    HOST_ADDRESS=0.0.0.0 \
    HOST_PORT=3000,8080
EXPOSE 3000 8080
HEALTHCHECK --interval=10s --timeout=3s --start-period=5s --retries=3 CMD ["/app/scripts/healthcheck.sh"]
CMD ["/app/scripts/supervise.sh", "/app/scripts/start-services.sh"]

ARG VERSION=0.5.0
ARG REVISION=""
ARG CREATED=""
ARG RESOLVED=""
LABEL org.opencontainers.image.title="renclave" \
    org.opencontainers.image.description="A TEE instance: host gateway and enclave (development)" \
    org.opencontainers.image.licenses="MIT" \
    org.opencontainers.image.version="${VERSION}" \
    org.opencontainers.image.revision="${REVISION}" \
    org.opencontainers.image.created="${CREATED}" \
    org.opencontainers.image.base.name="${RUNTIME_IMAGE}" \
    io.renclave.resolved="${RESOLVED}"

# --- executables from elsewhere ---------------------------------------------------------------------------------------

FROM image AS prebuilt
COPY docker/prebuilt/ /app/

# --- executables built here -------------------------------------------------------------------------------------------

FROM ${SWIFT_IMAGE} AS toolchain
RUN apt-get update && apt-get install -y --no-install-recommends \
        binutils ca-certificates curl g++ git jq libncurses6 libp11-kit-dev libqrcodegen-dev libsecp256k1-dev \
        libsodium-dev libsqlite3-dev libssl-dev libutf8proc-dev libxml2 python3 \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source

# The versions of swift-packages.txt. RESOLVED (the text of a Package.resolved, on one line) adds their commits.
FROM toolchain AS resolve
ARG RESOLVED=""
COPY Package.swift ./
COPY scripts/package/swift-packages.txt scripts/package/versions.sh scripts/package/
RUN if [ -n "$RESOLVED" ]; then \
        printf '%s\n' "$RESOLVED" >Package.resolved && swift package resolve --force-resolved-versions \
            && scripts/package/versions.sh --check; \
    else \
        scripts/package/versions.sh --pin; \
    fi

FROM resolve AS build
ARG SOURCE_DATE_EPOCH=0
COPY scripts/build.sh scripts/
COPY scripts/package/static-libraries.txt scripts/package/
COPY Sources Sources
# SwiftPM requires the folder of every target, also of those that it does not build.
COPY Tests Tests
COPY Benchmarks Benchmarks
RUN cp Package.resolved /resolved.json \
    && scripts/build.sh renclave-enclave-dev renclave-enclave-server renclave-host renclave \
    && if ! cmp Package.resolved /resolved.json; then \
        echo "The build used other versions than the resolved ones." >&2; exit 1; \
    fi
COPY docker/scripts/sbom.py scripts/package/server-policy.sh /tools/
COPY --from=image /var/lib/dpkg/status /runtime-status
RUN folder=$(swift build -c release --show-bin-path) \
    && install -d /out/bin /out/share/renclave \
    && install -m 0755 "$folder/renclave-enclave-dev" "$folder/renclave-enclave-server" "$folder/renclave-host" \
        "$folder/renclave" /out/bin/ \
    && /tools/server-policy.sh /out/bin >/out/share/renclave/renclave-server.policy.json \
    && install -m 0644 Package.resolved /out/ \
    && SOURCE_DATE_EPOCH=$SOURCE_DATE_EPOCH python3 /tools/sbom.py /out/bin Package.resolved /runtime-status \
        >/out/sbom.spdx.json

FROM image AS runtime
COPY --from=build /out/ /app/
