/**
 * A store for replicated operations in an SQLite file. Before Node.js 22.13 it needs the optional package
 * `@photostructure/sqlite`.
 *
 * @module concordat/sqlite
 * @categoryDescription Stores
 * Keep a replica's state and write-ahead log in a file.
 */

export { SqliteStore } from './sqlite-store.js';
