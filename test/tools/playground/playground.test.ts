import { readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { servePage } from '../../../src/cli/commands/playground.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { OFFERED } from '../../../tools/playground/page/markup.js';
import { GALLERY } from '../../../tools/playground/play/gallery.js';
import { play } from '../../../tools/playground/play/play.js';
import type { RecordedTrace } from '../../../tools/playground/play/recorded-trace.js';
import { DEFAULT_SCENARIO, fragmentOf, readScenario } from '../../../tools/playground/play/scenario.js';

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

  it('may use the former name of `byzantine`', () => {
    expect(read('banks=7&liars=2')).toEqual(read('banks=7&byzantine=2'));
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
    expect(trace!.sound).toBe(true);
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
    expect(traces.map(({ sound }) => sound)).toEqual([true, false, true, false]);
    expect(traces[1]!.verdict).toBe('Honest banks disagree');
    const results = traces[1]!.changes.flatMap(({ decided }) => decided?.join() ?? []);
    expect(new Set(results).size).toBeGreaterThan(1);
    const { changes, byzantine } = traces[0]!;
    expect(new Set(changes.filter(({ proven }) => proven).map(({ bank }) => bank))).toEqual(
      new Set(byzantine),
    );
    for (const { flights, bytes } of traces) expect(flights.bytes.reduce((a, b) => a + b)).toBe(bytes);
  });

  it('naive broadcast is not said to withstand an attack that it does not model', () => {
    const [, naive] = play(read('byzantine=1&strategy=lying-leader&records=10'), bls);
    expect(naive!.verdict).toContain('not modelled');
  });

  it('a run with too many Byzantine banks is not called a success', () => {
    const [trace] = play(read('byzantine=3&strategy=collude&records=40'), bls);
    expect(trace!.sound).toBe(false);
    expect(trace!.findings.join()).not.toContain('100.0 %');
  });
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
    expect(trace!.sound).toBe(true);
    expect(storyOf(trace!).includes('hand out slices')).toBe(profile === 'guarded');
  }
});
