import { readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { servePage } from '../../../src/cli/commands/playground.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { OFFERED } from '../../../tools/playground/page/markup.js';
import { GALLERY } from '../../../tools/playground/play/gallery.js';
import { laterDay } from '../../../tools/playground/play/later-day.js';
import { NEEDS, NEEDS_LATER_EPOCH, unmetNeeds } from '../../../tools/playground/play/needs.js';
import { play } from '../../../tools/playground/play/play.js';
import { prepare } from '../../../tools/playground/play/prepare.js';
import { recordEpoch } from '../../../tools/playground/play/record-epoch.js';
import type { RecordedTrace } from '../../../tools/playground/play/recorded-trace.js';
import {
  DEFAULT_SCENARIO,
  fragmentOf,
  readScenario,
  type Scenario,
} from '../../../tools/playground/play/scenario.js';

const bls = await loadBls();
const read = (fragment: string) =>
  readScenario(fragment, (choice) => OFFERED[choice].map(([value]) => value));
const tracesOf = (title: string) => play(read(fragmentOf(GALLERY[title]!.scenario)), bls);
const storyOf = ({ story }: RecordedTrace): string => story.map(({ text }) => text).join(' ');

describe('a link', () => {
  it('carries the whole scenario', () => {
    const fragment =
      'banks=31&byzantine=30&strategy=flood&second=silent&lead=last&records=2000&errors=20&disputes=10&statistics=on&network=wan&latency=10&fault=forgery&seed=0';
    expect(fragmentOf(read(fragment))).toBe(fragment);
    expect(read('')).toEqual(DEFAULT_SCENARIO);
  });

  it.each([
    'banks=32',
    'banks=3',
    'banks=4.5',
    'banks=1e1',
    'seed=',
    'seed=-1',
    'records=2001',
    'byzantine=4',
    'byzantine=1&second=silent',
    'banks=4&banks=5',
    '__proto__=1',
    'strategy=constructor',
    'strategy=forge-proof',
    'fault=<img>',
    '%',
    `seed=${'0'.repeat(600)}`,
  ])('is refused, not corrected: %#', (fragment) => {
    expect(() => read(fragment)).toThrow(expect.objectContaining({ code: 'SCENARIO_INVALID' }));
  });
});

describe('the gallery says what happens', () => {
  it.each([
    ['Lying leader', /drafts.*thrown out.*had enough.*takes over/],
    ['Partition', /tears.*heals.*It is decided/],
    ['Collusion', /5 of 7/],
    ['Withheld slices', /Not all slices have come.*records are decrypted/],
    ['Forged statistics', /A message of (Bank \d) is checked and thrown out.*without the dataset of \1/],
  ])('%s', (title, story) => {
    const [trace] = tracesOf(title);
    expect(trace!.grade).toBe('sound');
    expect(storyOf(trace!)).toMatch(story);
    expect(trace!.findings.join()).toContain('100.0 %');
    if (title === 'Forged statistics') expect(trace!.findings.join()).toContain('4 banks add up to');
    if (title !== 'Collusion') return;
    const [one, other] = trace!.byzantine.map((bank) => trace!.own[bank]);
    expect(one).toEqual(other);
    // A bank that falsified is shown as Byzantine, and never with the state of a bank that agreed.
    expect(trace!.changes.filter(({ bank, state }) => state && trace!.byzantine.includes(bank))).toEqual([]);
    expect(trace!.changes.find(({ done }) => done)!.decided).not.toEqual(one);
  });

  it('Equivocation splits naive broadcast and Raft, and the traces have every byte that the simulator counted', () => {
    const traces = [...tracesOf('Equivocation')];
    expect(traces.map(({ grade }) => grade)).toEqual(['sound', 'failed', 'sound', 'failed']);
    expect(traces[1]!.verdict).toBe('Honest banks disagree');
    const results = traces[1]!.changes.flatMap(({ decided }) => decided?.join() ?? []);
    expect(new Set(results).size).toBeGreaterThan(1);
    const { changes, byzantine } = traces[0]!;
    expect(new Set(changes.filter(({ proven }) => proven).map(({ bank }) => bank))).toEqual(
      new Set(byzantine),
    );
    for (const trace of traces) {
      const { from, bytes } = trace.flights;
      const ofByzantine = bytes.filter((_, i) => trace.byzantine.includes(from[i]!));
      expect(bytes.reduce((a, b) => a + b)).toBe(trace.bytes);
      expect(ofByzantine.reduce((a, b) => a + b)).toBe(trace.byzantineBytes);
    }
  });

  it('naive broadcast is not said to withstand an attack that it does not model', () => {
    const [, naive] = play(read('byzantine=1&strategy=lying-leader&records=10'), bls);
    expect(naive).toMatchObject({ grade: 'untested', verdict: expect.stringContaining('not modelled') });
  });

  it('one disputed payment is spoken of in the singular', () => {
    const trace: RecordedTrace = play(read('records=100&errors=0&disputes=1'), bls).next().value;
    expect(trace.findings.join()).toContain('99 were identical, 0 had a clear majority, 1 was disputed');
  });

  it('a run with too many Byzantine banks is not called a success', () => {
    const [trace] = play(read('byzantine=3&strategy=collude&records=40'), bls);
    expect(trace!.grade).toBe('failed');
    expect(trace!.findings.join()).not.toContain('100.0 %');
  });
});

describe('whether an attack happened', () => {
  const runOf = (scenario: Scenario): RecordedTrace => play(scenario, bls).next().value;
  const withNeeds = (scenario: Scenario): Scenario => ({ ...scenario, ...unmetNeeds(scenario) });

  it('is denied for a strategy that finds nothing to attack, until it has what it needs', () => {
    const scenario = read('byzantine=1&strategy=false-sum&records=10');
    expect(runOf(scenario)).toMatchObject({ grade: 'untested', attacks: [{ departures: [] }] });
    const trace = runOf(withNeeds(scenario));
    expect(trace.grade).toBe('sound');
    expect(storyOf(trace)).toMatch(/altered “draft”.*thrown out/);
  });

  it.each([
    ['silent', /does not send its “new-view”/],
    ['delay', /delays its “new-view”/],
    ['beggar', /extra “want”/],
  ])('is told by the first message that differs: %s', (strategy, text) => {
    const { attacks } = runOf(read(`byzantine=1&strategy=${strategy}&records=10`));
    expect(attacks![0]!.departures[0]!.text).toMatch(text);
  });

  it('begins with falsified records, and not with the routine messages that follow from them', () => {
    const scenario = read('banks=5&byzantine=1&strategy=falsify&records=1500&errors=1&network=lossy&seed=42');
    const prepared = prepare(scenario, bls, () => {});
    const { trace, record } = recordEpoch(prepared, () => {});
    const bank = trace.byzantine[0]!;
    const own = new Set(prepared.data.datasets[bank]!.entries.map(({ values }) => values.join()));
    const lies = record.datasets[bank]!.entries.filter(({ values }) => !own.has(values.join()));
    expect(trace.attacks![0]!.departures).toEqual([
      { bank, at: 0, text: expect.stringContaining(`Bank ${bank + 1} alters ${lies.length} records`) },
    ]);
    expect(storyOf(trace)).not.toContain('sketch-request');
  });

  it('is not laid on an honest leader whose drafts a partition has delayed', () => {
    const trace = runOf(read('banks=4&byzantine=1&strategy=long-sketch&lead=last&network=partition&seed=86'));
    expect(trace.byzantine).toEqual([1]);
    expect(storyOf(trace)).toMatch(
      /heals.*Bank 4 cannot yet check what the draft of Bank 1.*Neither has broken/,
    );
    expect(storyOf(trace)).not.toContain('thrown out');
  });

  it('is judged for each strategy, so that one attacker’s effects do not count for another', () => {
    const trace = runOf(read('banks=7&byzantine=2&strategy=lying-leader&second=dead-row&records=50'));
    expect(trace.attacks!.map(({ departures }) => departures.length > 0)).toEqual([true, false]);
    expect(trace.grade).toBe('untested');
  });

  it.each([
    ['dead-row', 'silent'],
    ['silent', 'dead-row'],
  ])(
    'is not laid on an idle bank by a silent one, which has no start barrier: %s, %s',
    (strategy, second) => {
      const trace = runOf(read(`banks=7&byzantine=2&strategy=${strategy}&second=${second}&records=10`));
      const active = trace.attacks!.filter(({ departures }) => departures.length > 0);
      expect(active.map((attack) => attack.strategy)).toEqual(['silent']);
      expect(trace.grade).toBe('untested');
    },
  );

  it('is denied for a straggler that leads, and so cannot stay out of the draft', () => {
    const scenario = read('byzantine=1&strategy=straggler&records=10');
    expect(runOf(scenario)).toMatchObject({ grade: 'untested', attacks: [{ departures: [] }] });
    const trace = runOf(withNeeds(scenario));
    expect(trace.grade).toBe('sound');
    expect(storyOf(trace)).toContain(`without the dataset of Bank ${trace.byzantine[0]! + 1}`);
  });

  it('is judged for each bank, so that a leader’s attack does not count for its accomplice', () => {
    const trace = runOf(read('banks=7&byzantine=2&strategy=wrong-rank&records=50'));
    const leaders = trace.story.flatMap(({ leader }) => leader ?? []);
    const active = trace.attacks![0]!.departures.map(({ bank }) => bank);
    expect(active).toEqual(trace.byzantine.filter((bank) => leaders.includes(bank)));
    expect(active).toHaveLength(1);
  });

  it.each(['wrong-rank', 'false-abridgement'])('names only the bank that %s deceives, if any', (strategy) => {
    const departuresWith = (errors: number) =>
      runOf(read(`byzantine=1&strategy=${strategy}&records=50&errors=${errors}`)).attacks![0]!.departures;
    expect(departuresWith(10)[0]!.text).toMatch(/altered “draft” message to Bank \d\.$/);
    expect(departuresWith(0)).toEqual([]);
  });

  it.each(['silent', 'collude', 'slow-leader'])('is found for every bank that attacks: %s', (strategy) => {
    const trace = runOf(read(`banks=7&byzantine=2&strategy=${strategy}&records=10`));
    const { departures } = trace.attacks![0]!;
    expect(new Set(departures.map(({ bank }) => bank))).toEqual(new Set(trace.byzantine));
    for (const { bank, text } of departures) expect(text).toMatch(new RegExp(`^Bank ${bank + 1} `));
  });

  it('has needs only for strategies on offer', () => {
    expect(OFFERED.strategy.map(([name]) => name)).toEqual(
      expect.arrayContaining([...NEEDS.keys(), ...NEEDS_LATER_EPOCH]),
    );
  });
});

it('compares a later day with a broadcast of its changes, which has only digests to send if nothing changes', () => {
  const dayOf = (fragment: string) => laterDay(read(fragment), bls, () => {});
  const quiet = dayOf('records=10&errors=0&byzantine=1&strategy=flood');
  const busy = dayOf('records=200&errors=0');
  expect([quiet.changed, busy.changed]).toEqual([0, 2]);
  // Each of 12 links carries a digest of 32 bytes, and each changed payment of about 100.
  expect(quiet.compressedChangesBytes / 12).toBeGreaterThan(32);
  expect(quiet.compressedChangesBytes / 12).toBeLessThan(64);
  expect((busy.compressedChangesBytes - quiet.compressedChangesBytes) / 12 / 2).toBeGreaterThan(70);
  expect((busy.compressedChangesBytes - quiet.compressedChangesBytes) / 12 / 2).toBeLessThan(120);
  expect(quiet.bytes).toBeGreaterThan(quiet.compressedChangesBytes);
  expect(quiet.bytes).toBeLessThan(busy.bytes!);
});

it('brings a later day’s changes to the table if only their owners have them, who alone broadcast them', () => {
  const day = laterDay(read('records=200&errors=0&changes=owner'), bls, () => {});
  expect(day).toMatchObject({ changed: 2, arrived: 2 });
  // Each of 12 links carries at most 64 bytes without a change, and each change goes to three banks.
  expect(day.compressedChangesBytes).toBeLessThan(12 * 64 + 2 * 3 * 130);
});

it('lists each group of strategies in one piece, and sorted', () => {
  const groups = OFFERED.strategy.map(([, , , group]) => group);
  const sorted = [...new Set(groups)].flatMap((group) =>
    OFFERED.strategy.filter((option) => option[3] === group).sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  expect(groups).not.toContain(undefined);
  expect(OFFERED.strategy).toEqual(sorted);
});

it('the server gives one page and nothing else, on loopback', async () => {
  const { url, server } = await servePage('LICENSE', 0);
  onTestFinished(() => void server.close());
  expect(server.address()).toMatchObject({ address: '127.0.0.1' });
  expect(await (await fetch(url)).text()).toBe(readFileSync('LICENSE', 'utf8'));
  expect((await fetch(`${url}package.json`)).status).toBe(404);
  expect((await fetch(url, { method: 'POST' })).status).toBe(405);
  await expect(servePage('LICENSE', Number(new URL(url).port))).rejects.toThrow('cannot listen');
  await expect(servePage('absent.html', 0)).rejects.toThrow('npm run build');
});

it('deals the totals as secret slices under guarded, but not under shared', () => {
  for (const profile of ['shared', 'guarded']) {
    const [trace] = play(read(`records=10&errors=0&statistics=on&profile=${profile}`), bls);
    expect(trace!.grade).toBe('sound');
    expect(storyOf(trace!).includes('hand out slices')).toBe(profile === 'guarded');
  }
});
