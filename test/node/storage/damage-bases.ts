import { createRequire } from 'node:module';

/** Runs a statement on a file of bases behind the back of its store, as a faulty disk would change it. */
export function damageBases(path: string, sql: string): void {
  const { DatabaseSync } = createRequire(import.meta.url)('@photostructure/sqlite');
  const database = new DatabaseSync(path);
  database.exec(`PRAGMA busy_timeout = 10000; ${sql}`);
  database.close();
}

/** The id of the page with the first 16 leaves of a store's first table. */
export const FIRST_BLOCK = 2 * 2 ** 32;

/** Changes the last byte of that page, which belongs to a record. */
export const CHANGE_RECORD = `UPDATE numbered SET value = unhex(hex(substr(value, 1, length(value) - 1)) || '7a') WHERE id = ${FIRST_BLOCK}`;
