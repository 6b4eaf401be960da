import { readdirSync, rmSync } from 'node:fs';
import { Command } from 'commander';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { define } from '../../../src/cli/commands/breaks.js';
import type { PairOutcome } from '../../../src/matching/core/types.js';
import { periodLedgerFiles } from '../../../src/matching/node/period-breaks.js';
import { PeriodLedger } from '../../../src/matching/node/period-ledger.js';
import { exportBreaks } from '../../../src/node/ledger/export.js';
import { breakDialog, ledgerSection } from '../../../src/node/operator/breaks-panel.js';
import { PAYEE } from '../core/open-items-fixture.js';
import { atNorth, atSouth, type Desk, twoDesks } from './ledger-fixture.js';

const BATCH = ['BATCH', 'INV-1', 'INV-2'];
const kinds = ({ matches }: PairOutcome) => matches.matches.map(({ kind }) => kind);
const offered = ({ ownRows }: PairOutcome) => ownRows.map(({ id }) => id).sort();

describe('a manual match', () => {
  it('enters the next pair result only once a maker and a checker at each bank have signed it', async () => {
    const { north, south, run } = await twoDesks();
    const id = north.approve('match', ...BATCH);
    expect(kinds(await run())).toEqual(['with-differences']);
    expect(north.ledger.row(id)).toMatchObject({ status: 'approved', effect: 'match', age: 2 });

    const proposed = south.propose('match', ...BATCH.toReversed());
    expect(kinds(await run())).toEqual(['with-differences']);
    expect(() => south.act('maker', { type: 'approve', break: proposed })).toThrow('cannot approve it');
    south.act('checker', { type: 'approve', break: proposed });
    expect(kinds(await run()).sort()).toEqual(['manual', 'with-differences']);

    expect(north.ledger.row(id)).toMatchObject({ status: 'cleared', effect: 'match', approver: 'checker' });
    expect(south.ledger.row(south.id('BATCH'))).toMatchObject({ status: 'matched', class: 'manual-match' });
    expect(offered(await run())).toEqual(['N-3', 'N-4', 'N-5']);
    expect(north.ledger.verify()).toMatchObject({ seals: 5, missing: 0, statements: 3 });
  });

  it('has no effect if the banks chose other rows, if it was withdrawn, or if a row has changed', async () => {
    const { north, south, run } = await twoDesks();
    const batch = north.approve('match', ...BATCH);
    south.approve('match', 'BATCH', 'INV-1');
    south.approve('match', 'TYPO');
    north.act('checker', { type: 'reopen', break: north.approve('match', 'TYPO') });
    expect((await run()).manual).toEqual([]);
    await run([], [atSouth('S-3', 'INV-2', 20_001)]);
    await run([], [atSouth('S-3', 'INV-2', 20_000)]);
    expect(north.ledger.row(batch).status).toBe('open');
    expect(north.ledger.approvals().manual).toEqual([]);
  });

  it('is reversed by both banks, and its old approvals do not match the rows again', async () => {
    const { north, south, run } = await twoDesks();
    const [id] = [north, south].map((desk) => desk.approve('match', ...BATCH));
    await run();
    north.approve('reversal', 'BATCH');
    expect((await run()).manual).toEqual([]);
    south.approve('reversal', 'BATCH');
    expect((await run()).manual).toMatchObject([{ type: 'reversal' }]);
    const after = await run();
    expect([after.manual, offered(after)]).toEqual([[], ['N-2', 'N-3', 'N-4', 'N-5']]);
    expect(north.ledger.row(id!)).toMatchObject({ status: 'open', first: 1, returns: 1 });

    // Without the older folders, the ledger does not see that the breaks were ever cleared.
    for (const name of readdirSync(north.folder.at('results')).slice(0, -1))
      rmSync(north.folder.at(`results/${name}`), { recursive: true });
    expect((await new PeriodLedger(north.ledger.options).refresh()).approvals().manual).toEqual([]);
    for (const desk of [north, south]) desk.approve('match', ...BATCH);
    expect(kinds(await run())).toContain('manual');
  });
});

it('a write-off closes a row at its own bank, and clears the break at both', async () => {
  const { north, south, run } = await twoDesks();
  const atOther = south.id('FEE');
  const id = north.propose('write-off', 'FEE');
  expect(offered(await run())).toContain('N-4');
  north.act('checker', { type: 'approve', break: id });
  expect(offered(await run([atNorth('N-4', 'FEE', -250)]))).not.toContain('N-4');
  expect(north.ledger.row(id)).toMatchObject({ status: 'cleared', effect: 'write-off' });
  expect(south.ledger.row(atOther).status).toBe('cleared');
  expect(() => north.act('checker', { type: 'reopen', break: id })).toThrow('has taken effect');
});

it('refuses a resolution that cannot have its effect', async () => {
  const { north } = await twoDesks();
  const refused = (why: string, ...proposal: Parameters<Desk['propose']>) =>
    expect(() => north.propose(...proposal)).toThrow(why);
  refused('at least one row of each bank', 'match', 'BATCH', 'FEE');
  refused('one counterparty, account and currency', 'match', 'DOLLAR', 'INV-1');
  refused('class outside cannot be matched', 'match', 'OUTSIDE', 'INV-1');
  refused('named twice', 'match', 'BATCH', 'INV-1', 'INV-1');
  refused('only the bank that booked a row', 'write-off', 'INV-1');
  refused('concerns one break', 'write-off', 'FEE', 'BATCH');
  refused('only a manual match can be reversed', 'reversal', 'TYPO');
  const id = north.propose('match', ...BATCH);
  refused(`part of the resolution of ${id}`, 'match', 'FEE', 'INV-1');
  expect(() => north.act('checker', { type: 'approve', break: north.id('INV-1') })).toThrow(id);
  expect(() => north.ledger.promise(id, 9, () => new Uint8Array(64))).toThrow('no promises');
});

it('a counterparty’s flood of rows neither makes the file large nor crowds out this bank’s rows', async () => {
  const { north, run } = await twoDesks();
  await run(
    [atNorth('N-7', 'LATE', -1)],
    Array.from({ length: 100 }, (_, i) => atSouth(`F-${i}`, `A-${i}`, 1)),
  );
  const [text] = periodLedgerFiles(north.items, 2, ['north', 'south'], 20_000).values();
  const { breaks, unlisted } = JSON.parse(text!);
  expect(text!.length).toBeLessThan(20_200);
  expect(breaks.length + unlisted).toBe(108);
  for (const kept of ['BATCH', 'TYPO', 'FEE', 'OUTSIDE', 'LATE', 'INV-1']) expect(text).toContain(kept);
});

it('the command proposes and approves, and neither it nor the page shows a sensitive value', async () => {
  const { north, south, run } = await twoDesks();
  const shown: string[] = [];
  const umask = process.umask(0o022);
  const stdout = vi.spyOn(process.stdout, 'write').mockImplementation((text) => shown.push(String(text)) > 0);
  onTestFinished(() => {
    stdout.mockRestore();
    process.umask(umask);
  });
  const breaks = async (...args: string[]) => {
    const command = new Command().exitOverride();
    define(command);
    await command.parseAsync([...args, '--config', north.folder.at('node.json')], { from: 'user' });
  };
  const approve = async (effect: string, ...references: string[]) => {
    const ids = references.map((reference) => north.id(reference));
    await breaks(effect, ...ids, '--reason', 'other', '--key', north.folder.at('maker.pem'));
    await breaks('show', ids[0]!);
    await breaks('resolve', ids[0]!, '--approve', '--key', north.folder.at('checker.pem'));
  };
  await breaks('list');
  await breaks('list', '--json');
  shown.push(breakDialog(north.ledger, north.id('BATCH')).markup);
  await approve('match', ...BATCH);
  await approve('write-off', 'FEE');
  south.approve('match', ...BATCH);
  expect(kinds(await run())).toContain('manual');
  await approve('unmatch', 'BATCH');
  south.approve('reversal', 'BATCH');
  await run();
  expect(offered(await run())).toEqual(['N-2', 'N-3', 'N-5']);

  shown.push((await ledgerSection(north.ledger, new URLSearchParams())).markup);
  shown.push(String(await exportBreaks(north.ledger.breaks(), 'csv')));
  const text = shown.join('');
  expect(text).toContain('After period 1: 7 listed.');
  expect(text).toMatch(/With +south: reference INV-2, amount -200.00, .*payee \*\*\*/);
  expect(text).toContain('ours -300.00, theirs -300.00, difference 0.00');
  expect(text).not.toContain(PAYEE);
});
