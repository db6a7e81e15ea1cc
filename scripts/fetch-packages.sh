#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Downloads packages of any Debian suite without installing them. apt checks their signatures.
#
#   scripts/fetch-packages.sh [--with-libraries] FOLDER SUITE PACKAGE[=VERSION]…
#
# With src: before the names, their source packages are downloaded. --with-libraries adds every library that they depend
# on in that suite. The mirror is the one that this machine uses. The package lists are kept in .build/machine/apt, so
# the machine's own lists and sources stay as they are.
set -euo pipefail

with_libraries=false
if [[ ${1:-} == --with-libraries ]]; then
    with_libraries=true
    shift
fi
if [[ $# -lt 3 ]]; then
    printf 'usage: scripts/fetch-packages.sh [--with-libraries] FOLDER SUITE PACKAGE[=VERSION]…\n' >&2
    exit 2
fi
folder=$1 suite=$2
shift 2
cd "$(dirname "$0")/.."
state=$PWD/.build/machine/apt/$suite
mkdir -p "$folder" "$state/lists/partial" "$state/cache"

type=deb
[[ $* != src:* ]] || type=deb-src
mirror=$(scripts/machine/debian-mirror.sh)
keys=/usr/share/keyrings/debian-archive-keyring.gpg
exec 3>"$state/lock"
flock 3
printf '%s [signed-by=%s] %s %s main\n' "$type" "$keys" "$mirror" "$suite" >"$state/sources.list"

options=(-qq -o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=/dev/null
    -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null
    -o "Dir::State::Lists=$state/lists" -o Dir::State::status=/dev/null -o "Dir::Cache=$state/cache"
    -o Dir::Cache::pkgcache=pkgcache.bin -o Acquire::Languages=none -o APT::Sandbox::User=root)
apt-get "${options[@]}" update
cd "$folder"
if [[ $type == deb-src ]]; then
    apt-get "${options[@]}" source --download-only "${@#src:}"
    exit
fi
libraries=''
if $with_libraries; then
    libraries=$(apt-get "${options[@]}" install --simulate --no-install-recommends "$@" |
        awk '$1 == "Inst" && $2 ~ /^lib|^zlib/ { print $2 }')
fi
# shellcheck disable=SC2086 # a list of names
apt-get "${options[@]}" download "$@" $libraries
