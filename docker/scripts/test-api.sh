#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Shows that a running instance serves every kind of call, and refuses what it must. Prints one line per check and a
# summary. The exit code is 0 if all passed. Needs curl and jq.
#
#   BASE_URL=http://localhost:3000 docker/scripts/test-api.sh
#
# It is safe to run against any instance: refused requests and random phrases change nothing, and it starts no network
# test. Set HOST_ADDRESS and MAX_BODY_BYTES to the gateway's values if they differ from 127.0.0.1 and 1048576. For
# example, a gateway in a container listens on 0.0.0.0, and then does not check the Host header.
set -uo pipefail

type curl jq >/dev/null || exit 2
base=${BASE_URL:-http://localhost:3000}
base=${base%/}
max_body=${MAX_BODY_BYTES:-1048576}
folder=$(mktemp -d) || exit 1
trap 'rm -rf "$folder"' EXIT
# shellcheck source=docker/scripts/http-checks.sh
. "$(dirname "$0")/http-checks.sh"

# post <path> <body> [curl options]
post() { ask POST "$1" "${json[@]}" --data-binary "$2" "${@:3}"; }

if ! curl -fsS --noproxy '*' --max-time 2 --retry 10 --retry-delay 1 --retry-all-errors -o "$folder/ready" \
    "$base/readyz" 2>"$folder/curl"; then
    printf 'FAIL %s/readyz does not answer 200: %s\n0 passed, 1 failed\n' "$base" "$(tail -n 1 "$folder/curl")"
    exit 1
fi

# --- what it serves -------------------------------------------------------------------------------------------------

while IFS='|' read -r path condition; do
    ask GET "$path"
    expect "GET $path" 200 "$condition"
done <<'ANSWERS'
/health|.status == "healthy" and .enclave == "connected"
/livez|.status == "alive"
/readyz?verbose|.ready and (.checks | length > 1)
/info|.service == "QEMU Host API Gateway" and .healthy and (.capabilities | index("seed_generation"))
/openapi.json|.paths | length > 10
/network/status|(.tap_interface | type == "string") and (.dns_servers | type == "array")
/network/test|. == {"tested": false} or .tested
/enclave/info|.healthy and .state_history[-1].state == .state and (.application_hash | length) == 32
ANSWERS
state=$(jq -r .state "$folder/body")
ask GET /metrics
expect "GET /metrics" 200 'contains("# TYPE renclave_http_requests_total")' --raw-input --slurp

post /generate-seed '{}'
expect "a random phrase" 200 '(.seed_phrase | split(" ") | length) == 24 and .deterministic == false'
post /generate-seed '{"strength":128,"language":"japanese","passphrase":"correct horse"}'
expect "… in another language, with a passphrase" 200 '.word_count == 12 and (.seed | length) == 128'
post /validate-seed "$(jq '{seed_phrase}' "$folder/body")"
expect "… is valid" 200 '.valid and .strength == 128 and .language == "japanese"'
post /validate-seed '{"seed_phrase":"abandon abandon about"}'
expect "three words are not" 200 '.valid == false and .reason == "bad_word_count"'
ask POST /enclave/generate-attestation
expect "an attestation document" 200 '.result.GenerateAttestationResponse.attestation_doc | length > 1000'

# --- what depends on the state --------------------------------------------------------------------------------------

post /generate-seed '{"seed_type":"wallet","seed_data":"1"}'
if [[ $state == ApplicationReady ]]; then
    expect "a derived phrase" 200 '.word_count == 24 and .deterministic'
else
    refuse "a derived phrase needs the quorum key" 409 wrong_state ".state == \"$state\""
fi
ask GET /enclave/manifest
if [[ $state == WaitingForBootInstruction ]]; then
    refuse "there is no manifest yet" 404 no_manifest
else
    expect "the manifest" 200 '(.manifest_hash | length) == 32 and (.manifest_envelope | has("manifest"))'
fi
ask GET /enclave/genesis
if [[ $state == WaitingForQuorumShards && $status == 200 ]]; then
    expect "the answer of the genesis" 200 '(.encrypted_shares | length) >= 2'
else
    refuse "there is no genesis to repeat" 404 no_genesis
fi
post /enclave/boot-standard '{"manifest_envelope":{}}'
if [[ $state =~ ^WaitingFor(BootInstruction|QuorumShards)$ ]]; then
    refuse "an invalid manifest" 422 bad_manifest
else
    refuse "a manifest that comes too late" 409 wrong_state ".state == \"$state\""
fi

# --- what it refuses ------------------------------------------------------------------------------------------------

for call in generate-seed validate-seed enclave/{genesis-boot,inject-shares,boot-standard,share-manifest} \
    enclave/{generate-attestation,export-challenge,export-key,inject-key,change-members} \
    inbox/{decisions,states} \
    unfreeze passkeys/sign-in machines/{manifest,freeze,resume} proposals proposals/{approve,drop} reports uploads; do
    post "/$call" '{"no_such_field":1}'
    refuse "$call: an unknown field" 400 unknown_field '.field == "no_such_field"'
done
# An instance with rules asks for the caller first, and one without a key may ask for that.
post /sign/batch '{"requests":[]}'
case $status in
    401) refuse "a batch without a caller" 401 caller_required ;;
    409) refuse "a batch needs the quorum key" 409 wrong_state ;;
    *) refuse "an empty batch" 400 out_of_range '.field == "requests"' ;;
esac
while IFS='|' read -r code reason method path header; do
    ask "$method" "$path" -H "$header"
    refuse "$method $path${header:+ with $header}" "$code" "$reason"
done <<'REFUSALS'
404|not_found|GET|/no-such-path|
405|method_not_allowed|GET|/generate-seed|
405|method_not_allowed|DELETE|/network/test|
403|bad_origin|GET|/info|Origin: http://elsewhere.test
403|bad_origin|POST|/generate-seed|Origin: null
403|bad_origin|GET|/info|Sec-Fetch-Site: cross-site
REFUSALS
if [[ ${HOST_ADDRESS:-127.0.0.1} =~ ^(localhost|127\.[0-9.]+|::1)$ ]]; then
    ask GET /info -H 'Host: elsewhere.test'
    refuse "a foreign host name on loopback" 403 bad_origin
fi
ask POST /generate-seed -H 'Content-Type: text/plain' --data-binary '{}'
refuse "a body that is not declared as JSON" 415 unsupported_media_type
post /generate-seed '{"strength":128'
refuse "a body that is not complete" 400 invalid_json
head -c $((max_body + 1)) /dev/zero | tr '\0' ' ' >"$folder/large"
post /generate-seed "@$folder/large" -H 'Expect:'
refuse "a body of more than $max_body bytes" 413 body_too_large

none "every answer has Cache-Control: no-store" "${uncached[@]}"
printf '%d passed, %d failed\n' "$passed" "$failed"
((failed == 0))
