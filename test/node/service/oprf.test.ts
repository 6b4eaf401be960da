import { readdirSync, statSync, utimesSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { type Clock, nodeClock } from '../../../src/host/clock.js';
import { StateFile } from '../../../src/host/storage/state-file.js';
import { Node } from '../../../src/node/epochs/node.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { genesisConfiguration } from '../../../src/node/jobs/registry.js';
import { requestOprfTranscript } from '../../../src/node/operator/client.js';
import { serveOperator } from '../../../src/node/operator/server.js';
import { OprfHost } from '../../../src/node/oprf/host.js';
import { writeShare } from '../../../src/node/oprf/share-file.js';
import type { NodeOprf } from '../../../src/node/oprf/types.js';
import { faultsOf } from '../../../src/node/reconciliation/epochs-panel.js';
import { OprfStatusTracker } from '../../../src/node/reconciliation/oprf-status.js';
import { Session } from '../../../src/node/reconciliation/session.js';
import type { ConnectedBank, SessionDependencies } from '../../../src/node/reconciliation/types.js';
import { TICK_MS } from '../../../src/node/service/schedule.js';
import { StartBarrier } from '../../../src/protocol/barrier/start-barrier.js';
import { type BarrierStage, encodeBarrierStatus } from '../../../src/protocol/barrier/status.js';
import { StragglerTimeout } from '../../../src/protocol/barrier/time.js';
import { type Consortium, createConsortium, keysFrom } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import { oprfEvidenceCodec } from '../../../src/protocol/oprf/evidence.js';
import { batchId, signOprfMessage } from '../../../src/protocol/oprf/messages.js';
import { verifyOprfTranscript } from '../../../src/protocol/oprf/transcript.js';
import { gracePeriodOf } from '../../../src/protocol/sync/epoch-sync.js';
import { concordat } from '../../cli/built.js';
import { statusOf } from '../../protocol/barrier/driver.js';
import { wholeClaims } from '../oprf/harness.js';
import { BANKS, KEYS, MANIFEST, suite, until, World } from './world.js';

/** Counts the banks that a barrier sees in one of these stages of the first epoch. */
const countAt = ({ board }: StartBarrier, ...stages: BarrierStage[]): number =>
  board.banksWith(0, ({ stage }) => stages.includes(stage)).length;

const keys = KEYS.map(({ secrets }) => keysFrom(suite.bls, secrets));
const found = (before?: Consortium, newKey = false, minTableSize = 0) =>
  createConsortium({
    ...{ name: 'x', ids: BANKS, faults: 1, schema: MANIFEST.schema, suite, keys, before, newKey },
    random: new Random(1),
    parameters: { delta: 1000 },
    oprf: { maxDailyGain: 10, minTableSize },
  });
const first = found();
const { manifest } = first;

let world: World;
beforeEach(() => {
  world = new World();
});
afterEach(async ({ task }) => {
  await world.halt();
  vi.restoreAllMocks();
  world.remove();
  if (task.result?.state === 'fail') console.log(world.lines.map((line) => JSON.stringify(line)).join('\n'));
});

function install({ manifest, shares, secrets }: Consortium, file: string): void {
  for (const [i, bank] of BANKS.entries()) {
    writeShare(world.at(`${bank}/shares`), manifest.oprf!, bank, shares![i]!, secrets[i]!);
    world.write(`${bank}/${file}`, manifestDocument(manifest));
  }
}

const tracker = (oprfPrefetch?: 'always') =>
  new OprfStatusTracker(manifest, {
    config: { results: world.path, epochs: { oprfPrefetch } },
    log: { write() {}, throttled() {}, alert() {} },
    wake() {},
    fail() {},
  });

describe('nodes under the private profile', () => {
  it('prefetch OPRF outputs, wait for a bank that is evaluating, and change the key without stopping', async () => {
    await world.configure({ oprfThreads: 0, epochs: { gatherMs: 0, evaluationMs: 900_000 } });
    world.write('a/manifest.json', manifestDocument(manifest));
    const { problems } = await inspectNode(world.at('a/node.json'), { log: 'new', thorough: true });
    expect(problems.map(({ reason }) => reason)).toEqual([
      expect.stringContaining('share of the OPRF key is missing'),
    ]);
    const second = found(first, true);
    install(first, 'manifest.json');
    install(second, 'successors/after-0.manifest.json');
    await world.start(BANKS, { log: 'new' });
    await world.said(BANKS, 'OPRF outputs complete');

    world.write('a/data.csv', 'k,v\n1,confidential\n2,x\n');
    // All banks keep evaluating until each has seen that. Bank a continues until the others, a quorum with no gather
    // time, have decided whether to wait.
    const barriers = vi.spyOn(StartBarrier.prototype, 'step').mock.contexts as StartBarrier[];
    const waits = vi.spyOn(StragglerTimeout.prototype, 'isOver').mock;
    const known = until(
      () =>
        new Set(barriers.filter((barrier) => countAt(barrier, 'evaluating', 'ready', 'go') === 4)).size === 4,
    );
    const decided = until(() => new Set(waits.contexts).size >= 3).then(() =>
      waits.results.some(({ value }) => value),
    );
    const { evaluate } = OprfHost.prototype;
    vi.spyOn(OprfHost.prototype, 'evaluate').mockImplementation(async function (this: OprfHost, claims) {
      await (claims.records.size > 1 ? decided : known);
      return evaluate.call(this, claims);
    });
    world.request(BANKS);
    expect(await decided).toBe(false);
    await world.sealed(BANKS, 0);
    const lines = world.lines.filter(
      ({ bank, msg }) => bank === 'a' && /^(OPRF outputs complete|epoch begun)$/.test(`${msg}`),
    );
    expect(lines.slice(0, 3)).toMatchObject([{ end: 'done' }, { end: 'done' }, { records: 2 }]);

    await world.said(BANKS, 'OPRF cache cleared');
    const { service } = world.nodes.get('b')!;
    const { monitor } = service;
    await until(async () =>
      /concordat_oprf_key_version 2.*concordat_oprf_outputs_cached 2/s.test(await world.metricsOf('b')),
    );
    expect(readdirSync(world.at('a/shares'))).toHaveLength(1);
    expect(statSync(world.at('a/state/oprf/witnesses')).mode & 0o077).toBe(0);

    const token = 'a1'.repeat(32);
    const server = await serveOperator({
      ...{ host: '127.0.0.1', port: 0, token, monitor, results: world.path },
      requestEpoch: () => service.request(),
      panels: service.panels,
    });
    const config = world.write('asking.json', {
      http: { listen: new URL(server.url).host, tokenFile: 'token' },
    });
    const digest = new Uint8Array(32);
    world.secret('token', 'b2'.repeat(32));
    await expect(requestOprfTranscript(config, digest)).rejects.toThrow('token is missing or wrong');
    world.secret('token', token);
    expect(verifyOprfTranscript(second.manifest, await requestOprfTranscript(config, digest)).input).toEqual(
      digest,
    );
    await server.close();
    await until(async () =>
      (await world.metricsOf('b')).includes('concordat_oprf_evaluations_total{client="b"} 4\n'),
    );
    expect(await world.pageOf('b')).toContain('has 2 OPRF outputs cached');
    expect(JSON.stringify(world.lines)).not.toMatch(/confidential|"evidence"|OPRF counts lost|INTERNAL/);
  });

  describe('that exceed their budget', () => {
    const DAY = 86_400_000;
    /** Returns an export of nine records. They take 19 evaluations, and the smallest bucket holds 16. */
    const nineOf = (value: string) => `k,v\n${[...'123456789'].map((k) => `${k},${value}\n`).join('')}`;
    /** Starts four nodes at noon, with nine records at these banks and one at the others. Returns what moves the clock by a day. */
    async function startWithShort(short: readonly string[]) {
      const real = Date.now;
      let offset = DAY / 2 - (real() % DAY);
      vi.spyOn(Date, 'now').mockImplementation(() => real() + offset);
      // Timers do not jump with the clock, so the long ones are cut: the pauses before reporting and asking again, and the wait before a bank
      // takes the seal of an epoch that it has not begun.
      const cut = new Map([
        [300_000, 300],
        [10_000, 300],
      ]);
      if (short.length === 1) cut.set(gracePeriodOf(manifest), 1000);
      const clock: Clock = { after: (delay, ring) => nodeClock.after(cut.get(delay) ?? delay, ring) };
      const { open } = Node;
      vi.spyOn(Node, 'open').mockImplementation((options) => open({ ...options, clock }));
      await world.configure({ oprfThreads: 0, epochs: { gatherMs: 0 } });
      install(first, 'manifest.json');
      for (const bank of BANKS)
        world.write(`${bank}/data.csv`, short.includes(bank) ? nineOf('x') : 'k,v\n1,x\n');
      await world.start(BANKS, { log: 'new' });
      await world.said(short, short.length === 1 ? 'OPRF outputs missing' : 'OPRF outputs complete');
      return () => {
        offset += DAY;
      };
    }
    const monitorOf = (bank: string) => world.nodes.get(bank)!.service.monitor;

    it('all on one day say what they wait for, and seal after the renewal', async () => {
      const stages = vi.spyOn(StartBarrier.prototype, 'step').mock.contexts as StartBarrier[];
      const nextDay = await startWithShort(BANKS);
      const midnight = new Date(Math.ceil(Date.now() / DAY) * DAY).toJSON();
      // The first export has emptied the buckets, and the ceiling lets them gain no more today.
      for (const bank of BANKS) world.write(`${bank}/data.csv`, nineOf('yy'));
      world.request(BANKS);
      await until(() => stages.some((barrier) => countAt(barrier, 'out-of-budget') === 4));
      expect(world.lines.findLast(({ msg }) => msg === 'OPRF outputs missing')).toMatchObject({
        lacking: 9,
        renewsAt: midnight,
      });
      const sentence = `it lacks 9 OPRF outputs; its budget grows when other banks read as many changes, and at ${midnight}`;
      await until(() => monitorOf('a').status().notReadyReason!.includes('a, b, c, d'));
      expect(monitorOf('a').status().notReadyReason).toBe(
        `${sentence}. Refused by a, b, c, d: check that the export is right and that those banks have read theirs; then wait, or agree on a manifest with a higher "oprfMinTableSize" (or "oprfMaxDailyGain", if it has one)`,
      );
      expect(await world.pageOf('a')).toContain(
        `takes no part in epochs: ${sentence}. Refused by a, b, c, d: check`,
      );
      // A full bucket of 19 and the ceiling of 10, at 1.5 guesses for each token.
      expect(await world.pageOf('a')).toMatch(/table of 9 records.*about 43 guesses/);
      expect(await world.metricsOf('a')).toContain('concordat_oprf_waiting 1\n');
      expect(world.lines.filter(({ msg }) => msg === 'epoch begun')).toEqual([]);
      nextDay();
      await world.sealed(BANKS, 0);
      expect(world.table('a', 0)).toBe(nineOf('yy'));
      expect(monitorOf('a').status().notReadyReason).toBeNull();
    });

    /** Returns the problems and notices that node check has for this export of bank a. */
    const findingsWith = async (text: string, log?: 'new') => {
      world.write('a/data.csv', text);
      const notices: string[] = [];
      const onNotice = (notice: string) => notices.push(`notice: ${notice}`);
      const { problems } = await inspectNode(world.at('a/node.json'), { log, thorough: true, onNotice });
      return [...problems.map(({ reason }) => reason), ...notices].join('\n');
    };

    it('are warned by node check before they start', async () => {
      await world.configure();
      install(first, 'manifest.json');
      expect(await findingsWith('k,v\n1,x\n2,x\n', 'new')).toBe('');
      expect(await findingsWith(nineOf('x'), 'new')).toMatch(/^notice: .* 19 OPRF.*"oprfMinTableSize"$/);
    });

    it('are warned by node check while they run, about the changes alone', async () => {
      await startWithShort(BANKS);
      expect(await findingsWith(nineOf('x'))).toBe('');
      world.request(BANKS);
      await world.sealed(BANKS, 0);
      expect(await findingsWith(nineOf('x'))).toBe('');
      expect(await findingsWith(nineOf('y'))).toMatch(/^notice: .* 10 OPRF.*about 0, gains 10 a day/);
      expect(await findingsWith(nineOf('x').replaceAll(',x', '0,x'))).toMatch(
        /^the export takes 19 OPRF.*at most 10.*"oprfMaxDailyGain"$/,
      );
    });

    it('are warned by node check although their own server has the tokens', async () => {
      await world.configure({ oprfThreads: 0 });
      install(found(undefined, false, 20), 'manifest.json');
      for (const bank of BANKS) world.write(`${bank}/data.csv`, 'k,v\n100,x\n');
      await world.start(BANKS, { log: 'new' });
      world.request(BANKS);
      await world.sealed(BANKS, 0);
      expect(await findingsWith(nineOf('x'))).toMatch(/^notice: .* 19 OPRF.*up to about/);
    });

    it('alone join at once under a successor with a minimum table size', async () => {
      await startWithShort(['a']);
      install(found(first, false, 20), 'successors/after-0.manifest.json');
      world.request(BANKS);
      await world.sealed(BANKS, 0);
      vi.spyOn(StragglerTimeout.prototype, 'isOver').mockReturnValue(false);
      world.request(BANKS);
      await world.sealed(BANKS, 1);
      expect(world.json('a/results/000001/seal.json').inputs).toEqual(BANKS);
    });

    it('alone sit out, follow the seal, and join after the renewal', async () => {
      const nextDay = await startWithShort(['a']);
      world.request(BANKS);
      await world.sealed(BANKS, 0);
      const inputs = (epoch: number) => world.json(`a/results/00000${epoch}/seal.json`).inputs;
      expect(inputs(0)).toEqual(['b', 'c', 'd']);
      nextDay();
      await world.said(['a'], 'OPRF outputs complete');
      // The others wait for all now, however slow the machine is.
      vi.spyOn(StragglerTimeout.prototype, 'isOver').mockReturnValue(false);
      world.request(BANKS);
      await world.sealed(BANKS, 1);
      expect(inputs(1)).toEqual(BANKS);
    });
  });

  it('spend nothing on later exports ahead of an epoch, unless configured to', async () => {
    const evaluate = vi.fn(() => new Promise(() => {}));
    const oprf = { evaluate, status: async () => ({ isFirst: false, usage: [] }) } as unknown as NodeOprf;
    const read = async () => ({
      claims: wholeClaims(Dataset.fromRecords(manifest.schema, [])),
      isCurrent: () => true,
    });
    for (const [times, each] of [tracker(), tracker('always')].entries()) {
      await each.poll(oprf);
      await each.prefetch(oprf, 1, read);
      expect(evaluate).toHaveBeenCalledTimes(times);
    }
  });

  it('keep a false answer in a file, which outlives them and convinces under its manifest alone', async () => {
    const blinded = manifest.oprf!.commitments[0]!;
    const heading = {
      client: 0,
      server: 3,
      periodEnd: 0,
      version: 1,
      used: 0,
      left: 0,
      batch: batchId(blinded),
    };
    const answer = signOprfMessage(
      { manifest, secrets: first.secrets[3]!, identity: suite.identity },
      { type: 'answer', ...heading, evaluated: blinded, proof: new Uint8Array(64) },
    );
    tracker().onEvent({
      type: 'evidence',
      server: 3,
      evidence: encode(oprfEvidenceCodec, { blinded, answer }),
    });
    const [fault] = faultsOf({ manifest, epoch: 0, linked: [], oprf: tracker() }, []);
    const verify = (under: typeof manifest) =>
      concordat(
        world.path,
        'verify',
        '--oprf-evidence',
        fault!.file!,
        '--manifest',
        world.write('m.json', manifestDocument(under)),
      );
    expect(await verify(manifest)).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Proven: d /) });
    expect((await verify(MANIFEST)).code).toBe(1);
  });
});

describe('entering an epoch under the private profile', () => {
  /** Bank a, on a clock that the test sets. Banks b and c are ready, and d claims to be evaluating. */
  function approach() {
    const at = { now: 0, due: 1, granted: 5000, countsLost: false };
    vi.spyOn(performance, 'now').mockImplementation(() => at.now);
    const data = { source: world.write('data.csv', 'k,v\n1,x\n') };
    const session = new Session(
      genesisConfiguration(manifest),
      {
        config: {
          bank: 'a',
          keys: {},
          data,
          directory: world.path,
          results: world.path,
          successors: world.path,
          epochs: { follow: [] },
        },
        log: { write() {}, throttled() {}, alert() {} },
        monitor: { phase() {}, output() {}, notice() {} },
        results: { state: new StateFile(world.path), progress: { served: 0 } },
        schedule: { due: () => at.due },
        isRequested: () => false,
        wake() {},
      } as unknown as SessionDependencies,
      suite,
    );
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(async () => {
      await session.close();
      vi.useRealTimers();
    });
    const reads = vi.spyOn(session.reader, 'read').mock.results;
    const evaluate = vi.fn(async () => ({ end: 'done' }));
    const status = async () => ({
      ...at,
      usage: [0, 1e6, 0, at.granted].map((total) => ({ total, used: 0 })),
    });
    const connected = {
      node: {
        oprf: { evaluate, status },
        next: session,
        base: memoryBases(manifest).empty,
        neededRuns: () => [],
        reportStall() {},
      },
      linked: () => [1, 2, 3],
      announce() {},
      async stopForwarding() {},
    };
    const stageAt = async (now: number) => {
      at.now = now;
      for (const [i, stage] of (['ready', 'ready', 'evaluating'] as const).entries()) {
        const status = statusOf({ epoch: session.epoch, stage, run: at.due });
        session.step({ type: 'message', from: i + 1, bytes: encodeBarrierStatus(status, now) });
      }
      for (let turn = 0; turn < 3; turn++) {
        await session.grantClearance(connected as unknown as ConnectedBank, true);
        vi.advanceTimersByTime(TICK_MS);
        await new Promise(setImmediate);
        await reads.at(-1)?.value;
      }
      return session.barrier.status.stage;
    };
    return { at, session, evaluate, stageAt };
  }

  it('waits for what a bank was granted since the last seal, and not for what it says', async () => {
    const { at, session, stageAt } = approach();
    const waits = async (granted: number, milliseconds: number) => {
      const from = at.now;
      await stageAt(from);
      at.granted += granted;
      expect([await stageAt(from + milliseconds - 1), await stageAt(from + milliseconds)]).toEqual([
        'ready',
        'go',
      ]);
      session.onOutput({
        type: 'skipped',
        since: 0,
        chain: { ...session.consortium.chain, epoch: session.epoch + 1 },
      } as never);
    };
    await waits(2500, 2000 + 60_240);
    await waits(0, 2000 + 10_240);
    await waits(200_000, 2000 + 900_000);
    at.countsLost = true;
    await waits(0, 2000 + 900_000);
  });

  it('restarts evaluation for changed records, but never for the schedule', async () => {
    const { at, evaluate, stageAt } = approach();
    let end = (): void => {};
    evaluate.mockImplementation(
      () =>
        new Promise((resolve) => {
          end = () => resolve({ end: 'done' });
        }),
    );
    /** Changes the records without any sign, as a database does. */
    const change = (value: string) => utimesSync(world.write('data.csv', `k,v\n1,${value}\n`), 1, 1);
    const later = async () => [await stageAt(++at.due), evaluate.mock.calls.length];
    change('x');
    await later();
    change('y');
    expect(await later()).toEqual(['evaluating', 1]);
    end();
    expect([await stageAt(at.now), evaluate.mock.calls.length]).toEqual(['evaluating', 2]);
    end();
    expect(await later()).toEqual(['ready', 2]);
  });
});
