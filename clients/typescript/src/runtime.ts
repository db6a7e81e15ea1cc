// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What Node, Bun and Deno provide. It is declared here, so that compiling needs no types for them.

interface Runtime {
  process?: { env: Record<string, string | undefined>; getBuiltinModule?(name: string): unknown };
  [key: symbol]: object | undefined;
}

const runtime = globalThis as unknown as Runtime;

export function environment(): Record<string, string | undefined> {
  return runtime.process?.env ?? {};
}

/** Load a module such as "node:net", in a way that bundlers leave alone. */
export async function builtIn<Module>(name: string): Promise<Module> {
  return (runtime.process?.getBuiltinModule?.(name) ?? (await import(/* webpackIgnore: true */ name))) as Module;
}

/** Whether the global `fetch` might use a proxy that was set up for other traffic. */
export function fetchMayUseProxy(): boolean {
  // These two find their proxies outside JavaScript, so the environment that a program sees proves nothing.
  if ("Bun" in runtime || "Deno" in runtime) return true;
  const dispatcher = runtime[Symbol.for("undici.globalDispatcher.1")];
  if (/proxy/i.test(dispatcher?.constructor?.name ?? "")) return true;
  const names = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"];
  return names.some((name) => environment()[name] || environment()[name.toLowerCase()]);
}
