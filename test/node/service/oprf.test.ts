import { readdirSync, statSync, utimesSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { StateFile } from '../../../src/host/storage/state-file.js';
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
import { concordat } from '../../cli/built.js';
import { statusOf } from '../../protocol/barrier/driver.js';
import { wholeClaims } from '../oprf/harness.js';
import { BANKS, KEYS, MANIFEST, suite, until, World } from './world.js';

/** Counts the banks that a barrier sees in one of these stages of the first epoch. */
const countAt = ({ board }: StartBarrier, ...stages: BarrierStage[]): number =>
  board.banksWith(0, ({ stage }) => stages.includes(stage)).length;

const keys = KEYS.map(({ secrets }) => keysFrom(suite.bls, secrets));
const found = (before?: Consortium, newKey = false) =>
  createConsortium({
    ...{ name: 'x', ids: BANKS, faults: 1, schema: MANIFEST.schema, suite, keys, before, newKey },
    random: new Random(1),
    parameters: { delta: 1000 },
    oprf: { allowances: BANKS.map(() => 4) },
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
    config: { bank: 'a', directory: world.path, results: world.path, epochs: { oprfPrefetch } },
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
    /** Returns an export of nine records. They take 19 evaluations, and a bucket holds 16. */
    const nineOf = (value: string) => `k,v\n${[...'123456789'].map((k) => `${k},${value}\n`).join('')}`;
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
      expect(await findingsWith(nineOf('x'), 'new')).toMatch(
        /takes 19 OPRF.*about 16.*node top-up a 3 --reason/,
      );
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
      version: 1,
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
    const at = { now: 0, due: 1, granted: 0 };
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
      usage: [0, 1e6, 0, at.granted].map((total) => ({ total })),
    });
    const connected = {
      node: {
        oprf: { evaluate, status },
        next: session,
        base: memoryBases(manifest).empty,
        neededRuns: () => [],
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
