// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import fs from "node:fs";
import { dirname, join } from "node:path";

/** One file for each row, for one process. The ID is the primary key, and begins with the table's prefix. */
export class Table<Row extends { id: string }> {
  readonly #rows = new Map<string, Row>();

  constructor(private readonly folder: string, private readonly prefix: string) {
    fs.mkdirSync(folder, { recursive: true });
    flush(dirname(folder));
    for (const name of fs.readdirSync(folder).filter((name) => name.startsWith(prefix) && name.endsWith(".json"))) {
      const row: Row = JSON.parse(fs.readFileSync(join(folder, name), "utf8"));
      this.#rows.set(row.id, row);
    }
  }

  get(id: string): Row | undefined {
    return this.#rows.get(id);
  }

  all(): Row[] {
    return [...this.#rows.values()];
  }

  /** Return the stored row, which is the earlier one if the ID exists. In SQL: INSERT … ON CONFLICT DO NOTHING. */
  insert(row: Row): Row {
    return this.get(row.id) ?? this.save(row);
  }

  /** A crash leaves either the old file or the new one. */
  save(row: Row): Row {
    if (!row.id.startsWith(this.prefix) || !/^[\w-]+$/.test(row.id)) throw new Error(`Invalid ID: ${row.id}`);
    const path = join(this.folder, `${row.id}.json`);
    fs.writeFileSync(`${path}.new`, JSON.stringify(row));
    flush(`${path}.new`);
    fs.renameSync(`${path}.new`, path);
    flush(this.folder);
    this.#rows.set(row.id, row);
    return row;
  }
}

function flush(path: string): void {
  const descriptor = fs.openSync(path, "r");
  try {
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}
