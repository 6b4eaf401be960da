/**
 * A feed from PostgreSQL's logical replication ("Streaming Replication Protocol" in its manual, with
 * `pgoutput`).
 *
 * The slot is temporary, so the server keeps no log for a node that is gone. Nothing is ever resumed: after
 * any interruption the bank reads the table again.
 *
 * A watermark is a logical message that the feed commits on a second connection. When the message comes back
 * in the stream, so has every transaction that committed before it. Before each one the feed reads the
 * catalog, because the stream says nothing when a table is rewritten, a type is altered, or a partition is
 * attached, detached or truncated. A partition can come and go between two reads of the catalog, so the feed
 * also checks which partition each change is from.
 */

import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from 'pg';
import type { Pgoutput } from 'pg-logical-replication';
import type { Schema } from '../../../data/schema/schema.js';
import { rulesOf } from '../../../sources/changes/export-changes.js';
import { importOptional } from '../../../sources/import-optional.js';
import { limitsOf } from '../../../sources/options.js';
import { cellParser, createConnection, setFormats } from '../../../sources/readers/postgres/connection.js';
import { throwSourceError } from '../../../sources/source-error.js';
import { quotedName } from '../../../sources/sql-names.js';
import type { ExportSettings } from '../data-source.js';
import type { Feed, FeedSink } from '../feed.js';
import { findTableWithoutIdentity, readCatalog } from './catalog.js';
import { type FeedTarget, inspectTable, locateTarget, type PublishedTable } from './published-table.js';
import { expectNoStandbyRole, StandbyStatus } from './standby-status.js';
import { Transaction } from './transaction.js';
import { takeSnapshot, UnseenCommits } from './visibility.js';

/** The time between two watermarks that nobody has asked for. */
const WATERMARK_INTERVAL_MS = 1000;
/** The default of the source's `timeoutSeconds`, after which each side takes a silent link for dead. */
const TIMEOUT_SECONDS = 60;
/** The time between two checks whether a new slot waits for a transaction. */
const BLOCKED_POLL_MS = 500;
/** The SQLSTATE `lock_not_available`. */
const LOCK_TIMEOUT = '55P03';

const DELAYED_START = 'older transactions delay the feed. Wait, or end them';
const INVISIBLE_COMMIT = [
  'a committed transaction is still invisible, so a read of the table would miss it.',
  'Check the synchronous standbys, for which it waits',
].join(' ');

/** Follows the table in `data.source` through the publication in `data.publication`. */
export class PostgresFeed implements Feed {
  /** Emits `request` when a watermark is wanted. */
  readonly #requests = new EventEmitter();
  /** The link of the latest stream. */
  #link: Link | null = null;

  constructor(
    private readonly settings: ExportSettings,
    private readonly schema: Schema,
  ) {}

  async follow(sink: FeedSink, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#connected(signal, (link) => this.#stream(link, sink)).catch((error) => {
        if (!signal.aborted) throw error;
      });
    }
  }

  requestWatermark(): void {
    this.#requests.emit('request');
  }

  /** @throws `SOURCE_UNREADABLE` if a commit stays invisible for the source's `timeoutSeconds` */
  async awaitVisible(signal: AbortSignal): Promise<void> {
    if (!this.#link) return;
    const { unseen, timeoutMs, target } = this.#link;
    // Each watermark takes a snapshot.
    this.requestWatermark();
    if (await unseen.awaitVisible(timeoutMs, signal)) return;
    throwSourceError('SOURCE_UNREADABLE', target.name, INVISIBLE_COMMIT);
  }

  /**
   * Checks the packages, the permissions, the table and its publication, without creating a slot.
   * @throws `SourceError`, or the errors of a header that does not fit the schema
   */
  check(): Promise<void> {
    return this.#connected(new AbortController().signal, async ({ transact, target }) => {
      const table = await transact((client) => findTableWithoutIdentity(client, target.publication));
      if (table === null) return;
      const reason = `the publication blocks every UPDATE and DELETE of ${table}, which has no replica identity: publish only the feed's table`;
      throwSourceError('SOURCE_INVALID', target.name, reason);
    });
  }

  /**
   * Opens both connections, inspects the table, and closes them when `use` has ended or the signal aborts.
   */
  async #connected(outer: AbortSignal, use: (link: Link) => Promise<void>): Promise<void> {
    const target = locateTarget(this.settings, this.schema);
    const { name, address, options } = target;
    const { timeoutMs } = limitsOf(name, { timeoutSeconds: options.timeoutSeconds ?? TIMEOUT_SECONDS });
    const load = () => import('pg-logical-replication');
    const { PgoutputPlugin } = await importOptional(name, ['pg', 'pg-logical-replication'], load);
    // The package's service is not used: it cannot create a temporary slot, and waits for a dead link to
    // close.
    const decoder = new PgoutputPlugin({ protoVersion: 1, publicationNames: [] });
    const control = await createConnection(address, options, { query_timeout: timeoutMs });
    const stream = await createConnection(address, options, { replication: 'database' });
    const ending = new AbortController();
    const fail = (error: unknown): void => ending.abort(error);
    const stop = (): void => fail(outer.reason);
    // The server may end a session between two queries, and gives its reason only then.
    for (const { client } of [control, stream]) client.on('error', fail);
    const silence = setTimeout(() => fail(new Error('the server has stopped answering')), timeoutMs);
    const run = async (): Promise<void> => {
      await control.connect();
      const transact = transactionsOf(control.client, timeoutMs);
      const table = await transact((client) => inspectTable(client, target, this.schema));
      ending.signal.throwIfAborted();
      await stream.connect();
      // This fails if a pooler has handed out an ordinary session, which would keep the settings below.
      await stream.client.query('IDENTIFY_SYSTEM;');
      // A server that is still creating a slot does not notice that its client has left, so it must give up
      // first.
      await stream.client.query(
        `${setFormats('SESSION')}; SET wal_sender_timeout = ${timeoutMs}; SET lock_timeout = ${Math.ceil(timeoutMs / 2)}`,
      );
      const clients = { transact, stream: stream.client };
      const progress = { status: new StandbyStatus(stream.client), unseen: new UnseenCommits() };
      await use({
        ...clients,
        ...progress,
        target,
        table,
        decoder,
        timeoutMs,
        silence,
        signal: ending.signal,
        fail,
      });
    };
    outer.addEventListener('abort', stop);
    try {
      outer.throwIfAborted();
      await Promise.race([run(), once(ending.signal, 'abort')]);
      ending.signal.throwIfAborted();
    } catch (error) {
      await control.failed(error);
    } finally {
      ending.abort();
      clearTimeout(silence);
      outer.removeEventListener('abort', stop);
      await Promise.all([control.close(), stream.close()]);
    }
  }

  /** Delivers changes and watermarks. Resolves when the table or the rules for reading it have changed. */
  async #stream(link: Link, sink: FeedSink): Promise<void> {
    const { transact, stream, target, table, signal } = link;
    const slot = `concordat_${randomBytes(8).toString('hex')}`;
    await createSlot(link, slot, sink);
    await awaitOlderTransactions(link, sink);
    signal.throwIfAborted();
    this.#link = link;
    // A whole read that began before the slot existed may have missed changes.
    sink.reset();
    const receiver = new Receiver(this.schema, link, slot, sink);
    stream.connection.on('copyData', ({ chunk }: { chunk: Buffer }) => receiver.receive(chunk));
    const publication = quotedName([target.publication]).replaceAll("'", "''");
    const options = `proto_version '1', messages 'true', publication_names '${publication}'`;
    stream
      .query(`START_REPLICATION SLOT ${slot} LOGICAL 0/0 (${options})`)
      .then(() => link.fail(new Error('the server has ended the stream')), link.fail);
    for (;;) {
      const due = this.#nextWatermark(signal);
      const time = Date.now();
      // The watermark covers the whole of its millisecond.
      await sleep(2);
      if ((await transact((client) => readCatalog(client, target))) !== table.catalog) return;
      if (receiver.isOutdated) return;
      if (rulesOf(locateTarget(this.settings, this.schema)) !== rulesOf(target)) return;
      await commitWatermark(link, slot, time);
      await due;
      signal.throwIfAborted();
    }
  }

  /** Resolves at the next request, after the interval, or when the signal aborts. */
  async #nextWatermark(signal: AbortSignal): Promise<void> {
    const timer = setTimeout(() => this.requestWatermark(), WATERMARK_INTERVAL_MS);
    await once(this.#requests, 'request', { signal }).catch(() => {});
    clearTimeout(timer);
  }
}

/**
 * Returns a function that runs queries in a transaction with the feed's settings. Settings of the session
 * would pass to the other clients of a pool such as PgBouncer's. After a failure, the caller must close the
 * connection.
 */
function transactionsOf(client: Client, timeoutMs: number) {
  const begin = [
    'BEGIN ISOLATION LEVEL READ COMMITTED',
    `SET LOCAL statement_timeout = ${timeoutMs}`,
    // A watermark must reach the log at once, and need not wait for a standby.
    'SET LOCAL synchronous_commit = local',
    // The planner overestimates the query of the catalog, and might compile it for every watermark.
    'SET LOCAL jit = off',
  ];
  return async <T>(run: (client: Client) => Promise<T>): Promise<T> => {
    await client.query(begin.join('; '));
    const result = await run(client);
    await client.query('COMMIT');
    return result;
  };
}

/** The two connections of a feed, with the table that they follow. */
interface Link {
  /** Runs a transaction on the ordinary connection. */
  readonly transact: ReturnType<typeof transactionsOf>;
  readonly stream: Client;
  readonly target: FeedTarget;
  readonly table: PublishedTable;
  readonly decoder: { parse(message: Buffer): Pgoutput.Message };
  readonly status: StandbyStatus;
  readonly unseen: UnseenCommits;
  readonly timeoutMs: number;
  /** The timer that fails the link unless it is refreshed. */
  readonly silence: NodeJS.Timeout;
  /** Aborts when the link has failed or is closed. */
  readonly signal: AbortSignal;
  fail(error: unknown): void;
}

/**
 * Creates a slot. That waits for every open transaction that has written anything, in any database of the
 * server.
 */
async function createSlot({ transact, stream, target }: Link, slot: string, sink: FeedSink): Promise<void> {
  const [{ pid }] = (await stream.query('SELECT pg_backend_pid() AS pid')).rows;
  const creation = stream.query(
    `CREATE_REPLICATION_SLOT ${slot} TEMPORARY LOGICAL pgoutput (SNAPSHOT 'nothing')`,
  );
  try {
    while (!(await Promise.race([creation, sleep(BLOCKED_POLL_MS)]))) {
      const blockers = await transact((client) => client.query('SELECT unnest(pg_blocking_pids($1))', [pid]));
      if (blockers.rows.length > 0) sink.bypass();
    }
  } catch (error) {
    if ((error as { code?: string }).code !== LOCK_TIMEOUT) throw error;
    throwSourceError('SOURCE_UNREADABLE', target.name, DELAYED_START);
  }
}

/**
 * Waits for the transactions that began while the slot was created. One of them may have committed before the
 * stream's start and still wait for a standby, so that neither the stream nor a whole read would have it.
 */
async function awaitOlderTransactions(link: Link, sink: FeedSink): Promise<void> {
  const { transact, target, timeoutMs, silence, signal } = link;
  silence.refresh();
  const start = performance.now();
  const first = await transact(takeSnapshot);
  for (let { xmin } = first; xmin < first.own; { xmin } = await transact(takeSnapshot)) {
    signal.throwIfAborted();
    const waitedMs = performance.now() - start;
    if (waitedMs > timeoutMs / 2) throwSourceError('SOURCE_UNREADABLE', target.name, DELAYED_START);
    if (waitedMs > BLOCKED_POLL_MS) sink.bypass();
    // Most transactions end within milliseconds, so the pauses start short and double.
    await sleep(Math.min(waitedMs, BLOCKED_POLL_MS), undefined, { signal });
  }
  silence.refresh();
}

/** Checks the server's setting again, commits a watermark, and notes which transactions have ended. */
async function commitWatermark(link: Link, prefix: string, time: number): Promise<void> {
  const { transact, target, status, unseen } = link;
  const { received } = status;
  const snapshot = await transact(async (client) => {
    await expectNoStandbyRole(client, target.name);
    await client.query('SELECT pg_logical_emit_message(true, $1, $2::text)', [prefix, time]);
    return takeSnapshot(client);
  });
  unseen.observe(snapshot);
  status.release(received, snapshot);
}

/** The first byte of a message with log data, and the length of its header. */
const LOG_DATA = 0x77;
const LOG_DATA_HEADER_BYTES = 25;
/** The first byte of the server's keepalive message. */
const KEEPALIVE = 0x6b;

/** Passes the committed transactions of a replication stream to a sink, each one whole. */
export class Receiver {
  /**
   * Whether a change came from a partition that the catalog did not list. That partition may have been
   * detached again, which nothing would report. So the receiver passes on no further change or watermark, and
   * the feed starts anew.
   */
  isOutdated = false;
  /**
   * Whether the last message described the table. Before a partition's first change, the server describes
   * both in that order.
   */
  #followsTable = false;
  #transaction: Transaction;
  /** The id of the current transaction. */
  #xid = 0;
  /** The time in this feed's message, if the current transaction has one. */
  #sentAt: number | null = null;
  /** The feed begins with a whole read, which sees everything that was committed until now. */
  #watermark = Date.now() - 1;

  /** @param prefix the prefix of this feed's messages. Other feeds on the database have their own. */
  constructor(
    private readonly schema: Schema,
    private readonly link: Link,
    private readonly prefix: string,
    private readonly sink: FeedSink,
  ) {
    this.#transaction = new Transaction(schema, link.table);
  }

  receive(chunk: Buffer): void {
    const { link } = this;
    if (link.signal.aborted || this.isOutdated) return;
    link.silence.refresh();
    try {
      if (chunk[0] === KEEPALIVE) link.status.answer(chunk.readBigUInt64BE(1));
      if (chunk[0] === LOG_DATA) this.#handle(chunk.subarray(LOG_DATA_HEADER_BYTES));
    } catch (error) {
      link.fail(error);
    }
  }

  #handle(bytes: Buffer): void {
    const message = this.link.decoder.parse(bytes);
    const { oid, parts, columns } = this.link.table;
    // The decoder reads an OID as a signed number.
    const isOurs = (relation: Pgoutput.MessageRelation): boolean => relation.relationOid >>> 0 === oid;
    // The types of a relation's columns precede its description, so they can stand between a table and its
    // partition.
    if (message.tag === 'type') return;
    const followsTable = this.#followsTable;
    this.#followsTable = message.tag === 'relation' && isOurs(message);
    switch (message.tag) {
      case 'begin':
        this.#xid = message.xid;
        return;
      case 'relation':
        if (followsTable && !parts.has(message.relationOid >>> 0)) this.isOutdated = true;
        // The decoder's own parsers would make floats and local dates. The stream names a domain by its own
        // OID, so the types are taken from the query.
        for (const column of message.columns) {
          column.parser = cellParser(columns.find(({ name }) => name === column.name)?.dataTypeID ?? 0);
        }
        return;
      case 'insert':
      case 'update':
      case 'delete':
        if (!isOurs(message.relation)) return;
        // The decoder drops a byte order mark at the start of a value, whereas a whole read keeps it.
        if (bytes.includes('\ufeff')) this.#transaction.giveUp();
        if (message.tag !== 'insert') this.#transaction.count(message.old, -1);
        if (message.tag !== 'delete') this.#transaction.count(message.new, 1);
        return;
      case 'truncate':
        if (message.relations.some(isOurs)) this.#transaction.giveUp();
        return;
      case 'message':
        if (message.prefix === this.prefix) this.#sentAt = Number(Buffer.from(message.content).toString());
        return;
      case 'commit':
        this.#commit(Number(message.commitTime) / 1000);
    }
  }

  #commit(time: number): void {
    // A transaction that a replication tool replays has the time of its origin, which a watermark may have
    // passed.
    const changes = this.#transaction.changes(Math.max(Math.ceil(time), this.#watermark + 1));
    // The watermark must hold by both clocks: the server's dates the changes, and the node's dates a request.
    if (this.#sentAt !== null) this.#watermark = Math.min(this.#sentAt, Math.floor(time));
    this.#transaction = new Transaction(this.schema, this.link.table);
    this.#sentAt = null;
    if (changes?.length !== 0) this.link.unseen.add(this.#xid);
    if (changes) this.sink.push(changes, this.#watermark);
    else this.sink.reset();
  }
}
