# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Starts and checks containers of the image. The tests in this folder source it; it sources scripts/lib/checks.sh.
#
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with the scripts that source this

# shellcheck source=scripts/lib/checks.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/lib/checks.sh"
cd "$root" || exit 1
# shellcheck source=docker/scripts/engine.sh
. docker/scripts/engine.sh

container=''
started=() # containers of this run
powerless='0000000000000000 0000000000000000 1' # no capabilities, and no way to gain privileges, in "processes"

remove_started() {
    ((${#started[@]} == 0)) || "$engine" rm -f "${started[@]}" >/dev/null 2>&1
}

prepare
find_engine
trap 'remove_started; clean_up' EXIT
without_health=()
# Podman runs health checks through systemd, and without systemd it complains each time.
[[ $engine != podman || -d /run/systemd/system ]] || without_health=(--no-healthcheck)
# Under emulation, the health checks of a few containers take all of the processor.
[[ -z ${RENCLAVE_EMULATED:-} ]] || without_health=(--no-healthcheck)
if ! "$engine" image inspect "$image" >/dev/null 2>&1; then
    printf 'FAIL there is no image %s; run "make docker-build"\n' "$image"
    exit 1
fi

# require_new <names>: the documentation uses fixed names. A container that exists already may hold a key, so the tests
# must not touch it.
require_new() {
    local name
    for name in "$@"; do
        if "$engine" container inspect "$name" >/dev/null 2>&1; then
            printf 'FAIL there is already a container %s\n' "$name"
            exit 1
        fi
    done
}

# launch [options of "run"] [-- command]: sets $container to its name, and $base to the URL of its port 3000.
launch() {
    local options=()
    while (($# > 0)) && [[ $1 != -- ]]; do
        options+=("$1")
        shift
    done
    container=renclave-test-$$-${#started[@]}
    started+=("$container")
    "$engine" run -d --name "$container" "${without_health[@]}" -p 127.0.0.1::3000 "${options[@]}" "$image" "${@:2}" \
        >"$folder/said" 2>&1 || fail "a container starts with ${options[*]}" "exit code 0" "$(tail -n 3 "$folder/said")"
    base=http://$("$engine" port "$container" 3000/tcp 2>/dev/null | head -n 1)
}

inside() { "$engine" exec "$container" "$@"; }

# serves <check>: waits until the instance at $base is healthy.
serves() {
    if curl -fsS --noproxy '*' --retry $((ready_seconds + 10)) --retry-delay 1 --retry-all-errors "$base/health" \
        >"$folder/said" 2>&1; then
        pass "$1"
    else
        fail "$1" "200 from $base/health" "$(tail -n 1 "$folder/said") $("$engine" logs "$container" 2>&1 | tail -n 5)"
    fi
}

# ended <check> <exit code> <words in its log>: waits until the container ends.
ended() {
    local code
    code=$(timeout $((ready_seconds + 10)) "$engine" wait "$container")
    "$engine" logs "$container" >"$folder/log" 2>&1
    if [[ $code == "$2" ]] && grep -qF -- "$3" "$folder/log"; then
        pass "$1"
    else
        fail "$1" "exit code $2 and: $3" "exit code ${code:-none yet}: $(tail -n 3 "$folder/log")"
    fi
}

# works <command...>: runs another test, which prints its own checks.
works() {
    if "$@"; then
        pass "$*"
    else
        fail "$*" "exit code 0" "see above"
    fi
}

# compose_with <file> <arguments…>: as a project of its own in the folder $project, so that it touches none of the
# user's volumes and files. Without the setting, docker-compose reports each use to Docker Desktop.
compose_with() {
    local files=(--file "$root/$1")
    if [[ -n ${RENCLAVE_EMULATED:-} ]]; then
        # The sandbox has no health check, so Compose 1.29 refuses an interval for it.
        sed -nE '/^(networks|volumes):/q; /^services:/,$!d; /^services:/p; /-sandbox:$/d
            s/^  [a-z0-9-]+:$/& {healthcheck: {interval: 24h}}/p' "$root/$1" >"$folder/without-health.yml"
        files+=(--file "$folder/without-health.yml")
    fi
    METRICS_SOCKET_FILE=/dev/null "${RENCLAVE_COMPOSE:-docker-compose}" --project-name renclave-test \
        --project-directory "$project" "${files[@]}" "${@:2}"
}

# Compose reaches podman through its API service.
serve_podman() {
    [[ $engine == podman ]] || return 0
    export DOCKER_HOST=unix://$folder/engine.sock
    podman system service --time 0 "$DOCKER_HOST" &
    running[podman]=$!
    until [[ -S $folder/engine.sock ]] || ! kill -0 "${running[podman]}"; do sleep 0.1; done
}

# paste_from_log <a field of the response> <its value>: runs the lines that the log of $container tells the user to
# paste. They set RENCLAVE_TOKEN.
paste_from_log() {
    "$engine" logs "$container" 2>&1 | grep -A 2 -m 1 'paste these lines' | tail -n 2 |
        sed "s/(docker /($engine /" >"$folder/lines"
    # shellcheck disable=SC1091 # the lines of the log
    . "$folder/lines" >"$folder/body" 2>/dev/null
    equal "the lines in the gateway's log work when pasted" "$2" "$(jq -r ".$1" "$folder/body")"
}

# Name, user, permitted and bounding capabilities, and no_new_privs of each process of renclave.
processes() {
    inside bash -c 'cat /proc/[0-9]*/status' 2>/dev/null |
        awk '/^(Name|Uid|CapPrm|CapBnd|NoNewPrivs):/ { printf "%s%s", $2, /^NoNewPrivs/ ? "\n" : " " }' |
        grep '^renclave-' | sort
}
