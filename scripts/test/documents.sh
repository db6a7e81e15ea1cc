#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Runs the commands in a document against new instances, and compares their output with the document. Prints one line
# per block and a summary. The exit code is 0 if all passed.
#
#   scripts/test/documents.sh docs/reference/api-walkthrough.md
#
# Runs every fenced `sh` block between the lines <!-- run --> and <!-- /run -->, all in one shell, exactly as written
# except for the ports and the directory /tmp. There is an instance on port 3000, and on 9000, 9001 and 9002 if the
# document uses them. A `json` or `text` block after it is the expected output: keys, hashes, times and phrases may
# differ, everything else must be the same.
#
# <!-- restart --> restarts the enclave on port 3000, <!-- restart 9001 --> the one on another port, and
# <!-- restart 9001 9002 --> several. NAME=VALUE after the ports sets a variable for all processes that start from then
# on. <!-- join 9002 NAME=VALUE --> restarts both processes of an instance, which must then get the key by itself.
set -uEo pipefail

with_audit_logs=yes # as "make run" has
# shellcheck source=scripts/lib/instances.sh
. "$(dirname "$0")/../lib/instances.sh"

# split <document>: writes a line per step to $folder/steps: its kind, its file, and its line in the document.
split() {
    awk -v folder="$folder" '
        /^<!-- run -->$/ { running = 1; next }
        /^<!-- \/run -->$/ { running = 0; next }
        !running { next }
        /^<!-- (restart|join)( .*)? -->$/ {
            words = ""
            for (i = 3; i < NF; i++) words = words "|" $i
            print $2, (words == "" ? "|3000" : words), NR
            next
        }
        file == "" && /^```(sh|json|text)$/ {
            kind = substr($0, 4)
            file = folder "/step-" NR
            printf "" >file
            print kind, file, NR
            next
        }
        /^```$/ { close(file); file = ""; next }
        file != "" { print >file }
    ' "$1" >"$folder/steps"
}

# located <file>: replaces the document's ports and /tmp with those of this run.
located() {
    sed -E -e "s,http://localhost:3000\\b,$(url_of 1),g" -e "s,\\b9000\\b,${ports[2]:-},g" \
        -e "s,\\b9001\\b,${ports[3]:-},g" -e "s,\\b9002\\b,${ports[4]:-},g" -e "s,/tmp/,$folder/tmp/,g" "$1"
}

# instance <port in the document>: the number of the instance.
instance() {
    case $1 in
        3000) printf 1 ;;
        *) printf %d $(($1 - 8998)) ;;
    esac
}

# start_again <restart or join> <ports and settings from the document, each after a bar>
start_again() {
    local word number words numbers=()
    IFS='|' read -r -a words <<<"${2:1}"
    for word in "${words[@]}"; do
        # shellcheck disable=SC2163 # the name and value that the document gives
        if [[ $word == *=* ]]; then
            word=$(located <(printf %s "$word"))
            export "$word"
        else
            numbers+=("$(instance "$word")")
        fi
    done
    for number in "${numbers[@]:-1}"; do
        if [[ $1 == join ]]; then
            use "$number"
            stop gateway
            stop enclave
            start enclave
            start gateway
            wait_for_state ApplicationReady
        else
            restart "$number"
        fi
    done
    use 1
}

# masked <json or text>: replaces everything that may differ between runs.
masked() {
    if [[ $1 == json ]]; then
        jq -S 'walk(
            if type == "string" then
                if test("^[0-9a-f]{16,}$") then "HEX"
                elif test("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z$") then "TIME"
                elif test("^([a-z]+ ){11,}[a-z]+$") then "PHRASE"
                else . end
            elif type == "array" and length >= 32 and all(.[]; type == "number") then "BYTES \(length)"
            elif type == "object" and has("request_id") then .request_id = "ID"
            else . end)'
    else
        sed -E -e 's/[0-9a-f]{16,}/HEX/g' -e 's/[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9:.]+( UTC|Z)/TIME/g'
    fi
}

run_block() {
    local failed_command=''
    located "$1" >"$folder/block"
    unset RENCLAVE_URL # as for a reader of the document
    trap 'failed_command=${failed_command:-$BASH_COMMAND}' ERR
    # shellcheck disable=SC1091 # the block of the document
    . "$folder/block" >"$folder/output" 2>"$folder/said" </dev/null
    trap - ERR
    if [[ -z $failed_command ]]; then
        pass "$document:$2 runs"
    else
        fail "$document:$2 runs" "every command succeeds" "$failed_command: $(head -c 300 "$folder/said")"
        finish
    fi
}

compare() {
    located "$2" | masked "$1" >"$folder/expected" 2>&1
    masked "$1" <"$folder/output" >"$folder/got" 2>&1
    if [[ -s $folder/expected ]] && cmp -s "$folder/expected" "$folder/got"; then
        pass "$document:$3 is the actual output"
    else
        fail "$document:$3 is the actual output" "the output in the document" \
            "$(diff --label document --label output -U 1 "$folder/expected" "$folder/got" | head -n 20)"
    fi
}

run_document() {
    local kind file line
    document=$1
    split "$root/$document"
    if [[ ! -s $folder/steps ]]; then
        fail "$document has commands to run" "some" "none"
        return
    fi
    while read -r kind file line <&4; do
        case $kind in
            sh) run_block "$file" "$line" ;;
            json | text) compare "$kind" "$file" "$line" ;;
            restart | join) start_again "$kind" "$file" ;;
        esac
    done 4<"$folder/steps"
}

if [[ -n ${BASE_URL:-} || $# -ne 1 ]]; then
    printf 'usage: scripts/test/documents.sh DOCUMENT\nUnset BASE_URL: the test must restart enclaves.\n' >&2
    exit 2
fi
mkdir "$folder/tmp"
export XDG_STATE_HOME=$folder/state
if grep -qE 'localhost:900[012]\b' "$root/$1"; then begin 4; else begin; fi
run_document "$1"
finish
