import { readdirSync, rmSync } from 'node:fs';
import { Command } from 'commander';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { define } from '../../../src/cli/commands/breaks.js';
import type { PairOutcome } from '../../../src/matching/core/types.js';
import { periodLedgerFiles } from '../../../src/matching/node/period-breaks.js';
import { PeriodLedger } from '../../../src/matching/node/period-ledger.js';
import { exportBreaks } from '../../../src/node/ledger/export.js';
import { withChecksum } from '../../../src/node/ledger/files.js';
import { unsigned } from '../../../src/node/ledger/statements.js';
import { breakDialog, ledgerSection } from '../../../src/node/operator/breaks-panel.js';
import { createTestManifest } from '../../../src/sim/simulate/test-manifest.js';
import { APPROVAL_ATTACKS, attack } from '../../mutation/attacks/approvals.js';
import { allMatches } from '../core/matcher/all-matches.js';
import { atNorth, atSouth, type Desk, twoDesks } from './ledger-fixture.js';
import { PAYEE } from './ledger-rows.js';

const BATCH = ['BATCH', 'INV-1', 'INV-2'];
const kinds = ({ matches }: PairOutcome) => allMatches(matches).map(({ kind }) => kind);
const offered = ({ ownRows }: PairOutcome) => ownRows.map(({ id }) => id).sort();

describe('a manual match', () => {
  it('enters the next pair result only once a maker and a checker at each bank have signed it', async () => {
    const { north, south, run } = await twoDesks(onTestFinished);
    const id = north.approve('match', ...BATCH);
    expect(kinds(await run())).toEqual(['with-differences']);
    expect(north.ledger.row(id)).toMatchObject({ status: 'approved', effect: 'match', age: 2 });

    const proposed = south.propose('match', ...BATCH.toReversed());
    expect(kinds(await run())).toEqual(['with-differences']);
    expect(() => south.act('maker', { type: 'approve', break: proposed })).toThrow('cannot approve it');
    south.act('checker', { type: 'approve', break: proposed });
    expect(kinds(await run()).sort()).toEqual(['manual', 'with-differences']);

    expect(north.ledger.row(id)).toMatchObject({ status: 'cleared', effect: 'match', approver: 'checker' });
    expect(south.ledger.row(south.id('BATCH'))).toMatchObject({ status: 'standing', class: 'match' });
    expect(offered(await run())).toEqual(['N-3', 'N-4', 'N-5']);
    expect(north.ledger.verify()).toMatchObject({ seals: 5, missing: 0, statements: 3 });
  });

  it('has no effect if the banks chose other rows, if it was withdrawn, or if a row has changed', async () => {
    const { north, south, run } = await twoDesks(onTestFinished);
    const batch = north.approve('match', ...BATCH);
    south.approve('match', 'BATCH', 'INV-1');
    south.approve('match', 'TYPO');
    north.act('checker', { type: 'reopen', break: north.approve('match', 'TYPO') });
    expect((await run()).manual).toEqual([]);
    await run([], [atSouth('S-3', 'INV-2', 20_001)]);
    await run([], [atSouth('S-3', 'INV-2', 20_000)]);
    expect(north.ledger.row(batch).status).toBe('open');
    expect(north.ledger.approvals().filter(({ type }) => type !== 'revoke')).toEqual([]);
  });

  it('is withdrawn by one bank, and its old approvals do not match the rows again', async () => {
    const { north, south, run } = await twoDesks(onTestFinished);
    const [id] = [north, south].map((desk) => desk.approve('match', ...BATCH));
    await run();
    north.approve('withdrawal', 'BATCH');
    expect((await run()).withdrawn).toMatchObject([{ kind: 'manual', by: 'us', byHand: true }]);
    const after = await run();
    expect([after.manual, offered(after)]).toEqual([[], ['N-2', 'N-3', 'N-4', 'N-5']]);
    expect(north.ledger.row(id!)).toMatchObject({ status: 'open', first: 1, returns: 1 });

    // Without the older folders, the ledger does not see that the breaks were ever cleared.
    for (const name of readdirSync(north.folder.at('results')).slice(0, -1))
      rmSync(north.folder.at(`results/${name}`), { recursive: true });
    expect((await new PeriodLedger(north.ledger.options).refresh()).approvals()).toEqual([]);
    for (const desk of [north, south]) desk.approve('match', ...BATCH);
    expect(kinds(await run())).toContain('manual');
  });
});

it('a write-off closes a row at its own bank, and clears the break at both', async () => {
  const { north, south, run } = await twoDesks(onTestFinished);
  const atOther = south.id('FEE');
  const id = north.propose('write-off', 'FEE');
  expect(offered(await run())).toContain('N-4');
  north.act('checker', { type: 'approve', break: id });
  expect(offered(await run([atNorth('N-4', 'FEE', -250)]))).not.toContain('N-4');
  expect(north.ledger.row(id)).toMatchObject({ status: 'cleared', effect: 'write-off' });
  expect(south.ledger.row(atOther).status).toBe('cleared');
  expect(() => north.act('checker', { type: 'reopen', break: id })).toThrow('has taken effect');
  north.approve('withdrawal', 'FEE');
  expect(offered(await run())).toContain('N-4');
  // The same write-off again has the same id, to which the old withdrawal must not apply.
  north.approve('write-off', 'FEE');
  await run();
  expect(offered(await run())).not.toContain('N-4');
});

it.each(Object.keys(APPROVAL_ATTACKS))('%s', attack);

describe('a proposed match', () => {
  it('closes its rows once both banks have confirmed it, or have chosen the same rows', async () => {
    const { north, south, run } = await twoDesks(onTestFinished);
    expect(north.proposals).toHaveLength(1);
    north.approve('match', ...north.proposals);
    expect((await run()).manual).toEqual([]);
    south.approve('match', ...BATCH);
    expect((await run()).manual).toHaveLength(1);
    expect([north.proposals, south.proposals]).toEqual([[], []]);
  });

  it('stays hidden at the bank that has rejected it, and its rows stay open', async () => {
    const { north, south, run } = await twoDesks(onTestFinished);
    const id = north.approve('rejection', ...north.proposals);
    south.approve('match', ...south.proposals);
    await run();
    expect(offered(await run())).toContain('N-2');
    expect(north.ledger.row(id)).toMatchObject({
      status: 'cleared',
      effect: 'rejection',
      approver: 'checker',
    });
    expect(south.proposals).toHaveLength(1);
  });
});

describe('an automatic match', () => {
  it('is listed while its withdrawal waits, and its rows do not match again by themselves', async () => {
    const { north, run } = await twoDesks(onTestFinished);
    const listed = () => north.ledger.breaks().filter((each) => each.class === 'match');
    expect(listed()).toEqual([]);
    north.approve('withdrawal', 'SAME');
    expect(listed()).toMatchObject([{ id: 'south/1/0', status: 'approved' }]);
    await run();
    expect(offered(await run())).toContain('N-1');
    expect(listed()).toEqual([]);
    expect(() => north.ledger.row('south/1/0')).toThrow('no longer stands');
  });

  it('needs the consent of the counterparty’s people once it is old', async () => {
    const { north, south, run } = await twoDesks(onTestFinished);
    await run();
    await run();
    north.approve('withdrawal', 'SAME');
    expect((await run()).withdrawn).toEqual([]);
    expect([north, south].map((desk) => desk.ledger.row(desk.id('SAME')))).toMatchObject([
      { class: 'withdrawing', age: 6 },
      { class: 'withdrawal-requested', age: 6 },
    ]);
    south.approve('withdrawal', 'SAME');
    expect((await run()).withdrawn).toMatchObject([{ by: 'both' }]);
  });
});

it('a restart needs both banks, and happens once', async () => {
  const { north, south, run } = await twoDesks(onTestFinished);
  north.approve('restart', 'south/pair');
  expect((await run()).isRestart).toBe(false);
  expect(north.ledger.row('south/pair').status).toBe('approved');
  south.approve('restart', 'north/pair');
  expect((await run()).isRestart).toBe(true);
  expect(north.ledger.approvals()).toEqual([]);
  south.approve('restart', 'north/pair');
  expect((await run()).isRestart).toBe(false);
});

it('the ledger goes on under a successor, and refuses a policy that a retired key signs for a later folder', async () => {
  const { north } = await twoDesks(onTestFinished);
  const { manifest, options } = north.ledger;
  const other = await createTestManifest({ banks: ['north', 'south'], schema: manifest.schema, seed: 2 });
  const open = (...manifests: (typeof manifest)[]) =>
    new PeriodLedger({ ...options, manifestAt: (index) => manifests[Math.min(index, 1)]! }).refresh();
  const later = await open(manifest, other.manifest);
  later.act({ type: 'policy', people: [] }, (message) =>
    other.secrets[0]!.sign(message, options.suite.identity),
  );
  expect((await open(manifest, other.manifest)).verify()).toMatchObject({ seals: 1, statements: 2 });
  await expect(open(other.manifest, manifest)).rejects.toThrow('of another consortium');
});

it('verification refuses a result of another chain, or with a false signature', async () => {
  const { north, run } = await twoDesks(onTestFinished);
  const fork = await twoDesks(onTestFinished);
  await run();
  await fork.run([atNorth('N-7', 'FORK', 1)]);
  await Promise.all([run(), fork.run()]);
  const file = 'results/000003/open-items.json';
  const [result] = north.folder.json(file).results!;
  const forge = (results: unknown) => {
    const contents = { ...north.folder.json(file), checksum: undefined, results };
    north.folder.write(file, withChecksum(JSON.stringify(contents)));
  };
  forge(fork.north.folder.json(file).results);
  expect(() => north.ledger.verify()).toThrow('does not follow');
  forge([result!.slice(0, -8).padEnd(result!.length, '0')]);
  expect(() => north.ledger.verify()).toThrow('not signed by both');
});

it('refuses a resolution that cannot have its effect', async () => {
  const { north } = await twoDesks(onTestFinished);
  const refused = (why: string, ...proposal: Parameters<Desk['propose']>) =>
    expect(() => north.propose(...proposal)).toThrow(why);
  refused('at least one row of each bank', 'match', 'BATCH', 'FEE');
  refused('one account and currency', 'match', 'DOLLAR', 'INV-1');
  refused('does not apply to the class outside', 'match', 'OUTSIDE', 'INV-1');
  refused('named twice', 'match', 'BATCH', 'INV-1', 'INV-1');
  refused('only the bank that booked a row', 'write-off', 'INV-1');
  refused('concerns one break', 'write-off', 'FEE', 'BATCH');
  for (const effect of ['withdrawal', 'rejection', 'restart'] as const)
    refused('does not apply', effect, 'TYPO');
  refused('does not apply to the class match', 'write-off', 'SAME');
  refused('confirmed on its own', 'match', 'BATCH', ...north.proposals);
  for (const id of ['north/pair', 'elsewhere/pair', 'south/1/1', 'south/01/0'])
    refused('does not exist', 'withdrawal', id);
  const id = north.propose('match', ...BATCH);
  refused(`part of the resolution of ${id}`, 'match', 'FEE', 'INV-1');
  expect(() => north.act('checker', { type: 'approve', break: north.id('INV-1') })).toThrow(id);
});

it('a counterparty’s flood of rows neither makes the file large nor crowds out this bank’s rows', async () => {
  const { north, run } = await twoDesks(onTestFinished);
  await run(
    [atNorth('N-7', 'LATE', -1)],
    Array.from({ length: 100 }, (_, i) => atSouth(`F-${i}`, `A-${i}`, 1)),
  );
  const { book, ledger } = north;
  const [text] = periodLedgerFiles(
    { book, manifest: ledger.manifest, period: 2, day: 0, results: [] },
    20_000,
  ).values();
  const { breaks, unlisted } = JSON.parse(text!);
  expect(text!.length).toBeLessThan(20_200);
  expect(breaks.length + unlisted).toBe(108 + book.proposals().length);
  for (const kept of ['BATCH', 'TYPO', 'FEE', 'OUTSIDE', 'LATE', 'INV-1']) expect(text).toContain(kept);
});

it('the command proposes and approves, and neither it nor the page shows a sensitive value', async () => {
  const { north, south, run } = await twoDesks(onTestFinished);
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
  await breaks('matches', 'batch');
  await breaks('matches', PAYEE);
  await breaks('restart', 'south', '--reason', 'other', '--key', north.folder.at('maker.pem'));
  shown.push(breakDialog(await north.ledger.refresh(), 'south/pair').markup);
  await approve('unmatch', 'BATCH');
  await run();
  expect(offered(await run())).toEqual(['N-2', 'N-3', 'N-5']);

  shown.push((await ledgerSection(north.ledger, new URLSearchParams())).markup);
  shown.push(String(await exportBreaks(north.ledger.breaks(), 'csv')));
  const text = shown.join('');
  expect(text).toContain('After period 1: 8 listed.');
  expect(text).toMatch(/south\/2\/0 +match, standing.*1 found.\n0 found./s);
  expect(text).toContain('Approve the restart');
  expect(text).toMatch(/With +south: reference INV-2, amount -200.00, .*payee \*\*\*/);
  expect(text).toContain('ours -300.00, theirs -300.00, difference 0.00');
  expect(text).not.toContain(PAYEE);
});

it('a node takes no unsigned decision or policy, also while its policy names nobody', async () => {
  const { north } = await twoDesks(onTestFinished);
  const decision = {
    type: 'propose',
    by: 'maker',
    break: north.id('FEE'),
    reason: 'other',
    effect: 'write-off',
  } as const;
  expect(() => north.ledger.act(decision, unsigned)).toThrow('with the key of maker');
  expect(() => north.ledger.act({ type: 'policy', people: [] }, unsigned)).toThrow('with the key of north');
  north.signPolicy([]);
  expect(() => north.ledger.act(decision, unsigned)).toThrow('not in the bank’s policy');
});
