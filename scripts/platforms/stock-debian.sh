#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Follows the README in a minimal Debian that has only make and the Swift toolchain, with a clone of the last commit. It
# needs root. The system stays in .build/platforms until the next run, so that a failure can be examined.
#
#   scripts/platforms/stock-debian.sh 12    make run, the README's request, then make test
#   scripts/platforms/stock-debian.sh 13    make setup, then make demo
set -euo pipefail

cd "$(dirname "$0")/../.."
tree=$PWD/.build/platforms/stock-${1:-}

inside() { scripts/platforms/enter.sh "$tree" env --chdir=/root/renclave "$@" </dev/null; }

# prepare <suite>
prepare() {
    rm -rf --one-file-system "$tree"
    scripts/machine/bootstrap.sh "$1" "$tree"
    git clone --quiet --no-hardlinks . "$tree/root/renclave"
    inside DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends make >/dev/null
}

# Runs in that system, with the README's request on a port that is not the user's.
follow_make_run() {
    local request
    export HOST_PORT=$((32000 + RANDOM % 700))
    request=$(grep -m 1 '^curl ' README.md | sed "s/:3000/:$HOST_PORT/")
    setsid make run &
    until (exec 3<>"/dev/tcp/127.0.0.1/$HOST_PORT") 2>/dev/null && bash -c "$request" 2>&1 | grep -q seed_phrase; do
        kill -0 $! || exit 1
        sleep 1
    done
    printf 'make run: the first response came after %d s\n' "$SECONDS"
    kill -- -$!
    wait
}

case ${1:-} in
    12)
        prepare bookworm
        inside bash -c "$(declare -f follow_make_run); follow_make_run"
        time inside make test
        ;;
    13)
        prepare trixie
        inside make setup
        inside make demo
        ;;
    *)
        printf 'usage: scripts/platforms/stock-debian.sh 12 | 13\n' >&2
        exit 2
        ;;
esac
