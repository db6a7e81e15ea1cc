#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Builds the image, tags it docker-renclave-v2 and renclave-v2:latest, prints its size, and fails if it is too large.
#
#   docker/scripts/build-image.sh                    from the sources, in a container with Swift
#   docker/scripts/build-image.sh --resolved FILE    the same, with the commits of another Package.resolved
#   docker/scripts/build-image.sh --prebuilt FOLDER  from executables of a release build on Debian 12, in a minute
#
# Dependencies have the versions of scripts/package/swift-packages.txt, and the commits of Package.resolved if it
# exists. The label io.renclave.resolved records them in the format of --resolved.
#
# RENCLAVE_ENGINE, RUNTIME_IMAGE and SWIFT_IMAGE set the engine and the base images. BUILD_OPTIONS adds options to every
# build, for example BUILD_OPTIONS='--isolation chroot --network host' if podman cannot run containers.
#
# scripts/package/release-image.sh sets RENCLAVE_RELEASE_BILL (see sbom.py), and RENCLAVE_POLICY, which has the
# measurements for Nitro.
set -uo pipefail

cd "$(dirname "$0")/../.." || exit 1
# shellcheck source=docker/scripts/engine.sh
. docker/scripts/engine.sh

limit_compressed=120 limit_unpacked=200 # MB, of 1,000,000 bytes
prebuilt='' resolved=''
[[ ! -f Package.resolved ]] || resolved=Package.resolved
while [[ $# -ge 2 && $1 =~ ^--(prebuilt|resolved)$ ]]; do
    [[ $1 == --resolved ]] && resolved=$2 || prebuilt=$2
    shift 2
done
if (($# > 0)); then
    printf 'usage: docker/scripts/build-image.sh [--prebuilt FOLDER] [--resolved FILE]\n' >&2
    exit 2
fi

folder=$(mktemp -d) || exit 1
trap 'rm -rf "$folder"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

stop() {
    printf 'build-image: %s\n' "$*" >&2
    exit 1
}

# build <context> <options...>: sets $built to the image's identifier.
build() {
    "$engine" build -f docker/Dockerfile --iidfile "$folder/identifier" "${options[@]}" "${@:2}" "$1" ||
        stop "the build failed"
    built=$(<"$folder/identifier")
}

# copy_out <path> <file>: copies a file out of the image that was just built.
copy_out() {
    local container
    container=$("$engine" create --no-healthcheck "$built" true) || stop "cannot create a container"
    "$engine" cp "$container:$1" "$2"
    "$engine" rm "$container" >/dev/null
    [[ -f $2 ]] || stop "the image has no $1"
}

# Uses a separate build context, so that the source tree does not change.
lay_out_prebuilt() {
    context=$folder/context
    local to=$context/docker/prebuilt
    mkdir -p "$to/bin" "$context/packaging"
    install -m 0755 "$prebuilt"/renclave{,-enclave-dev,-enclave-server,-host} "$to/bin/" ||
        stop "$prebuilt is missing an executable"
    install -d -m 0755 "$to/share" "$to/share/renclave"
    scripts/package/server-policy.sh "$to/bin" >"$folder/policy" || stop "cannot measure renclave-enclave-server"
    install -m 0644 "$folder/policy" "$to/share/renclave/renclave-server.policy.json"
    [[ -z ${RENCLAVE_RELEASE_BILL:-} ]] || install -m 0644 "$RENCLAVE_POLICY" "$to/share/renclave/renclave.policy.json"
    install -m 0644 "$resolved" "$to/Package.resolved"
    cp -r LICENSE THIRD-PARTY-NOTICES.md docs "$context/"
    cp -r docker/scripts "$context/docker/"
    cp -r packaging/haproxy "$context/packaging/"
    build "$context" --target image
    copy_out /var/lib/dpkg/status "$folder/status"
    docker/scripts/sbom.py "$to/bin" "$resolved" "$folder/status" >"$to/sbom.spdx.json" ||
        stop "the bill of materials could not be created"
}

# Prints the size of the image, and fails if it is too large. Layers may be compressed already. The files that only
# describe the image count too, but they are small.
judge_size() {
    local compressed unpacked
    mkdir "$folder/saved"
    "$engine" save "$image" | tar -x -C "$folder/saved" || stop "the image cannot be saved"
    unpacked=$(find "$folder/saved" -type f -exec gzip -dcf {} + | wc -c)
    compressed=$(find "$folder/saved" -type f -exec gzip -dcf {} + | gzip | wc -c)
    printf '%d MB compressed (limit %d), %d MB unpacked (limit %d)\n' $((compressed / 1000000)) "$limit_compressed" \
        $((unpacked / 1000000)) "$limit_unpacked"
    ((compressed < limit_compressed * 1000000 && unpacked < limit_unpacked * 1000000)) || stop "the image is too large"
}

find_engine
read -r -a options <<<"${BUILD_OPTIONS:-}"
[[ $engine != podman ]] || options+=(--format docker) # podman's default format has no health check
version=$(sed -n 's/.*static let product = "\(.*\)"/\1/p' Sources/Protocol/Version.swift)
# Without a repository, the commit is empty, and the date is that of Unix time 0.
revision=$(git rev-parse HEAD 2>/dev/null)
[[ -z $revision || -z $(git status --porcelain) ]] || revision+=-modified
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || echo 0)
export SOURCE_DATE_EPOCH
options+=(--build-arg "RUNTIME_IMAGE=${RUNTIME_IMAGE:-debian:bookworm-slim}"
    --build-arg "SWIFT_IMAGE=${SWIFT_IMAGE:-swift:6.3.1-bookworm}" --build-arg "VERSION=$version"
    --build-arg "REVISION=$revision" --build-arg "SOURCE_DATE_EPOCH=$SOURCE_DATE_EPOCH"
    --build-arg "CREATED=$(date --utc --date "@$SOURCE_DATE_EPOCH" +%Y-%m-%dT%H:%M:%SZ)")

if [[ -z $resolved ]]; then
    [[ -z $prebuilt ]] || stop "--prebuilt requires --resolved FILE, because there is no Package.resolved here"
    resolved=$folder/resolved.json
    build . --target resolve
    copy_out /source/Package.resolved "$resolved"
fi
versions=$(jq -c . "$resolved") || stop "$resolved is not a valid Package.resolved"
options+=(--build-arg "RESOLVED=$versions")
context=. target=runtime
if [[ -n $prebuilt ]]; then
    lay_out_prebuilt
    target=prebuilt
fi
build "$context" --target "$target" -t "$image" -t renclave-v2:latest -t "renclave-v2:$version"
judge_size
