import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { chmodSync, cpSync, rmSync, utimesSync } from 'node:fs';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { register } from 'prom-client';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { replicationRoutes } from '../../../src/extensions/replication/node/replication-api.js';
import { readToken, TICKET_MS } from '../../../src/node/operator/access.js';
import { MAX_LABELS, Monitor } from '../../../src/node/operator/monitor.js';
import { MAX_NOTICES } from '../../../src/node/operator/notices.js';
import { type HttpRoute, json } from '../../../src/node/operator/panel.js';
import { serveOperator } from '../../../src/node/operator/server.js';
import { describePendingChange } from '../../../src/node/service/pending-change.js';
import { writeEvidenceFile } from '../../../src/node/storage/evidence-file.js';
import { throwInputError } from '../../../src/system/errors.js';
import { expectMode, LACKS_MODES } from '../../platform.js';
import { excerptOf } from './excerpt.js';
import { HOSTILE, served, TOKEN } from './served.js';

const NativeResponse = globalThis.Response;

function* brokenFile(): Generator<string> {
  yield 'first row\n';
  throw new Error('the disk has failed');
}

const ROUTES: HttpRoute[] = [
  ['GET', '/echo/:name{.+}', 'token', ({ parameters }) => json(200, parameters.name)],
  ['GET', '/broken', 'token', () => ({ status: 200, headers: {}, body: Readable.from(brokenFile()) })],
  ['GET', '/throws', 'token', () => Promise.reject(new Error('a bug'))],
];

let bank: Awaited<ReturnType<typeof served>>;
beforeAll(async () => {
  bank = await served({ routes: ROUTES.concat(replicationRoutes(() => null)), measure() {} });
});
afterEach(() => {
  vi.restoreAllMocks();
  Object.assign(bank.node, { status: {}, asked: 0 });
  rmSync(bank.folder.at('000001'), { recursive: true, force: true });
});
afterAll(() => bank.close());

const bearer = { authorization: `Bearer ${TOKEN}` };
const SEAL = '/epochs/0/seal.json';
const status = async (...args: Parameters<typeof bank.ask>) => (await bank.ask(...args)).status;
const view = async (): Promise<string> => JSON.parse((await bank.ask('/view', bearer)).body).markup;

describe('a node over HTTP', () => {
  it.each(['', 'Bearer ', `Bearer ${TOKEN}0`, `Bearer ${TOKEN.slice(1)}`, `Basic ${TOKEN}`])(
    'shows and starts nothing for "%s"',
    async (authorization) => {
      for (const path of ['/view', SEAL, `/ticket${SEAL}`, `/view?ticket=${TOKEN}`])
        expect(await status(path, { authorization })).toBe(401);
      expect(await status('/epochs', { authorization }, 'POST')).toBe(401);
      expect((await bank.ask('/')).body).not.toContain('bank-3');
      expect(bank.node.asked).toBe(0);
    },
  );

  it.each([
    ['host', 'evil.example', 403],
    ['host', '127.0.0.1.evil.example', 403],
    ['host', 'localhost:1@evil.example', 400],
    ['origin', 'null', 403],
    ['origin', 'http://127.0.0.1:1', 403],
  ])('refuses the %s %s, even with the token', async (name, value, code) => {
    for (const path of ['/', '/view', SEAL, '/unknown'])
      expect(await status(path, { ...bearer, [name]: value })).toBe(code);
    expect(await status('/epochs', { ...bearer, [name]: value }, 'POST')).toBe(code);
  });

  it.each(['/metrics', '/health', '/ready'])(
    'serves %s to a sidecar under any name, but not to a web page of another site',
    async (path) => {
      for (const host of ['node-0.example:8470', '192.0.2.7:8470']) {
        expect(await status(path, { host })).toBe(200);
        expect(await status(path, { host, 'accept-language': 'en' })).toBe(403);
      }
      expect(await status(path, { origin: 'http://evil.example' })).toBe(403);
      expect(await status(path, { 'accept-language': 'en' })).toBe(200);
    },
  );

  it('gives no reasons for a failed probe under a foreign name, even with the token', async () => {
    bank.node.status = { failure: 'the disk is full' };
    expect((await bank.ask('/health', bearer)).body).toContain('the disk is full');
    const answer = await bank.ask('/health', { ...bearer, host: 'node-0.example' });
    expect([answer.status, JSON.parse(answer.body)]).toEqual([503, { ok: false }]);
  });

  it('gives another machine metrics and probes alone, whatever it claims', async () => {
    const { url } = JSON.parse((await bank.ask(`/ticket${SEAL}`, bearer)).body) as { url: string };
    const makeRemote = (message: unknown): void => {
      Object.defineProperty((message as { socket: Socket }).socket, 'remoteAddress', {
        value: '192.0.2.127',
      });
    };
    subscribe('http.server.request.start', makeRemote);
    onTestFinished(() => void unsubscribe('http.server.request.start', makeRemote));
    const headers = { ...bearer, host: 'localhost', connection: 'close' };
    const answers = await Promise.all(
      ['/metrics', '/health', '/ready', '/', '/view', SEAL, '/epochs', url, '/log', '/unknown'].map((path) =>
        status(path, headers, path === '/epochs' ? 'POST' : 'GET'),
      ),
    );
    expect(answers).toEqual([200, 200, 200, 403, 403, 403, 403, 403, 403, 403]);
  });

  it('requires the token on every route of a job', async () => {
    for (const [method, pattern] of bank.options.panels.flatMap(({ routes }) => routes)) {
      const path = pattern.replaceAll(/:[^/]+/g, 'a'.repeat(64));
      expect(await status(path, {}, method), path).toBe(401);
    }
  });

  it('gives a job a name as it was sent, decoded once', async () => {
    expect((await bank.ask('/echo/a/../b%2F%2541', bearer)).body).toBe('"a/../b/%41"\n');
  });

  it('does not present a failed download as complete, and prints nothing', async () => {
    const printed = vi.spyOn(console, 'error');
    const download = fetch(`${bank.url}/broken`, { headers: bearer }).then((response) => response.text());
    await expect(download).rejects.toThrow('terminated');
    expect(await status('/throws', bearer)).toBe(500);
    expect(await bank.ask(SEAL, bearer, 'HEAD')).toMatchObject({ status: 200, body: '' });
    expect(printed).not.toHaveBeenCalled();
  });

  it('leaves the globals and the metrics of the embedding program alone', async () => {
    await bank.ask('/metrics');
    expect(globalThis.Response).toBe(NativeResponse);
    expect(register.getMetricsAsArray()).toEqual([]);
  });

  it('gives a metric without a value no sample', async () => {
    expect((await bank.ask('/metrics')).body).not.toMatch(/^concordat_next_epoch_timestamp_seconds/m);
  });

  it('starts an epoch only on POST, and gives the reason if it cannot', async () => {
    expect(await status('/epochs', bearer)).toBe(405);
    expect(await bank.ask('/epochs', bearer, 'POST')).toMatchObject({ status: 202, body: '{"epoch":1}\n' });
    bank.node.status = { notReadyReason: 'it stops' };
    expect(await bank.ask('/epochs', bearer, 'POST')).toMatchObject({
      status: 409,
      body: '{"error":"it stops"}\n',
    });
    expect(bank.node.asked).toBe(1);
  });

  it('serves no file but those of a result', async () => {
    for (const name of ['secret', '000000/secret']) bank.folder.write(name, 'secret');
    for (const path of [
      '/epochs/0/secret',
      '/epochs/0/../secret',
      '/epochs/0/%2e%2e%2fsecret',
      '/epochs/7/seal.json',
      '/ticket/view',
      '//',
      '/%',
    ])
      expect(await status(path, bearer), path).toBe(404);
  });

  it('honours a ticket for its one file and its time', async () => {
    const { url } = JSON.parse((await bank.ask(`/ticket${SEAL}`, bearer)).body) as { url: string };
    expect((await bank.ask(url)).body).toBe(bank.folder.text('000000/seal.json'));
    for (const other of [url.replace('seal.json', 'breaks.csv'), url.replace('=', '=9'), `/ticket${url}`])
      expect(await status(other)).toBe(401);
    bank.node.now += TICKET_MS;
    expect(await status(url)).toBe(401);
  });

  it('sends a browser with an expired report to the page, and gives it none of the report', async () => {
    const visit = { accept: 'text/html,*/*' };
    const path = '/epochs/0/report.html';
    const { url } = JSON.parse((await bank.ask(`/ticket${path}`, bearer)).body) as { url: string };
    bank.node.now += TICKET_MS;
    expect(await bank.ask(url, visit)).toMatchObject({
      status: 303,
      headers: { location: `/?report=${encodeURIComponent(path)}` },
      body: '',
    });
    expect([await status(url), await status(SEAL, visit), await status(`/ticket${path}`, visit)]).toEqual([
      401, 401, 401,
    ]);
    expect(await bank.ask('/epochs/7/report.html', { ...bearer, ...visit })).toMatchObject({
      status: 404,
      headers: { 'content-type': expect.stringContaining('text/plain') },
    });
  });

  it('is healthy but not ready without a quorum, and gives reasons only with the token', async () => {
    bank.node.status = { linked: ['bank-0'] };
    expect([await status('/health'), await status('/ready')]).toEqual([200, 503]);
    bank.node.status = { failure: 'disk full' };
    expect(await bank.ask('/health')).toMatchObject({ status: 503, body: '{"ok":false}\n' });
    expect((await bank.ask('/ready', bearer)).body).toContain('disk full');
  });

  it('stays ready during a change of manifest, and shows who has consented only with the token', async () => {
    const consents = new Map([1, 3].map((index) => [index, new Uint8Array(32).fill(0xab)]));
    bank.node.status = { pendingChange: describePendingChange(bank.monitor.status().manifest, consents) };
    const text = 'manifest abababababababab has the consent of bank-1, bank-3 (3 are needed)';
    const body = '{"ok":true,"pendingChange":"A change of manifest is pending"}\n';
    expect(await bank.ask('/ready')).toMatchObject({ status: 200, body });
    for (const path of ['/ready', '/view']) expect((await bank.ask(path, bearer)).body).toContain(text);
  });

  it('stays ready while earlier results wait, and says so', async () => {
    const waitingResults = 'This bank is waiting for 3 earlier results.';
    bank.node.status = { waitingResults };
    const { status, body } = await bank.ask('/ready');
    expect([status, JSON.parse(body)]).toEqual([200, { ok: true, waitingResults }]);
  });

  it('counts in base units, and lets no label end its line', async () => {
    bank.monitor.output({ type: 'view', epoch: 0, view: 0 });
    bank.node.now += 1500;
    bank.monitor.output(bank.sealed);
    for (const reason of ['stranger', 'stranger', 'a"\\\nb']) bank.monitor.linkRefused(reason);
    const lines = (await bank.ask('/metrics')).body.split('\n');
    for (const line of [
      'link_refusals_total{reason="stranger"} 2',
      String.raw`link_refusals_total{reason="a\"\\\nb"} 1`,
      'epoch_duration_seconds_bucket{le="1"} 0',
      'epoch_duration_seconds_bucket{le="+Inf"} 1',
      'epoch_duration_seconds_sum 1.5',
      'peer_up{peer="bank-2"} 0',
      'last_seal_keys{class="disputed"} 1',
    ])
      expect(lines).toContain(`concordat_${line}`);
  });

  it('shows the scheduled times that were missed', async () => {
    expect((await bank.ask('/metrics')).body).toContain('\nconcordat_schedule_missed_total 3\n');
    expect(await view()).toContain('3 scheduled times got no epoch');
  });

  it('names a port that is taken', () =>
    expect(serveOperator({ ...bank.options, port: Number(new URL(bank.url).port) })).rejects.toThrow(
      /cannot listen on/,
    ));

  it('makes a token for its owner alone, and takes no short or public one', () => {
    const file = bank.folder.at('token');
    expect(readToken(file)).toBe(readToken(file));
    expectMode(file, 0o600);
    expect(() => readToken(bank.folder.write('token', 'short'))).toThrow(/32 or more/);
    chmodSync(bank.folder.write('token', TOKEN), 0o644);
    if (!LACKS_MODES) expect(() => readToken(file)).toThrow(/other users/);
  });
});

describe('the view', () => {
  it.each([
    ['seal.json', '{}', 'unreadable'],
    ['epoch.json', '{"state":"differs"}', 'a different result from the sealed one'],
  ])('flags a damaged or differing %s (%#)', async (name, text, expected) => {
    cpSync(bank.folder.at('000000'), bank.folder.at('000001'), { recursive: true });
    bank.folder.write(`000001/${name}`, text);
    // The page caches an epoch by the time of its seal, which a copy keeps on Windows.
    utimesSync(bank.folder.at('000001/seal.json'), new Date(), new Date());
    expect(await view()).toContain(expected);
    expect(await view()).not.toContain('<img');
  });

  it('says why the store has no breaks, and counts none', async () => {
    vi.spyOn(bank.options.store, 'breakExcerpt').mockImplementation(() =>
      throwInputError('bases', 'it is damaged'),
    );
    cpSync(bank.folder.at('000000'), bank.folder.at('000001'), { recursive: true });
    utimesSync(bank.folder.at('000001/seal.json'), new Date(), new Date());
    const markup = await view();
    expect(markup).toMatch(/The breaks cannot be shown: .*it is damaged/);
    expect(markup).toMatch(/breaks of this bank<\/dt><dd[^>]*>–/);
  });

  it('answers while many breaks are still being read, and reads them once', async () => {
    const { manifest, sealed } = bank;
    const having = (wanted: string) => sealed.outcome!.breaks.find(({ state }) => state === wanted)!;
    let finish = () => {};
    const finished = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const breaks = Array.from({ length: 1501 }, (_, i) => having(i === 700 ? 'unresolved' : 'divergent'));
    const read = vi
      .spyOn(bank.options.store, 'breakExcerpt')
      .mockClear()
      .mockImplementation(() =>
        finished.then(() => excerptOf(manifest, 'bank-3', { ...sealed.outcome!, breaks })),
      );
    onTestFinished(() => rmSync(bank.folder.at('000007'), { recursive: true }));
    cpSync(bank.folder.at('000000'), bank.folder.at('000007'), { recursive: true });
    expect(await view()).toMatch(/breaks of this bank<\/dt><dd[^>]*>–.*still reading the breaks/s);
    finish();
    const markup = await view();
    expect(markup).toContain('This bank’s breaks (1,501)');
    expect(markup.match(/(?<=<tr data-state=")\w+/g)).toEqual(['unresolved', ...Array(49).fill('divergent')]);
    expect(read).toHaveBeenCalledOnce();
  });

  it('stays bounded under a flood, which pushes no error out', () => {
    const monitor = new Monitor('bank-3', bank.monitor.status);
    monitor.notice('error', 'grave');
    for (let i = 0; i < 500; i++) {
      monitor.notice('warn', `${i >> 1}`);
      monitor.linkRefused(`${i}`);
    }
    expect(monitor.notices).toHaveLength(MAX_NOTICES + 1);
    expect([monitor.notices[0]!.count, monitor.notices.at(-1)!.text]).toEqual([2, 'grave']);
    expect(monitor.linkRefusals.get('other')).toBe(500 - MAX_LABELS);
  });
});

describe('the evidence on the page', () => {
  afterEach(() => rmSync(bank.folder.at('evidence'), { recursive: true, force: true }));
  const rowsOf = (markup: string) =>
    markup
      .slice(markup.indexOf('id="evidence"'))
      .split('</table>')[0]!
      .split('<tr')
      .slice(2)
      .map((row) => `<${row}`.replaceAll(/(<[^>]*>|\s)+/g, ' ').trim());

  it('names each bank once, from the files of all manifests and from the log', async () => {
    const [written, unwritten] = [bank.proofAgainst(1), bank.proofAgainst(2)];
    Object.assign(bank.node.status, { evidence: [written, unwritten] });
    writeEvidenceFile(bank.folder.path, bank.manifest, written);
    bank.folder.write('evidence/x.json', { consortiumId: '00', accused: 'bank-0', kind: 'two-commits' });
    expect(rowsOf(await view())).toEqual([
      expect.stringMatching(/^bank-1 signed two different .* in force evidence.\w{16}-1.json$/),
      expect.stringMatching(/^bank-0 .* an earlier one evidence.x.json$/),
      expect.stringMatching(/^bank-2 .* in force only in this node’s log$/),
    ]);
  });

  it('counts only members as faulty, and lists a damaged file', async () => {
    writeEvidenceFile(bank.folder.path, bank.manifest, bank.proofAgainst(1));
    bank.folder.write('evidence/y.json', { consortiumId: '00', accused: HOSTILE, kind: HOSTILE });
    bank.folder.write('evidence/z.json', '{');
    const markup = await view();
    expect(markup).not.toContain(HOSTILE);
    expect(rowsOf(markup)).toHaveLength(3);
    expect(rowsOf(markup)[2]).toContain('cannot be read');
    expect(markup.replaceAll(/<[^>]*>/g, ' ')).toMatch(/\b1\s+proven faulty|proven faulty\s+1\b/);
  });
});
