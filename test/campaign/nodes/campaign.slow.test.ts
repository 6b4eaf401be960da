import { expect, it, onTestFinished, vi } from 'vitest';
import { NodeService } from '../../../src/node/service/service.js';
import { OprfClient } from '../../../src/protocol/bank/oprf/client.js';
import { sweep } from '../../sweep.js';
import type { Verdict } from '../campaign.js';
import { loadCryptography } from './cryptography.js';
import { withFunction } from './reconcile-function.js';
import { attack, REGRESSIONS } from './regressions.js';
import { drawFullScenario, runNodes } from './run.js';
import { drawNodeScenario, type NodeScenario } from './scenario.js';
import { runWeek } from './week.js';
import { drawWeek, type Incident, type Week } from './week-scenario.js';

it.each(Object.keys(REGRESSIONS))('%s', async (title) => {
  await attack(title);
});

it('a mistaken key may stay unresolved if a bank is absent and no output of the function is certified', async () => {
  const { violations, coverage } = await runNodes(
    withFunction(drawNodeScenario(790154)),
    await loadCryptography(),
  );
  expect([violations, coverage?.['a resolution without a certificate']]).toEqual([[], true]);
});

it('a node warns of a record that a power failure has torn', async () => {
  const fault = { type: 'torn-append', bank: 'a', atMs: 0, forMs: 100, change: 2, share: 0.5 } as const;
  const scenario = { ...drawNodeScenario(1), byzantine: null, changes: [], faults: [fault] };
  const { violations, coverage } = await runNodes(scenario, await loadCryptography());
  expect([violations, coverage['a torn log']]).toEqual([[], true]);
});

it('nodes seal through a relay, although one loses power and another attacks the linear start', async () => {
  const scenario: NodeScenario = {
    ...drawNodeScenario(1),
    hasLinearStart: true,
    trigger: 'schedule',
    skewsMs: [],
    byzantine: { bank: 'd', strategy: 'replay' },
    mistaken: null,
    changes: [],
    faults: [{ type: 'power', bank: 'a', atMs: 12_000, forMs: 100, change: 1 }],
    healMs: 24_000,
  };
  const { violations, coverage } = await runNodes(scenario, await loadCryptography());
  expect(violations).toEqual([]);
  expect(coverage).toMatchObject({ 'an aggregate of ready': true, 'an attack on the linear start': true });
});

it('nodes hold the output of a reconcile function that throws at one bank', async () => {
  const reconcileFunction = { afterMs: 400, faulty: ['a'], fault: 'throws' } as const;
  const scenario = { ...drawNodeScenario(1), byzantine: null, changes: [], faults: [], reconcileFunction };
  const { violations, coverage } = await runNodes(scenario, await loadCryptography());
  expect(violations).toEqual([]);
  expect(coverage).toMatchObject({ 'a reconcile function': true, 'a failed call': true });
});

it.each([
  [6, 'a return after a restore'],
  [7, 'a return beside a false epoch'],
])('the week of seed %i violates nothing, and has %s', async (seed, situation) => {
  const { violations, coverage } = await runWeek(drawWeek(seed, 'shared'), await loadCryptography());
  expect([violations, coverage[situation]]).toEqual([[], true]);
});

/** Runs a calm night of four programs, a night with an incident, and the two that the victim may need to return. */
async function runProgramsWith(incident: Incident): Promise<Verdict> {
  const program = { role: 'program', startMs: 0 } as const;
  const week: Week = {
    seed: 1,
    profile: 'shared',
    banks: { a: program, b: program, c: program, d: program },
    hasCommonSchedule: false,
    victim: 'd',
    nights: [{ type: 'none' }, incident, { type: 'none' }, { type: 'none' }],
  };
  return runWeek(week, await loadCryptography());
}

it.each<[string, Incident]>([
  ['a failed read', { type: 'failed-read' }],
  ['a full disk', { type: 'full-disk', from: 'epoch sealed' }],
])('a program ends with the cause of %s, and returns', async (situation, incident) => {
  const { violations, coverage } = await runProgramsWith(incident);
  expect([violations, coverage[`a return after ${situation}`]]).toEqual([[], true]);
});

it('the campaign notices a program that gets a result although its read has failed', async () => {
  const spy = vi.spyOn(NodeService.prototype, 'onlyEpoch').mockImplementation(function (this: NodeService) {
    return this.published - 1;
  });
  onTestFinished(() => spy.mockRestore());
  const { violations } = await runProgramsWith({ type: 'failed-read' });
  expect(violations).toEqual([
    'cause: on night 1, the program of d cannot read its records, and gets no error',
    'freshness: on night 1, the program of d succeeds after epoch 1',
  ]);
});

const ON_SLOW_LINKS: NodeScenario = {
  ...drawNodeScenario(1),
  profile: 'private',
  replicates: false,
  byzantine: null,
  changes: [],
  faults: [],
  slowLinks: { bytesPerSecond: 8000, extraRows: 40 },
};

it('nodes seal on slow links without flooding them', async () => {
  const { violations, coverage } = await runNodes(ON_SLOW_LINKS, await loadCryptography());
  expect([violations, coverage['slow links']]).toEqual([[], true]);
});

it('the campaign notices an OPRF client that repeats every unanswered request at each timeout', async () => {
  const { tick } = OprfClient.prototype;
  const spy = vi.spyOn(OprfClient.prototype, 'tick').mockImplementation(function (this: OprfClient) {
    return tick.call(this, Number.POSITIVE_INFINITY);
  });
  onTestFinished(() => spy.mockRestore());
  const { violations } = await runNodes(ON_SLOW_LINKS, await loadCryptography());
  expect(violations).toEqual([expect.stringMatching(/^flooding: \d+ bytes of oprf messages/)]);
});

it.each(Array.from({ length: sweep(1, 100) }, (_, i) => i + 1))('seed %i violates nothing', async (seed) => {
  expect((await runNodes(drawFullScenario(seed), await loadCryptography())).violations).toEqual([]);
});

it('a silent bank under the private profile stays up, and the others seal', { tags: 'long' }, async () => {
  expect((await runNodes(drawFullScenario(2000296), await loadCryptography())).violations).toEqual([]);
});

it('six banks report a halt and recover if they keep a quorum, but lose two of the agreed executors', {
  tags: 'long',
}, async () => {
  const { violations, coverage } = await runNodes(drawFullScenario(6300001, 7), await loadCryptography());
  expect([violations, coverage['a recovery']]).toEqual([[], true]);
});

it('banks recover although a Byzantine bank keeps those without a log from catching up', {
  tags: 'long',
}, async () => {
  const { violations, coverage } = await runNodes(drawFullScenario(24000046, 4), await loadCryptography());
  expect([violations, coverage['a recovery']]).toEqual([[], true]);
});
