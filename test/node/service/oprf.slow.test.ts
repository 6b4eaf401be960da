import { readdirSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { OprfElementCache } from '../../../src/data/oprf/element-cache.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { requestOprfTranscript } from '../../../src/node/operator/client.js';
import { serveOperator } from '../../../src/node/operator/server.js';
import { writeShare } from '../../../src/node/oprf/share-file.js';
import { OprfStatusTracker } from '../../../src/node/reconciliation/oprf-status.js';
import { StartBarrier } from '../../../src/protocol/bank/barrier/start-barrier.js';
import type { BarrierStage } from '../../../src/protocol/bank/barrier/status.js';
import { StragglerTimeout } from '../../../src/protocol/bank/barrier/time.js';
import { OprfParticipant } from '../../../src/protocol/bank/oprf/participant.js';
import { verifyOprfTranscript } from '../../../src/protocol/model/oprf/transcript.js';
import { type Consortium, createConsortium, keysFrom } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { expectMode } from '../../platform.js';
import { wholeClaims } from '../oprf/fixture.js';
import { BANKS, KEYS, MANIFEST, suite, until, World } from './world.js';

/** Counts the banks that a barrier sees in one of these stages of the first epoch. */
const countAt = ({ board }: StartBarrier, ...stages: BarrierStage[]): number =>
  board.banksWith(0, ({ stage }) => stages.includes(stage)).length;

const keys = KEYS.map(({ secrets }) => keysFrom(suite.bls, secrets));
const found = (before?: Consortium, newKey = false) =>
  createConsortium({
    name: 'x',
    ids: BANKS,
    faults: 1,
    schema: MANIFEST.schema,
    suite,
    keys,
    before,
    newKey,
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
  } as never);

describe('nodes under the private profile', () => {
  it('do not call a server silent while its link is slow', () => {
    const isLinkSlow = (peer: number) => peer === 1;
    const status = new OprfStatusTracker(manifest, { log: { alert() {} }, isLinkSlow } as never);
    for (const server of [1, 2]) status.onEvent({ type: 'silent', server });
    expect([...status.silent]).toEqual([BANKS[2]]);
  });

  it('pass the check without their share, and are told what that costs', async () => {
    await world.configure({});
    world.write('a/manifest.json', manifestDocument(manifest));
    const onNotice = vi.fn();
    const options = { log: 'new', thorough: true, onNotice } as const;
    const { problems, setup } = await inspectNode(world.at('a/node.json'), options);
    expect(problems).toEqual([]);
    expect(onNotice).toHaveBeenCalledWith(expect.stringMatching(/one fault fewer.*--lost-share/s));
    setup!.keyring.erase();
  });

  it('prefetch OPRF outputs, wait for a bank that is evaluating, and change the key without stopping', async () => {
    await world.configure({ oprfThreads: 0, epochs: { gatherMs: 0, evaluationMs: 900_000 } });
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
    const released = new Set<Promise<unknown>>();
    for (const gate of [known, decided]) void gate.then(() => released.add(gate));
    const { withOutputs } = OprfParticipant.prototype;
    vi.spyOn(OprfParticipant.prototype, 'withOutputs').mockImplementation(function (
      this: OprfParticipant,
      records,
    ) {
      return released.has(records.size > 1 ? decided : known) ? withOutputs.call(this, records) : null;
    });
    world.request(BANKS);
    expect(await decided).toBe(false);
    await world.sealed(BANKS, 0);
    const lines = world.lines.filter(
      ({ bank, msg }) => bank === 'a' && /^(OPRF outputs complete|epoch begun)$/.test(`${msg}`),
    );
    expect(lines.slice(0, 3)).toMatchObject([{ obtained: 2 }, { obtained: 2 }, { records: 2 }]);

    await world.said(BANKS, 'OPRF cache cleared');
    const { service } = world.nodes.get('b')!;
    const { monitor } = service;
    await until(async () =>
      /concordat_oprf_key_version 2.*concordat_oprf_outputs_cached 2/s.test(await world.metricsOf('b')),
    );
    expect(readdirSync(world.at('a/shares'))).toHaveLength(1);
    expectMode(world.at('a/state/oprf/witnesses'), 0, 0o077);

    const token = 'a1'.repeat(32);
    const server = await serveOperator({
      host: '127.0.0.1',
      port: 0,
      token,
      monitor,
      results: world.path,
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
    expect(JSON.stringify(world.lines)).not.toMatch(
      /confidential|"evidence"|OPRF answer wrong|OPRF counts lost|INTERNAL/,
    );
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
    const provide = vi.fn();
    const node = { provide, machine: { state: { epoch: 1 } }, oprf: { elements: { largest: 1 } } };
    const read = async () => ({
      claims: wholeClaims(Dataset.fromRecords(manifest.schema, [])),
      expiresAt: null,
      isCurrent: () => true,
    });
    for (const [times, each] of [tracker(), tracker('always')].entries()) {
      await each.prefetch(node as never, read);
      expect(provide).toHaveBeenCalledTimes(times);
    }
  });

  it('alert their operator to a wrong answer', () => {
    const alert = vi.fn();
    new OprfStatusTracker(manifest, { log: { alert } } as never).onEvent({ type: 'wrong-answer', server: 3 });
    expect(alert.mock.calls).toMatchObject([['error', 'OPRF answer wrong', { peer: 'd' }]]);
  });
});

describe('a bank’s OPRF client and server', () => {
  const createParticipant = (share: Uint8Array | null = first.shares![0]!) =>
    new OprfParticipant({
      manifest,
      bank: 0,
      secrets: first.secrets[0]!,
      identity: suite.identity,
      now: { elapsed: 0, wall: 0 },
      share,
      counts: null,
      cache: new OprfElementCache(manifest.oprf!.commitments[0]!),
      begun: () => [],
    });

  it('base the wait for a bank on the evaluations granted to it since the last seal', () => {
    const participant = createParticipant();
    const totals = [0, 1e6, 0, 2500];
    vi.spyOn(participant, 'usage', 'get').mockImplementation(
      () => totals.map((total) => ({ total })) as never,
    );
    expect(participant.allowedWaitMs([3])).toBe(60_240);
    participant.onEpochSealed();
    expect([participant.allowedWaitMs([3]), participant.allowedWaitMs([])]).toEqual([10_240, 0]);
    expect(createParticipant(null).allowedWaitMs([3])).toBe(Number.POSITIVE_INFINITY);
  });

  it('restart the evaluation for changed records, but not for the same ones read again', () => {
    const participant = createParticipant();
    const restartsFor = (value: string): boolean => {
      expect(participant.withOutputs(Dataset.fromRecords(manifest.schema, [[1n, value]]))).toBeNull();
      return participant.take().output.some(({ type }) => type === 'progress');
    };
    expect(['x', 'x', 'y'].map(restartsFor)).toEqual([true, false, true]);
  });
});
