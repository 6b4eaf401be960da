/**
 * A store for replicated operations in an SQLite file. It needs the optional package `better-sqlite3` 12.
 *
 * @module concordat/sqlite
 * @categoryDescription Stores
 * Keep a replica's state and write-ahead log in a file.
 */

export { type SqliteError, SqliteStore } from './sqlite-store.js';
