import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shareLimit } from '../../src/cli/options.js';
import { exceededLimits, FAILURES, type Limits } from '../../src/cli/result-limits.js';
import type { NotCompared } from '../../src/index.js';
import { differencesOf } from '../../src/report/model/differences.js';
import { sampleReport } from '../report/html/sample-report.js';
import { concordat, refusal } from './built.js';
import { writeConsortium } from './small-consortium.js';

const keys = { total: 200, unanimous: 0, settled: 0, disputed: 0, unvouched: 0, unresolved: 0 };
const aBreak = (id: string, state: string, field = 'f') =>
  ({ id, key: id, state, field, reason: '', holders: [], dissenters: [], sides: [] }) as never;
const three = [
  aBreak('1', 'divergent'),
  aBreak('1', 'divergent', 'g'),
  aBreak('2', 'unresolved'),
  aBreak('3', 'unvouched'),
];
const found = (limits: Limits, breaks = three, skipped = 0, rows = 1): string[] =>
  exceededLimits(
    limits,
    sampleReport({ keys, notCompared: skipped ? [{ bank: 'b', keys: skipped, cause: 'skipped' }] : [] }),
    differencesOf({ breaks, tolerated: [], rowCounts: { all: rows, complete: rows } }),
    { absence: 'abstain', loneKeys: 0, listedRepeats: 0 },
  );

describe('a limit of breaks', () => {
  it('counts keys rather than fields, and allows exactly the given number', () => {
    expect(found({ maxBreaks: shareLimit('3') })).toEqual([]);
    expect(found({ maxBreaks: shareLimit('2') })).toEqual([
      '3 keys of 200 have breaks, more than --max-breaks 2',
    ]);
    expect(found({ maxBreaks: shareLimit('0') }, [])).toEqual([]);
    expect(found({ maxBreaks: shareLimit('0') }, three.slice(0, 2))).toHaveLength(1);
  });

  it('also counts the unreadable rows, each of which may hide a break', () => {
    expect(found({ maxBreaks: shareLimit('5') }, three, 2)).toEqual([]);
    expect(found({ maxBreaks: shareLimit('5') }, three, 3)).toEqual([
      '--max-breaks 5 fails because records were not compared: 3 keys of b (unreadable rows, left out); that makes 6 possible breaks in all',
    ]);
  });

  it.each<NotCompared['cause']>([
    'left-out',
    'withheld',
    'no-common-keys',
    'skipped',
    'repeated',
    'quiet-account',
    'statement-details',
    'unread-lines',
  ])('of 0 fails for the cause %s, even if no break shows it', (cause) => {
    const report = sampleReport({ keys, notCompared: [{ bank: 'b', keys: 1, cause }] });
    const none = differencesOf({ breaks: [], tolerated: [], rowCounts: { all: 1, complete: 1 } });
    const input = { absence: 'vote', loneKeys: 0, listedRepeats: 0 } as const;
    expect(exceededLimits({ maxBreaks: shareLimit('0') }, report, none, input)).toHaveLength(1);
  });

  it('given as a percentage refers to all keys', () => {
    expect(found({ maxBreaks: shareLimit('1.5%') })).toEqual([]);
    expect(found({ maxBreaks: shareLimit('1.49%') })).toEqual([
      '3 keys of 200 have breaks, more than --max-breaks 1.49%',
    ]);
  });
});

describe('a run fails on', () => {
  it.each([
    ['unresolved', '1 unresolved key'],
    ['unvouched', '1 unvouched key'],
    ['divergent', '1 divergent key'],
    ['skipped', '2 rows left out'],
    ['empty', 'the table is empty'],
  ] as const)('%s when there is any', (failure, text) => {
    expect(found({ failOn: [failure] }, three, 2, 0)).toContain(`--fail-on ${failure}: ${text}`);
    expect(found({ failOn: [failure] }, [], 0)).toEqual([]);
    const others = FAILURES.filter((each) => each !== failure);
    expect(found({ failOn: others }, three, 2, 0).join()).not.toContain(`--fail-on ${failure}`);
  });

  it.each([
    ['unresolved', ['unresolved']],
    ['unvouched', ['unresolved', 'unvouched']],
    ['divergent', ['unresolved', 'unvouched', 'divergent']],
  ] as const)('%s and the graver states, but on no milder one', (gate, states) =>
    expect(found({ failOn: [gate] })).toEqual(states.map((state) => `--fail-on ${gate}: 1 ${state} key`)),
  );

  it.each(['unresolved', 'not-compared'] as const)('%s if a row was skipped', (gate) =>
    expect(found({ failOn: [gate] }, [], 1)).toEqual([
      expect.stringContaining('1 key of b (unreadable rows, left out)'),
    ]),
  );

  it('nothing unless it is asked to', () => expect(found({}, three, 2, 0)).toEqual([]));
});

describe.each<[string, NotCompared]>([
  ['1 key of b (written differently in id)', { bank: 'b', keys: 1, cause: 'key-spelling', field: 'id' }],
  ['all keys of b (left out of the epoch)', { bank: 'b', keys: 'all', cause: 'left-out' }],
  ['1 key of b (its versions stayed closed)', { bank: 'b', keys: 1, cause: 'withheld' }],
  ['1 key of b (no file supplies fee)', { bank: 'b', keys: 1, cause: 'no-column', field: 'fee' }],
])('a run without breaks that reports "%s"', (reason, entry) => {
  const differences = differencesOf({ breaks: [], tolerated: [], rowCounts: { all: 1, complete: 1 } });
  const exceeded = (limits: Limits) =>
    exceededLimits(limits, sampleReport({ keys, notCompared: [entry] }), differences, {
      absence: 'abstain',
      loneKeys: 0,
      listedRepeats: 0,
    });

  it('fails every limit on breaks', () => {
    const cause = `fails because records were not compared: ${reason}`;
    expect(exceeded({ maxBreaks: shareLimit('5%') })).toEqual([`--max-breaks 5% ${cause}`]);
    for (const state of ['unresolved', 'unvouched', 'divergent'] as const)
      expect(exceeded({ failOn: [state] })).toEqual([`--fail-on ${state} ${cause}`]);
  });

  it('gives the reason only once', () =>
    expect(exceeded({ maxBreaks: shareLimit('0'), failOn: ['not-compared'] })).toEqual([
      `--fail-on not-compared: ${reason}`,
    ]));

  it('passes the other limits', () => expect(exceeded({ failOn: ['skipped', 'empty'] })).toEqual([]));
});

describe('the command', () => {
  let cwd: string;
  let files: string[];
  beforeAll(() => {
    cwd = mkdtempSync(`${tmpdir()}/concordat-limits-`);
    files = writeConsortium(cwd);
  });
  afterAll(() => rmSync(cwd, { recursive: true, force: true }));
  const run = (...options: string[]) =>
    concordat(cwd, 'reconcile', '--schema', 'schema.json', '--seed', '1', ...options, ...files);

  it('ends with 1 beyond a limit, says by how much, and has written its files', async () => {
    const { code, stderr, stdout } = await run(
      '--max-breaks',
      '0',
      '--fail-on',
      'unresolved,divergent',
      '--json',
    );
    expect(code).toBe(1);
    expect(stderr).toBe(
      'concordat: 1 key of 40 has breaks, more than --max-breaks 0\nconcordat: --fail-on divergent: 1 divergent key\n',
    );
    expect(JSON.parse(stdout).beyondLimits).toHaveLength(2);
    expect(existsSync(join(cwd, 'out/reconciled.csv'))).toBe(true);
  });

  it('ends with 0 within them', async () => {
    const { code, stderr } = await run(
      '--max-breaks',
      '2.5%',
      '--fail-on',
      'unresolved',
      '--fail-on',
      'skipped',
    );
    expect([code, stderr]).toEqual([0, '']);
  });

  it.each([
    ['--max-breaks', '-1'],
    ['--max-breaks', '101%'],
    ['--max-breaks', 'few'],
    ['--fail-on', 'anything'],
    ['--fail-on', 'unresolved,'],
    ['--fail-on', ''],
    ['--fail-on', 'none,empty'],
  ])('refuses %s %j', async (option, value) => {
    expect(refusal(await run(`${option}=${value}`), 2)).toContain(option);
  });

  /** Reconciles files of these rows under a schema with this rule for absent keys. */
  function runOn(absence: string, tables: readonly string[], ...options: string[]) {
    const fields = { id: { type: 'integer' }, amount: { type: 'integer' } };
    writeFileSync(
      join(cwd, 'small.json'),
      JSON.stringify({ name: 'small', version: 1, absence, key: ['id'], fields }),
    );
    const names = tables.map((_, i) => `${'abcd'[i]}.csv`);
    for (const [i, name] of names.entries()) writeFileSync(join(cwd, name), `id,amount\n${tables[i]}`);
    return concordat(cwd, 'reconcile', '--schema', 'small.json', '--seed', '1', ...options, ...names);
  }

  it.each([
    ['vote', ['1,5\n', '2,5\n'], [], 'all keys of a'],
    ['vote', ['1,5\n', ''], [], 'no row was read for b'],
    ['vote', ['1,5\n', '1,5\n', '1,5\n', ''], [], 'no row was read for d'],
    ['abstain', ['1,5\n', '1,5\n', '1,5\n', '2,5\n'], [], 'all keys of d'],
    ['abstain', ['1,x\n', '1,x\n'], ['--skip-bad-rows'], 'no row was read for a, b'],
  ])(
    'ends with 1 by default under %s for the files %j, unless that gate is off',
    async (absence, tables, options, cause) => {
      const { code, stdout } = await runOn(absence, tables, ...options, '--json');
      expect([code, JSON.parse(stdout).beyondLimits]).toEqual([1, [expect.stringContaining(cause)]]);
      expect(await runOn(absence, tables, ...options, '--fail-on', 'none')).toMatchObject({ code: 0 });
    },
  );

  it('ends with 0 by default for an undecided row, and without a bank that was made Byzantine', async () => {
    expect(await runOn('vote', ['1,5\n', '1,6\n'])).toMatchObject({ code: 0 });
    const { code, stdout } = await runOn('vote', Array(4).fill('1,5\n'), '--adversary', 'd=silent', '--json');
    expect([code, JSON.parse(stdout).notCompared]).toMatchObject([0, [{ bank: 'd', keys: 'all' }]]);
  });

  it.each(['1,5\n', ''])(
    'ends with 1 for a single file with the rows %j, unless the gate is off',
    async (rows) => {
      expect(await runOn('vote', [rows])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('only one file'),
      });
      expect(await runOn('vote', [rows], '--fail-on', 'none')).toMatchObject({ code: 0 });
    },
  );

  it('warns of an empty table, and fails on it with --fail-on empty', async () => {
    for (const file of files) writeFileSync(join(cwd, file), 'id,owner,balance\n');
    const { code, stderr, stdout } = await run();
    expect([code, stderr]).toEqual([0, 'concordat: the agreed table is empty\n']);
    expect(stdout).toContain('! agreed, the table is empty');
    expect(stdout).not.toContain('✔');
    const failed = await run('--fail-on', 'empty');
    expect([failed.code, failed.stderr]).toEqual([1, 'concordat: --fail-on empty: the table is empty\n']);
  });
});
