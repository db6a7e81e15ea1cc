// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { readFileSync } from "node:fs";

/**
 * The texts that test_console_texts.py records from a real enclave. `make snapshots` rewrites them.
 *
 * @type {{approvals: Record<string, any>, rules: {label: string, text: string}[]}}
 */
export const recorded = JSON.parse(readFileSync(new URL("texts.json", import.meta.url), "utf8"));
