import { chmodSync, rmSync, truncateSync } from 'node:fs';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import { NO_TABLE } from '../../../../src/data/schema/schema.js';
import { ConcordatError } from '../../../../src/errors/error.js';
import { verifyDecision } from '../../../../src/extensions/replication/core/decisions/document.js';
import { BATCH_WINDOW } from '../../../../src/extensions/replication/core/operations/operation.js';
import { ReplicationJob } from '../../../../src/extensions/replication/node/job.js';
import { MAX_BODY_BYTES } from '../../../../src/extensions/replication/node/replication-api.js';
import { SqliteStore } from '../../../../src/extensions/replication/node/sqlite/sqlite-store.js';
import * as sqlite from '../../../../src/host/storage/sqlite.js';
import { inspectNode } from '../../../../src/node/jobs/inspect.js';
import { type OperatorServer, serveOperator } from '../../../../src/node/operator/server.js';
import { successorKeystore } from '../../../../src/node/service/config.js';
import type { InspectOptions } from '../../../../src/node/service/inspection.js';
import { NodeLog } from '../../../../src/node/service/logger.js';
import { NodeService } from '../../../../src/node/service/service.js';
import { BANKS, founded, KEYS, MANIFEST, newKeys, until, World } from '../../../node/service/world.js';
import { Api, type ApiResponse, COUNTING_MACHINE } from './ledger-api.js';

const TOKEN = 'b2'.repeat(32);
const LOG = { replication: { machine: '../machine.mjs' } };
const FEE = { id: 'fee/2027', subject: 'Raise the fee', choice: 'approve' };

/** Four nodes in this process, each with its API. */
class Nodes extends World {
  readonly apis: Record<string, Api> = {};
  readonly #servers: OperatorServer[] = [];

  override async start(...[banks, options]: Parameters<World['start']>): Promise<void> {
    await super.start(banks, options);
    for (const bank of banks) {
      const { service } = this.nodes.get(bank)!;
      const { monitor } = service;
      const requestEpoch = () => service.request();
      const server = await serveOperator({
        host: '127.0.0.1',
        port: 0,
        token: TOKEN,
        monitor,
        panels: service.panels,
        results: this.at(`${bank}/results`),
        requestEpoch,
      });
      this.#servers.push(server);
      this.apis[bank] = new Api(server.url, TOKEN);
    }
  }

  async end(): Promise<void> {
    await this.halt();
    await Promise.all(this.#servers.map((server) => server.close()));
    this.remove();
    vi.restoreAllMocks();
  }
}

const refusal = ({ status, body }: ApiResponse): string => `${status} ${body.code}`;

describe('the API of the replicated log', () => {
  const world = new Nodes();
  let api: Api;
  const submit = (body: unknown, key = 'key') =>
    api.post('/log/operations', body, { 'idempotency-key': key });
  beforeAll(async () => {
    world.write('machine.mjs', COUNTING_MACHINE);
    await world.configure(LOG);
    await world.start(BANKS, { log: 'new' });
    api = world.apis.a!;
  });
  afterAll(() => world.end());

  it('executes an operation once for each key, while an epoch runs on the same links', async () => {
    world.request(BANKS);
    const first = await api.count('x');
    expect(first).toEqual({ status: 200, body: { outcomes: [{ type: 'done', value: 1 }] } });
    expect(await api.count('x')).toEqual(first);
    expect((await api.request('/log/operations/x')).body).toEqual({ status: 'executed', ...first.body });
    expect((await api.request('/log/operations/y')).body).toEqual({ status: 'unknown' });
    expect(refusal(await submit({ operations: [{ kind: 'count', payload: 'y' }] }, 'x'))).toBe(
      '409 IDEMPOTENCY_KEY_REUSED',
    );
    expect(await world.sealed(BANKS, 0)).toEqual(BANKS.map(() => 'complete'));
    expect(world.lines.filter(({ msg }) => /message refused/.test(String(msg)))).toEqual([]);
  });

  it('reads values as JSON or hexadecimal, and scans in pages', async () => {
    const operations = [
      { kind: 'count', payload: 'p/ä' },
      { kind: 'count', payloadHex: '22702F3122' },
      { kind: 'count', payload: 'p/2' },
    ];
    expect((await submit({ operations }, 'pages')).status).toBe(200);
    expect((await api.request('/log/state/count/p/ä')).body).toMatchObject({ key: 'count/p/ä', value: 1 });
    expect((await api.request('/log/state/count/p/1?hex')).body).toMatchObject({ valueHex: '31' });
    const items = ['1', '2', 'ä'].map((name) => ({ key: `count/p/${name}`, value: 1 }));
    for (const limit of [1, 2, 3]) expect(await api.scan('count/p/', limit)).toEqual(items);
  });

  it('serves nothing without the token, except the metrics', async () => {
    const stranger = new Api(api.url, 'c3'.repeat(32));
    for (const path of [
      '/log',
      '/log/state',
      '/log/state/total',
      '/log/audit',
      '/log/operations/x',
      '/decisions',
    ])
      expect((await stranger.request(path)).status, path).toBe(401);
    expect([(await stranger.count('z')).status, (await stranger.post('/decisions', FEE)).status]).toEqual([
      401, 401,
    ]);
    expect((await api.request('/log/operations/z')).body.status).toBe('unknown');
    const metrics: string = (await stranger.request('/metrics')).body;
    expect(metrics).toMatch(/^concordat_healthy 1$[\s\S]*^concordat_replication_applied_index \d/m);
    expect(metrics).toMatch(/^concordat_replication_health_percent \d+$/m);
    expect(metrics).toMatch(/^concordat_replication_store_intact 1$/m);
  });

  it('answers each bad request with its status and code, and keeps running', async () => {
    const one = (operation: object) => submit({ operations: [{ kind: 'count', ...operation }] });
    const raw = (body: string | Uint8Array<ArrayBuffer>) =>
      api.request('/log/operations', { method: 'POST', body, headers: { 'idempotency-key': 'key' } });
    const nested = '['.repeat(100_000) + ']'.repeat(100_000);
    const cases: [() => Promise<ApiResponse>, string][] = [
      [() => api.post('/log/operations', { operations: [] }), '400 IDEMPOTENCY_KEY_INVALID'],
      [() => api.count('#1'), '400 IDEMPOTENCY_KEY_INVALID'],
      [() => api.count('k', '?waitMs=999999'), '400 REQUEST_INVALID'],
      [() => raw('{'), '400 INPUT_UNREADABLE'],
      [() => raw(Uint8Array.of(0xff)), '400 REQUEST_INVALID'],
      [() => raw(`{"operations":[{"kind":"count","payload":${nested}}]}`), '400 REQUEST_INVALID'],
      [() => raw(' '.repeat(MAX_BODY_BYTES + 1)), '413 REQUEST_TOO_LARGE'],
      [() => submit({ operations: [] }), '400 INPUT_UNREADABLE'],
      [
        () => submit({ operations: Array(101).fill({ kind: 'count', payload: 1 }) }),
        '413 SUBMISSION_TOO_LARGE',
      ],
      [() => one({}), '400 REQUEST_INVALID'],
      [() => one({ payload: 1, typo: 1 }), '400 INPUT_UNREADABLE'],
      [() => one({ payload: { amount: 2 ** 53 } }), '400 REQUEST_INVALID'],
      [() => one({ payloadHex: 'abc' }), '400 BYTES_NOT_HEX'],
      [() => one({ payload: 'x'.repeat(70_000) }), '400 ENCODING_'],
      [() => one({ payload: 1, schema: -1.5 }), '400 REQUEST_INVALID'],
      [() => one({ payload: 1, kind: 'other' }), '422 SUBMISSION_REFUSED'],
      [() => api.request('/log/state/%ff'), '400 REQUEST_INVALID'],
      [() => api.request(`/log/state/${'x'.repeat(999)}`), '404 NOT_FOUND'],
      [() => api.request(`/log/operations/${'ä'.repeat(999)}`), '400 IDEMPOTENCY_KEY_INVALID'],
      [() => api.request('/log/state?limit=9999'), '400 REQUEST_INVALID'],
      [() => api.request('/log/audit'), '409 AUDIT_NOT_ANCHORED'],
      [() => api.request('/log/operations'), '405 METHOD_NOT_ALLOWED'],
      [() => api.request('/log/other'), '404 NOT_FOUND'],
      [() => api.post('/decisions', { ...FEE, choice: 'maybe' }), '400 INPUT_UNREADABLE'],
      [() => api.post('/decisions', { ...FEE, id: '' }), '400 DECISION_INVALID'],
      [() => api.post('/decisions', { ...FEE, attempt: 0 }), '400 DECISION_INVALID'],
      [() => api.request('/decisions/none/document'), '404 NOT_FOUND'],
    ];
    for (const [request, expected] of cases)
      expect(refusal(await request()), String(request)).toContain(expected);
    expect((await api.request('/decisions')).body).toEqual({ decisions: [] });
    expect((await api.count('key')).status).toBe(200);
  });

  it('says what is wrong with a body', async () => {
    const withMember = (member: string) => `{"operations":[{"kind":"count","payload":1,${member}}]}`;
    for (const [body, reason] of [
      ['{', 'it is not valid JSON'],
      ['{}', 'operations is missing'],
      [withMember('"typo":1'), 'operations.0.typo is not a known member'],
      [withMember('"schema":"1"'), 'operations.0.schema is not valid: expected number'],
      [withMember('"schema":65536'), 'a whole number from 0 to 65535'],
    ] as const) {
      const init = { method: 'POST', body, headers: { 'idempotency-key': 'bad' } };
      expect((await api.request('/log/operations', init)).body.error).toContain(reason);
    }
  });

  it('accepts a chunked body up to the size limit', async () => {
    const chunked = (size: number) => {
      const body = new Blob(['{"operations":[{"kind":"padding","payload":1}]}'.padEnd(size)]).stream();
      const init = {
        method: 'POST',
        body,
        duplex: 'half' as const,
        headers: { 'idempotency-key': 'chunked' },
      };
      return api.request('/log/operations', init);
    };
    expect(refusal(await chunked(MAX_BODY_BYTES + 1))).toBe('413 REQUEST_TOO_LARGE');
    expect((await chunked(MAX_BODY_BYTES)).status).toBe(200);
  });

  it('waits out a full disk, and then goes on by itself', async () => {
    await world.halt(['d']);
    let isFull = false;
    const { log } = SqliteStore.prototype;
    const expectSpace = (): void => {
      if (isFull) throw Object.assign(new Error('database or disk is full'), { errcode: 13 });
    };
    // Only the store of the bank that restarts opens its log again.
    vi.spyOn(SqliteStore.prototype, 'log').mockImplementation(function (this: SqliteStore, name) {
      expectSpace();
      const real = log.call(this, name);
      const append: typeof real.append = (entries) => {
        expectSpace();
        real.append(entries);
      };
      return Object.create(real, { append: { value: append } });
    });
    await world.start(['d']);
    const from = world.lines.length;
    isFull = true;
    expect((await world.apis.d!.count('full')).status).toBe(503);
    await world.said(['d'], 'out of service', from);
    const { monitor } = world.nodes.get('d')!.service;
    const failures = () =>
      monitor.notices.find(({ text }) => /replica.sqlite: the disk is full/.test(text))!.count;
    await until(() => failures() >= 2);
    isFull = false;
    await world.said(['d'], 'in service', from);
    expect((await world.apis.d!.count('full')).status).toBe(200);
  });

  it('reports a replica that stops in its status, probes and log, with what to do', async () => {
    await world.halt(['d']);
    world.write('old.mjs', COUNTING_MACHINE.replace('count: [1]', 'other: [1]'));
    world.alter('d/node.json', { replication: { machine: '../old.mjs' } });
    await world.start(['d']);
    await api.count('unknown-to-d');
    await world.said(['d'], 'log stopped');
    const advice = expect.stringContaining('install the state machine');
    const stopped = world.apis.d!;
    expect((await stopped.request('/log')).body).toMatchObject({ failure: advice, health: { score: 0 } });
    expect(await stopped.request('/health')).toEqual({ status: 503, body: { ok: false, reasons: [advice] } });
    expect(await stopped.count('late')).toEqual({
      status: 503,
      body: { code: 'REPLICA_STOPPED', error: advice },
    });
    expect((await stopped.post('/decisions', FEE)).status).toBe(200);
  });

  it('says that a submission without a quorum may still run, which it later does', async () => {
    await world.halt(['c']);
    const { status, body } = await api.count('slow', '?waitMs=50');
    expect([status, body.error]).toEqual([504, expect.stringContaining('may still be executed')]);
    expect((await api.request('/log/operations/slow')).body).toEqual({ status: 'pending' });
    await world.start(['c']);
    await until(async () => (await api.request('/log/operations/slow')).body.status === 'executed');
  });
});

describe('a node with replication', () => {
  let world: Nodes;
  beforeEach(() => {
    world = new Nodes();
    world.write('machine.mjs', COUNTING_MACHINE);
  });
  afterEach(() => world.end());

  async function problems(options: InspectOptions = { log: 'new' }): Promise<string[]> {
    const { setup, problems } = await inspectNode(world.at('a/node.json'), options);
    setup?.keyring.erase();
    return problems.map(({ member, reason }) => `${member}: ${reason}`);
  }
  const only = (pattern: RegExp) => [expect.stringMatching(pattern)];

  it('takes decisions without data or a state machine, and keeps their documents', async () => {
    await world.configure({ data: undefined, replication: {} });
    await world.start(BANKS, { log: 'new' });
    const { apis } = world;
    const path = `/decisions/${encodeURIComponent(FEE.id)}/document`;
    expect((await apis.a!.post('/epochs', {})).status).toBe(409);
    expect(refusal(await apis.a!.request('/log'))).toBe('404 NOT_FOUND');
    expect((await apis.a!.post('/decisions', FEE)).body).toMatchObject({ outcome: 'pending', attempt: 1 });
    expect(refusal(await apis.a!.request(path))).toBe('409 DECISION_NOT_FINAL');
    await world.halt(['a']);
    await world.start(['a']);
    expect(refusal(await apis.a!.post('/decisions', { ...FEE, choice: 'reject' }))).toBe(
      '409 DECISION_ALREADY_VOTED',
    );
    for (const bank of ['b', 'c']) await apis[bank]!.post('/decisions', FEE);
    await until(async () => (await apis.d!.request(path)).status === 200);
    await world.halt();
    await world.start(['d']);
    expect(verifyDecision(MANIFEST, (await apis.d!.request(path)).body).outcome).toBe('approved');
  });

  it('without a table refuses data, serves its page, and changes its manifest although it has only decisions', async () => {
    await world.configure({ replication: {} });
    const manifest = manifestDocument(founded(KEYS, NO_TABLE));
    world.write('a/manifest.json', manifest);
    expect(await problems()).toEqual(only(/^data: .*no table/));
    for (const bank of BANKS) {
      world.write(`${bank}/manifest.json`, manifest);
      world.alter(`${bank}/node.json`, { data: undefined });
    }
    await world.start(BANKS, { log: 'new' });
    expect((await world.apis.a!.request('/view')).status).toBe(200);
    await world.apis.b!.post('/decisions', FEE);
    const successor = founded(KEYS.slice(1), NO_TABLE);
    const from = world.lines.length;
    for (const bank of 'bcd')
      world.write(`${bank}/successors/after-0.manifest.json`, manifestDocument(successor));
    await world.said('bcd', 'in service', from);
    await world.apis.c!.post('/decisions', FEE);
    const document = () => world.apis.d!.request(`/decisions/${encodeURIComponent(FEE.id)}/document`);
    await until(async () => (await document()).status === 200);
    expect(verifyDecision(successor, (await document()).body).outcome).toBe('approved');
  });

  it('keeps the documents of an earlier manifest, and does not reuse their ids', async () => {
    await world.configure({ replication: {} });
    await world.start(BANKS, { log: 'new' });
    const api = world.apis.a!;
    const path = `/decisions/${encodeURIComponent(FEE.id)}/document`;
    for (const bank of BANKS) await world.apis[bank]!.post('/decisions', FEE);
    await until(async () => (await api.request(path)).status === 200);
    const rotated = newKeys('a');
    const next = founded([rotated, ...KEYS.slice(1)]);
    world.secret(successorKeystore('a/successors', next.consortiumId), rotated.keystore);
    const successor = manifestDocument(next);
    for (const bank of BANKS) world.write(`${bank}/successors/after-0.manifest.json`, successor);
    const from = world.lines.length;
    world.request(BANKS);
    await world.said(BANKS, 'manifest changed', from);
    await world.said(BANKS, 'in service', from);
    expect(verifyDecision(MANIFEST, (await api.request(path)).body).outcome).toBe('approved');
    expect((await api.post('/decisions', { ...FEE, choice: 'reject' })).body.outcome).toBe('approved');
    expect(refusal(await api.post('/decisions', { ...FEE, subject: 'Other' }))).toBe('409 DECISION_ID_USED');
    expect((await api.post('/decisions', { ...FEE, id: 'next' })).status).toBe(200);
  });

  it('says that it may have been removed once f + 1 peers run another manifest', async () => {
    await world.configure({ data: undefined, replication: {} });
    const other = manifestDocument(founded([newKeys('a'), ...KEYS.slice(1)], NO_TABLE));
    world.write('a/manifest.json', manifestDocument(founded(KEYS, NO_TABLE)));
    for (const bank of 'bc') world.write(`${bank}/manifest.json`, other);
    await world.start(['b', 'a'], { log: 'new' });
    await until(() => world.lines.some(({ bank, code }) => bank === 'a' && code === 'rejected'));
    const reasons = async () => String((await world.apis.a!.request('/ready')).body.reasons);
    expect(await reasons()).not.toContain('rejected');
    await world.start(['c'], { log: 'new' });
    await world.said(['a'], 'rejected by peers');
    expect(await reasons()).toMatch(/rejected by b, c, .*another manifest.*stop this node/);
  });

  it.each(['--log lost', 'a missing file'])('does not vote blindly after %s', async (cause) => {
    await world.configure({ replication: {} });
    await world.start(['a'], { log: 'new' });
    await world.apis.a!.post('/decisions', FEE);
    await world.halt();
    if (cause === 'a missing file') rmSync(world.at('a/state/decisions/log'));
    await world.start(['a'], cause === '--log lost' ? { log: 'lost' } : {});
    expect(refusal(await world.apis.a!.post('/decisions', FEE))).toBe('409 DECISION_VOTES_LOST');
  });

  it('asks why its replica has no store, and can add one to a bank that has run', async () => {
    await world.configure();
    await world.start(['a'], { log: 'new' });
    expect(refusal(await world.apis.a!.request('/decisions'))).toBe('404 NOT_FOUND');
    await world.halt();
    world.alter('a/node.json', LOG);
    expect(await problems({})).toEqual(only(/replica\.sqlite is missing or empty: .*--log new .*--log lost/));
    await world.start(['a'], { log: 'new' });
    expect((await world.apis.a!.post('/decisions', FEE)).status).toBe(200);
    expect(await problems({})).toEqual([]);
  });

  it('answers 429 once too many submissions wait, and does not keep that one', async () => {
    await world.configure(LOG);
    await world.start(['a'], { log: 'new' });
    const api = world.apis.a!;
    const { replica } = world.nodes.get('a')!.service.jobs.find((job) => job instanceof ReplicationJob)!;
    // Nothing is ordered without a quorum, and each of these atomic submissions takes a batch.
    const pair = Array(2).fill({ kind: 'padding', payload: new Uint8Array(0) });
    let refused = 0;
    await until(() => {
      for (let i = 0; i < BATCH_WINDOW; i++) replica!.submit(pair).catch(() => refused++);
      return refused > 2 * BATCH_WINDOW;
    });
    expect(refusal(await api.count('extra', '?waitMs=5000'))).toBe('429 TOO_MANY_SUBMISSIONS');
    expect((await api.request('/log/operations/extra')).body).toEqual({ status: 'unknown' });
  });

  it('says what to do about a truncated store', async () => {
    await world.configure(LOG);
    await world.start(['a'], { log: 'new' });
    await world.halt();
    expect(await problems({ thorough: true })).toEqual([]);
    truncateSync(world.at('a/state/replica.sqlite'), 5000);
    expect(await problems({ thorough: true })).toEqual(
      only(/replica\.sqlite is truncated or damaged: move .* --log lost/),
    );
    const { setup } = await inspectNode(world.at('a/node.json'), {});
    const service = new NodeService(setup!, new NodeLog(pino({ enabled: false })));
    await expect(service.run()).rejects.toThrow(/replica.sqlite is truncated or damaged: move .* --log lost/);
    truncateSync(world.at('a/state/replica.sqlite'), 0);
    expect(await problems({})).toEqual(only(/replica\.sqlite is missing or empty: .*--log lost/));
  });

  it('is refused with a missing package or a state machine that is unfit', async () => {
    const load = vi.spyOn(sqlite, 'loadSqlite');
    await world.configure({ data: undefined });
    expect(await problems()).toEqual(only(/^data: is missing/));
    await world.configure({ ...LOG, data: undefined, epochs: { cron: '* * * * *' } });
    expect(await problems()).toEqual(only(/^epochs: has no effect without data/));

    const modules: [string | null, RegExp][] = [
      [null, /no such file/],
      ['export const machine = {', /cannot be imported/],
      ['export default { kinds: { a: [1] }, execute() {} }', /must export `machine`/],
    ];
    for (const [i, [source, reason]] of modules.entries()) {
      if (source !== null) world.write(`${i}.mjs`, source);
      await world.configure({ replication: { machine: `../${i}.mjs` } });
      expect(await problems()).toEqual(only(reason));
    }
    await world.configure(LOG);
    chmodSync(world.at('machine.mjs'), 0o666);
    expect(await problems()).toEqual(only(/^replication.machine: .*anybody may change it/));
    chmodSync(world.at('machine.mjs'), 0o644);
    load.mockImplementation(() => {
      throw new ConcordatError({ code: 'SQLITE_PACKAGE_MISSING' }, 'install SQLite');
    });
    expect(await problems()).toContain('replication: install SQLite');
  });
});
