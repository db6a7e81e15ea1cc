# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Sends requests to a gateway and checks the answers, for scripts that set $base and $folder.
#
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with the scripts that source this

passed=0 failed=0
status=''
uncached=() # answers without Cache-Control: no-store
json=(-H 'Content-Type: application/json')

pass() {
    passed=$((passed + 1))
    printf 'ok   %s\n' "$1"
}

# fail <check> <expected> [got, by default the last answer]
fail() {
    failed=$((failed + 1))
    printf 'FAIL %s\n     expected: %s\n     got:      %s\n' "$1" "$2" \
        "${3-$status $(head -c 300 "$folder/body" | tr -d '\r\n')}"
}

# ask <method> <path> [curl options]: sets $status, $folder/body and $folder/head.
ask() {
    local method=$1 path=$2
    shift 2
    : >"$folder/body"
    : >"$folder/head"
    status=$(curl -sS --noproxy '*' --max-time 30 -X "$method" -o "$folder/body" -D "$folder/head" \
        ${RENCLAVE_TOKEN:+--oauth2-bearer "$RENCLAVE_TOKEN"} \
        -w '%{http_code}' "$@" "$base$path" 2>"$folder/curl") || status="$status ($(tr '\n' ' ' <"$folder/curl"))"
    grep -qi '^Cache-Control: no-store' "$folder/head" || uncached+=("$method $path: $status")
}

# expect <check> <status> [jq condition on the body [jq options]]
expect() {
    local name=$1 wanted=$2 condition=${3:-true}
    shift 2
    [[ $# -eq 0 ]] || shift
    if [[ $status != "$wanted" ]]; then
        fail "$name" "$wanted"
    elif [[ $condition != true ]] && ! jq -e "$@" "$condition" "$folder/body" >/dev/null 2>&1; then
        fail "$name" "$wanted and $condition"
    else
        pass "$name"
    fi
}

# refuse <check> <status> <reason> [jq condition]: the answer must be a complete error body.
refuse() {
    local id
    id=$(sed -n 's/^X-Request-Id: *//Ip' "$folder/head" | tr -d '\r')
    expect "$1" "$2" "(.error | type == \"string\" and length > 0) and .code == $2 and .reason == \"$3\"
        and .request_id == \$id and (${4:-true})" --arg id "$id"
}

# equal <check> <expected> <got>
equal() {
    if [[ $2 == "$3" ]]; then
        pass "$1"
    else
        fail "$1" "$2" "$3"
    fi
}

# clean <check> [problems]: passes if there are no problems.
clean() { equal "$1" '' "${2:-}"; }

# same <check> <expected> <got>: both must be equal and not empty. They may be secret, so neither is printed.
same() {
    if [[ -n $2 && $2 == "$3" ]]; then
        pass "$1"
    else
        fail "$1" "the same" "something else"
    fi
}

# none <check> <entry...>: passes if there is no entry.
none() {
    local name=$1
    shift
    if [[ $# -eq 0 ]]; then
        pass "$name"
    else
        fail "$name" "no exceptions" "$(printf '%s; ' "$@" | head -c 300)"
    fi
}
