#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Holds the Swift packages to the versions in swift-packages.txt. scripts/build.sh runs it around each build.
#
#   scripts/package/versions.sh --pin     writes Package.resolved from the list and fetches the packages, if it differs
#   scripts/package/versions.sh --check   fails unless SwiftPM's checkouts are exactly these, and unchanged
set -euo pipefail
export LC_ALL=C

cd "$(dirname "$0")/../.."
list=scripts/package/swift-packages.txt

fail() {
    printf 'versions: %s\n' "$*" >&2
    exit 1
}

listed() { grep -vE '^(#|$)' "$list"; }

# Packages name one repository with and without ".git".
comparable() { sed 's/\.git / /' | sort; }

# differences <lines of address and version>: prints nothing if they are those of the list.
differences() {
    diff <(listed | comparable) <(comparable <<<"$1") | sed -n 's/^</  listed:/p; s/^>/  in use:/p' || true
}

# revision <address> <version>: the commit of the version's tag. For an annotated tag, that is the line with "^{}".
revision() { git ls-remote "$1" refs/tags/{,v}"$2"{,'^{}'} | tail -n 1 | cut -f 1; }

pin() {
    local address version commit pins='' resolved
    resolved=$(jq -r '.pins[] | "\(.location) \(.state.version)"' Package.resolved 2>/dev/null) || true
    [[ -n $(differences "$resolved") ]] || return 0
    while read -r address version; do
        commit=$(revision "$address" "$version") || fail "cannot read the tags of $address"
        [[ -n $commit ]] || fail "$address has no version $version; correct $list"
        pins+="$address $version $commit"$'\n'
    done < <(listed)
    printf '%s' "$pins" | jq -nR '{version: 2, pins: [inputs | split(" ") | {
        identity: (.[0] | split("/")[-1] | rtrimstr(".git") | ascii_downcase), kind: "remoteSourceControl",
        location: .[0], state: {version: .[1], revision: .[2]}}]}' >Package.resolved
    swift package resolve --force-resolved-versions
    check
}

check() {
    local state=.build/workspace-state.json wrong folder commit
    [[ -f $state ]] || fail 'no package is fetched; run "make build" first'
    # A package that is being edited, or that is on a branch, has no version.
    wrong=$(differences "$(jq -r '.object.dependencies[]
        | "\(.packageRef.location) \(.state.checkoutState.version // "without a version")"' "$state")")
    [[ -z $wrong ]] || fail "the Swift packages are not those of $list; make it fit Package.swift"$'\n'"$wrong"
    while read -r commit folder; do
        [[ $(git -C "$folder" rev-parse HEAD) == "$commit" && -z $(git -C "$folder" status --porcelain) ]] ||
            fail "$folder was changed; remove it, and build again"
    done < <(jq -r '.object.dependencies[] | "\(.state.checkoutState.revision) .build/checkouts/\(.subpath)"' "$state")
}

case ${1:-} in
    --pin) pin ;;
    --check) check ;;
    *) fail 'usage: scripts/package/versions.sh --pin | --check' ;;
esac
