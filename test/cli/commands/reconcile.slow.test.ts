import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../built.js';
import { SCHEMA, table, writeConsortium } from '../small-consortium.js';

let cwd: string;
let files: string[];
beforeEach(() => {
  cwd = mkdtempSync(`${tmpdir()}/concordat-reconcile-`);
  files = writeConsortium(cwd);
});
afterEach(() => rmSync(cwd, { recursive: true, force: true }));

/** A folder in which a run of the same files wrote its output, under seed 1. */
let earlier: string;
beforeAll(async () => {
  earlier = mkdtempSync(`${tmpdir()}/concordat-earlier-`);
  const same = writeConsortium(earlier);
  const args = ['reconcile', '--schema', 'schema.json', '--seed', '1', ...same];
  expect((await concordat(earlier, ...args)).code).toBe(0);
});
afterAll(() => rmSync(earlier, { recursive: true, force: true }));

const unseeded = (...options: string[]) =>
  concordat(cwd, 'reconcile', '--schema', 'schema.json', ...options, ...files);
/** Under one seed, so that keys are made once for all runs. */
const run = (...options: string[]) => unseeded('--seed', '1', ...options);
const put = (name: string, content: string | Uint8Array): void => writeFileSync(join(cwd, name), content);
const read = (name: string): string => readFileSync(join(cwd, name), 'utf8');
const OUTPUTS = [
  'breaks.csv',
  'explain.jsonl',
  'manifest.json',
  'reconciled.csv',
  'report.html',
  'seal.json',
  'tree.bin',
];

describe('reconcile', () => {
  it('measures the baseline and checks the guarantees only on request, with the same result files', async () => {
    const unmeasured = { naive: null, lowerBoundBytes: null };
    expect(JSON.parse((await run('--json')).stdout)).toMatchObject({
      ...unmeasured,
      invariantsChecked: false,
    });
    expect(read('out/report.html')).not.toContain('guarantees held');
    const measured = JSON.parse((await run('--baseline', '--json', '--out', 'measured')).stdout);
    expect(measured).toMatchObject({
      invariantsChecked: true,
      naive: { bytes: expect.any(Number) },
      lowerBoundBytes: expect.any(Number),
    });
    expect(read('measured/report.html')).toContain('guarantees held');
    for (const name of OUTPUTS.filter((each) => each !== 'report.html'))
      expect(read(`measured/${name}`), name).toBe(read(`out/${name}`));
    const attacked = await run('--adversary', `${files[0]!.replace('.csv', '')}=silent`, '--json');
    expect(JSON.parse(attacked.stdout)).toMatchObject({ ...unmeasured, invariantsChecked: true });
  });

  it('writes all files, which agree with one another', async () => {
    const { code, stdout, stderr } = await run();
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toContain('✔ agreed');
    expect(stdout).not.toContain('\u001b');
    for (const line of stdout.split('\n')) expect([...line].length).toBeLessThanOrEqual(80);
    expect(readdirSync(join(cwd, 'out')).sort()).toEqual(OUTPUTS);
    expect(readdirSync(cwd).sort()).toEqual([...files, 'out', 'schema.json'].sort());
    const rows = read('out/reconciled.csv').split('\n');
    expect(rows[0]).toBe('id,owner,balance');
    expect(rows.slice(1, 11)).toEqual(table().split('\n').slice(1, 11));
    expect(read('out/breaks.csv')).toMatch(
      /^key,field,state,reason,holders,support,about,agreed,dissenters,sides,key_text,[a-z_,]*\n8,[a-z]*,divergent,/,
    );
    expect(read('out/report.html')).toContain(
      'npx --no concordat reconcile --schema schema.json --seed 1 bank-1.csv',
    );
    for (const line of read('out/explain.jsonl').trimEnd().split('\n'))
      expect(JSON.parse(line)).toMatchObject({
        key: '8',
        class: 'settled',
        rule: 'settled',
      });
    // Nobody dissents in a field on which all agree.
    const dissenters = read('out/explain.jsonl')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
      .map(({ field, dissenters }) => [field, dissenters]);
    expect(Object.fromEntries(dissenters)).toEqual({ id: [], owner: ['bank-4'], balance: [] });
  });

  it('prints one JSON document with --json, the report, and nothing else', async () => {
    const { code, stdout, stderr } = await run('--json', '--out', 'elsewhere');
    expect([code, stderr]).toEqual([0, '']);
    const report = JSON.parse(stdout);
    expect(report).toMatchObject({
      version: 2,
      banks: 4,
      faults: 1,
      quorum: 3,
      agreement: true,
      violations: [],
      skippedRows: [],
    });
    expect(report.keys).toMatchObject({ total: 40, unanimous: 39, settled: 1 });
    expect(report.perBank.map(({ id }: { id: string }) => id)).toEqual([
      'bank-1',
      'bank-2',
      'bank-3',
      'bank-4',
    ]);
    expect(report.files).toEqual(
      [
        'reconciled.csv',
        'tree.bin',
        'breaks.csv',
        'explain.jsonl',
        'seal.json',
        'manifest.json',
        'report.html',
      ].map((name) => `elsewhere/${name}`),
    );
    expect(existsSync(join(cwd, 'out'))).toBe(false);
    expect(report.statistics).toMatchObject({ mode: 'on' });
    const page = read('elsewhere/report.html');
    expect(page).toContain(
      '<pre>npx --no concordat reconcile --schema schema.json --seed 1 --out elsewhere bank-1.csv',
    );
    for (const name of ['skipBadRows', 'maxDifferences', 'schemaDigest'])
      expect(page).toContain(`<td>${name}</td>`);
    expect(JSON.parse(read('elsewhere/seal.json')).resultRoot).toBe(report.resultRoot);
  });

  it('decides a disputed key by the schema’s rules, and reports the decisions and the unresolved fields', async () => {
    // Record 3 is in no two files alike: one owner has three voices of four, no balance has more than one.
    const versions = ['Owner 3,3.00', 'Owner 3,3.10', 'Owner 3,3.20', 'Else,9.00'];
    versions.forEach((version, i) => {
      put(`bank-${i + 1}.csv`, table({ 2: ['3', ...version.split(',')] }));
    });
    const byMajority = { ...SCHEMA.fields, balance: { ...SCHEMA.fields.balance, resolve: 'majority' } };
    put('schema.json', JSON.stringify({ ...SCHEMA, fields: byMajority }));
    const { code, stdout } = await run('--verbose');
    expect(code).toBe(0);
    const text = stdout.replace(/\s+/g, ' ');
    expect(text).toContain('of the disputed, 0 decided, 1 unresolved');
    expect(text).toContain('1 × best value has 1 of 4 votes, but needs 3');
    expect(read('out/reconciled.csv')).toContain('\n3,Owner 3,,balance\n');
    expect(read('out/breaks.csv')).toContain(
      '3,balance,unresolved,"best value has 1 of 4 votes, but needs 3",bank-1;bank-2;bank-3;bank-4,1,field,',
    );
    const why = read('out/explain.jsonl')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(why).toContainEqual({
      key: '3',
      field: 'owner',
      value: 'Owner 3',
      rule: 'majority',
      supporters: ['bank-1', 'bank-2', 'bank-3'],
      dissenters: ['bank-4'],
      margin: 0,
      class: 'disputed',
    });
    expect(read('out/report.html')).toContain('Disputed fields, decided (1)');
    put('schema.json', JSON.stringify(SCHEMA));
    expect((await run()).code).toBe(0);
    expect(read('out/reconciled.csv')).toContain('\n3,Owner 3,3.10\n');
    expect(read('out/breaks.csv')).not.toContain('unresolved');
    expect((await run('--disclosure-rate-limit', '0')).code).toBe(0);
    expect(read('out/breaks.csv')).toContain('its holders reached the disclosure rate limit');
  });

  it('opens statistics as it is told', async () => {
    for (const [mode, expected] of [
      ['none', null],
      ['on', { mode: 'on', fields: [{ field: 'balance' }] }],
    ] as const) {
      const { code, stdout } = await run('--statistics', mode, '--json');
      expect(code).toBe(0);
      const { statistics } = JSON.parse(stdout);
      if (expected === null) expect(statistics).toBeNull();
      else expect(statistics).toMatchObject(expected);
      expect(read('out/report.html').includes('Column statistics')).toBe(expected !== null);
    }
  });

  it('gives the same bytes for the same seed, the duration aside', async () => {
    await run('--out', 'again');
    for (const name of OUTPUTS.filter((name) => name !== 'report.html'))
      expect(read(`again/${name}`)).toBe(readFileSync(join(earlier, 'out', name), 'utf8'));
  });

  it('generates fresh keys without a seed, and marks its output as a dry run', async () => {
    const keys: string[] = [];
    for (const folder of ['once', 'twice']) {
      const { stdout } = await unseeded('--json', '--out', folder);
      expect(JSON.parse(stdout).seed).toBeNull();
      const manifest = JSON.parse(read(`${folder}/manifest.json`));
      expect(manifest.dryRun).toBe(true);
      keys.push(
        ...manifest.banks.flatMap(({ id: _, ...each }: Record<string, string>) => Object.values(each)),
      );
      const page = read(`${folder}/report.html`);
      expect(page).toContain('A dry run: one process had the keys of all banks');
      expect(page).toContain('<td>seed</td><td><code>random</code></td>');
      expect(page).not.toContain('--seed');
    }
    const known = readFileSync(join(earlier, 'out', 'manifest.json'), 'utf8');
    expect(new Set(keys).size).toBe(2 * 4 * 4);
    for (const key of keys) expect(known).not.toContain(key);
  });

  it('finds the honest banks’ rows although one bank falsifies its records', async () => {
    const { code, stdout } = await run('--adversary', 'bank-2=falsify', '--json');
    expect(code).toBe(0);
    const { perBank } = JSON.parse(stdout);
    expect(perBank[1]).toMatchObject({ id: 'bank-2', adversary: 'falsify', honest: false });
    const truth = table().split('\n');
    for (const row of read('out/reconciled.csv').trimEnd().split('\n').slice(1))
      if (!row.startsWith('8,')) expect(truth).toContain(row);
  });

  it('names banks by their files, whatever characters they have', async () => {
    put('Banque d’Été <b>.csv', `${table()}41,New,1.00\n`);
    files[0] = 'Banque d’Été <b>.csv';
    put('schema.json', JSON.stringify({ ...SCHEMA, absence: 'vote' }));
    expect((await run()).code).toBe(0);
    // Nobody else holds record 41, and where absence is a claim they settle that it is not there.
    const text = read('out/report.html').replace(/<script.*?<\/script>|<[^>]+>/gs, '');
    expect(text).toContain('Banque d’Été &lt;b&gt;: owner “New”, balance “1.00”');
    expect(text.match(/no record, as agreed/g)).toHaveLength(3);
    expect(read('out/report.html')).toContain('Banque d’Été &lt;b&gt;');
    expect(read('out/report.html')).not.toContain('<b>.csv');
  });

  it('passes over unknown columns, and says so', async () => {
    const text = table()
      .replace(/\n/g, ',x\n')
      .replace('Owner 1,', 'Müller,')
      .replace('balance,x', 'balance,memo');
    put('bank-1.csv', text);
    const { code, stdout } = await run('--json');
    expect(code).toBe(0);
    expect(JSON.parse(stdout).notices).toEqual([
      { bank: 'bank-1', file: 'bank-1.csv', text: 'ignored column "memo"' },
    ]);
  });

  it('counts the rows that --skip-bad-rows leaves out', async () => {
    put('bank-3.csv', table({ 3: ['4', 'Owner 4'], 5: ['six', 'Owner 6', '1.00'] }));
    const { code, stdout } = await run('--skip-bad-rows', '--json');
    expect(code).toBe(0);
    expect(JSON.parse(stdout).skippedRows).toMatchObject([
      { file: 'bank-3.csv', line: 5, column: null },
      { file: 'bank-3.csv', line: 7, column: 'id' },
    ]);
    expect(JSON.parse(stdout).skippedByBank).toEqual({ 'bank-3': 2 });
    const page = (await run('--skip-bad-rows')).stdout;
    expect(page).toContain('skipped 2 bad rows');
    expect(page).toMatch(/bank-3 .*2 rows left out/);
    expect(page).not.toMatch(/bank-[124] .*left out/);
    expect(read('out/report.html')).toContain('2 rows left out');
  });
});

describe('old output', () => {
  beforeEach(() => cpSync(join(earlier, 'out'), join(cwd, 'out'), { recursive: true }));

  it('is unchanged after a failed run, which leaves no temporary files', async () => {
    const before = OUTPUTS.map((name) => read(`out/${name}`));
    put('bank-2.csv', '');
    refusal(await run(), 2);
    expect(OUTPUTS.map((name) => read(`out/${name}`))).toEqual(before);
    expect(readdirSync(join(cwd, 'out')).sort()).toEqual(OUTPUTS);
    expect(readdirSync(cwd).sort()).toEqual([...files, 'out', 'schema.json'].sort());
  });

  it('stays as it was when agreement is not reached, which ends with 1', async () => {
    const before = read('out/seal.json');
    const { code, stdout, stderr } = await run(
      '--adversary',
      'bank-1=silent',
      '--adversary',
      'bank-2=silent',
    );
    expect(code).toBe(1);
    expect(stderr).toMatch(/^concordat: [^\n]+\n$/);
    expect(stdout).toContain('✘ no agreement');
    expect(stdout).toContain('nothing: existing files are unchanged');
    expect(read('out/seal.json')).toBe(before);
    expect(readdirSync(cwd).sort()).toEqual([...files, 'out', 'schema.json'].sort());
  });

  it('is replaced file by file, and unrelated files are kept', async () => {
    put('out/notes.txt', 'mine');
    put('out/reconciled.csv', 'stale');
    expect((await run()).code).toBe(0);
    expect(read('out/notes.txt')).toBe('mine');
    expect(read('out/reconciled.csv')).toMatch(/^id,owner,balance\n/);
  });

  it.each([
    ['of a real consortium', { format: 'concordat-manifest', version: 1, dryRun: false }],
    ['of an older version', { format: 'concordat-manifest', version: 1 }],
    ['of no kind', { dryRun: true }],
    ['whose mark is none', { format: 'concordat-manifest', dryRun: 'true' }],
    ['that is null', null],
    ['that is not JSON', '{'],
  ])(
    'is not replaced where there is a manifest %s, which is refused before a bank is read',
    async (_, document) => {
      const text = typeof document === 'string' ? document : JSON.stringify(document);
      put('out/manifest.json', text);
      put('bank-2.csv', '');
      const before = read('out/seal.json');
      expect(refusal(await run(), 2)).toBe(
        'out/manifest.json: it is not the manifest of a dry run of this version, and is not overwritten; choose another --out',
      );
      expect(read('out/manifest.json')).toBe(text);
      expect(read('out/seal.json')).toBe(before);
      expect(readdirSync(join(cwd, 'out')).sort()).toEqual(OUTPUTS);
    },
  );

  it('is refused and left unchanged if it is a file instead of a directory', async () => {
    rmSync(join(cwd, 'out'), { recursive: true });
    put('out', 'mine');
    expect(refusal(await run(), 2)).toBe('out: it exists and is not a directory');
    expect(read('out')).toBe('mine');
  });
});
