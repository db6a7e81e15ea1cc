#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Takes the place of renclave-enclave in the image, for RENCLAVE_ENCLAVE=production and the chart's mode "production".
# That enclave is as large as the others, and no container has the device that it requires.
cat >&2 <<'END'
renclave-enclave: a container has no Nitro Security Module, so the image does not include this enclave.
For production in containers, use the server level: docs/operating/containers.md. For Nitro: docs/operating/nitro.md.
END
exit 71
