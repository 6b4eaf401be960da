import { afterAll, describe, expect, it } from 'vitest';
import { bankStatementSchema } from '../../../src/sources/index.js';
import { textOf } from '../../package/documents.js';
import { concordat, ROOT } from '../built.js';
import { Folder } from '../folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

async function reconcile(schema: object, ...args: string[]) {
  folder.write('schema.json', schema);
  const run = await concordat(
    folder.path,
    'reconcile',
    '--seed=1',
    '--schema',
    'schema.json',
    '--json',
    ...args,
  );
  return { ...JSON.parse(run.stdout), breaks: folder.text('out/breaks.csv').split('\n').slice(1, -1) };
}

describe('a ledger export with the dialect of the guide', () => {
  const guide = textOf('docs/guides/statements.md');
  const fee = '2026-01-02,fee,-0.25\n';
  const ledger = `Date,Text,Amount\n${fee}2026-01-02,b,-34.5\n2026-01-02,c,0.001\n2025-12-31,a,1234.567\n${fee}`;

  function compare(text: string, statement: string) {
    folder.write('ledger.dialect.json', /```json\n(\{ "skipLines".*?)```/s.exec(guide)![1]!);
    const files = [folder.write('ledger.csv', text), `${ROOT}/examples/statements/${statement}`];
    return reconcile(bankStatementSchema('statement-by-amount'), '--max-breaks', '0', ...files);
  }

  it('agrees with a camt.053 statement', async () => {
    expect(await compare(ledger, 'servicer.xml')).toMatchObject({
      differences: { keys: 0, rowsAgreed: 5 },
      parseWarnings: [],
      beyondLimits: [],
    });
  });

  it('has one break against an MT940 statement if it books a fee once more', async () => {
    expect(await compare(ledger + fee, 'owner.sta')).toMatchObject({
      breaks: [expect.stringContaining('2026-01-02 / -0.250 / 3,,unresolved')],
      beyondLimits: ['1 key of 6 has breaks, more than --max-breaks 0'],
    });
  });
});

describe('a repeated row under "vote", without an occurrence field', () => {
  const schema = (sensitive: boolean) => ({
    name: 'payments',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'string', sensitive }, amount: { type: 'integer' } },
  });
  const rows = 'id,amount\nrent,5\nwage,6\n';
  const files = [rows, `${rows}rent,5\nwage,6\n`, rows.replace('6', '7'), rows].map((text, i) =>
    folder.write(`bank-${i}.csv`, text),
  );

  it('is a break that exceeds the limits, and its key counts once', async () => {
    const run = await reconcile(schema(false), '--fail-on', 'divergent', '--max-breaks', '1', ...files);
    expect(run.beyondLimits).toEqual([
      '2 keys of 2 have breaks, more than --max-breaks 1',
      '--fail-on divergent: 2 divergent keys',
      '--fail-on divergent fails because records were not compared: 2 keys of bank-1 (repeated rows, counted once)',
    ]);
    expect(run.differences.byBank[0]).toMatchObject({
      bank: 'bank-1',
      fields: [{ name: 'repeated rows', keys: 2 }],
    });
    expect(run.breaks[0]).toContain('rent,,divergent,"the row is repeated in line 4 of bank-1');
    expect(folder.text('out/report.html')).toContain('repeated in line 5 of bank-1');
  });

  it('does not show a sensitive key', async () => {
    const run = await reconcile(schema(true), ...files);
    expect(run.differences.keys).toBe(2);
    expect(JSON.stringify(run) + folder.text('out/report.html')).not.toMatch(/\b(rent|wage)\b/);
  });

  it('is shown to its own bank, and only counted in the report of another', async () => {
    const run = (reader: string) =>
      concordat(folder.path, 'reconcile', '--key', 'id', '--for', reader, '--profile', 'shared', ...files);
    const other = await run('bank-0');
    expect(other.stdout).toContain('! agreed, 2 rows repeated');
    expect(other.stdout + folder.text('out/breaks.csv')).not.toContain('line 4');
    expect((await run('bank-1')).code).toBe(0);
    expect(folder.text('out/breaks.csv')).toContain('the row is repeated');
  });
});
