/**
 * Keeps a feed from standing in for a synchronous standby. The server takes any replication client for one if
 * `synchronous_standby_names` matches it. It would then confirm the bank's commits on the word of a feed that
 * stores nothing, and a failover would lose them.
 *
 * The feed refuses such a server, but notices a new setting only at its next watermark. So it also never
 * reports a commit as flushed while that commit may still wait for a standby.
 */

import type { Client } from 'pg';
import { throwSourceError } from '../../../sources/source-error.js';
import type { Snapshot } from './visibility.js';

const SETTINGS = `
  SELECT current_setting('synchronous_standby_names') AS setting, current_setting('application_name') AS own`;

/** Returns the names in `synchronous_standby_names`, as in `a, b` or `ANY 2 (a, "b c", *)`. */
function standbyNames(setting: string): string[] {
  const list = setting.replace(/^\s*(any|first)?\s*\d+\s*\(/i, '');
  return [...list.matchAll(/"((?:[^"]|"")*)"|[^\s,()"]+/g)].map(
    ([word, quoted]) => quoted?.replaceAll('""', '"') ?? word,
  );
}

/**
 * Checks that the server would not take the feed for a synchronous standby. Like the server, it ignores the
 * case of names, even in quotes.
 * @throws `SOURCE_INVALID`; the errors of `pg`
 */
export async function expectNoStandbyRole(client: Client, source: string): Promise<void> {
  const [{ setting, own }] = (await client.query(SETTINGS)).rows;
  const match = standbyNames(setting).find(
    (name) => name === '*' || name.toLowerCase() === own.toLowerCase(),
  );
  if (match === undefined) return;

  const remedy =
    match === '*'
      ? 'List the real standbys there by their application_name, which pg_stat_replication shows'
      : 'Take that name out of the setting, or set another application_name in the URL';
  const reason = [
    `${JSON.stringify(match)} in synchronous_standby_names makes the server take the feed for a synchronous standby, although it stores nothing.`,
    `${remedy}, or remove "publication" to read the table whole`,
  ].join(' ');
  throwSourceError('SOURCE_INVALID', source, reason);
}

/** The position that says "none". A client whose flushed position is none counts as no standby. */
const NO_POSITION = 0n;

/** Sends the "standby status updates" of one replication stream. */
export class StandbyStatus {
  /** The position in the log up to which the stream has arrived. */
  #received = NO_POSITION;
  /** A position that may be reported as flushed once all transactions below an id have ended. */
  #candidate: { readonly position: bigint; readonly below: bigint } | null = null;

  constructor(private readonly stream: Client) {}

  get received(): bigint {
    return this.#received;
  }

  /** Answers a keepalive. The written position alone satisfies a server that is shutting down. */
  answer(position: bigint): void {
    if (position > this.#received) this.#received = position;
    this.#send(this.#received, NO_POSITION);
  }

  /**
   * Lets the server recycle the part of its log in which no commit can wait any more. An open transaction
   * delays that, but the slot keeps the log from that transaction's start anyway.
   * @param position a value that `received` had before the snapshot's transaction began
   */
  release(position: bigint, snapshot: Snapshot): void {
    if (position === NO_POSITION) return;
    this.#candidate ??= { position, below: snapshot.own };
    if (snapshot.xmin < this.#candidate.below) return;

    this.#send(this.#candidate.position, this.#candidate.position);
    this.#candidate = null;
    // While the flushed position stands, the feed could displace a real standby, and hold commits up.
    this.#send(this.#received, NO_POSITION);
  }

  #send(written: bigint, flushed: bigint): void {
    // The applied position and the time follow, and stay zero.
    const update = Buffer.alloc(34);
    update.write('r');
    update.writeBigUInt64BE(written, 1);
    update.writeBigUInt64BE(flushed, 9);
    const connection: object = this.stream.connection;
    (connection as { sendCopyFromChunk(chunk: Buffer): void }).sendCopyFromChunk(update);
  }
}
