// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Loads the console's scripts in Node, so that tests can call the functions that don't create elements.

import { readFileSync } from "node:fs";
import { compileFunction } from "node:vm";

const MODULE = new URL("../../Sources/Tool/CConsolePage/", import.meta.url);

/** @param {string} path */
const read = (path) => readFileSync(new URL(path, MODULE), "utf8");

/**
 * Evaluates the scripts in one new scope, in the order in which the tool joins them. It leaves out the last script,
 * which starts the page.
 *
 * @param {Record<string, unknown>} globals replacements for a browser's globals, such as `fetch`
 * @returns {Record<string, any>} the page's top-level names. Reading an unknown name throws. Assigning to one replaces
 *   a function or a variable.
 */
export function loadPage(globals = {}) {
  const paths = [...read("console_page.c").matchAll(/^#embed "(.+\.js)"/gm)].map(([, path]) => path);
  const scripts = paths.slice(0, -1).map(read).join("");
  // While they load, the scripts only read <meta> elements.
  const scope = { document: { querySelector: () => ({ content: "" }) }, ...globals };
  const body = `"use strict";${scripts};return function () { return eval(arguments[0]); };`;
  const evaluate = compileFunction(body, Object.keys(scope), { filename: "console" })(...Object.values(scope));
  return new Proxy({}, {
    get: (_, name) => evaluate(name),
    set: (_, name, value) => evaluate(`${name} = arguments[1], true`, value),
  });
}
