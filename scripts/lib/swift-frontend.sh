#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# The compiler of scripts/build.sh in debug mode. It compiles ArgumentParser without the condition DEBUG, for which
# SwiftPM has no option. With that condition, the library checks the declarations of a command five times over at each
# level of option groups. That takes up to 0.9 s of each start, and the tests start the tool thousands of times.
arguments=()
while (($#)); do
    if [[ $1 == -D && $2 == DEBUG && " $* " == *' -module-name ArgumentParser '* ]]; then
        shift 2
    else
        arguments+=("$1")
        shift
    fi
done
exec "$RENCLAVE_SWIFT_FRONTEND" "${arguments[@]}"
