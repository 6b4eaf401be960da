// Follows the advice of the guide to the private profile on real nodes, with a table of 100 rows instead of 100,000.
import { beforeAll, describe, expect, it } from 'vitest';
import { guessBound, NOTICE_DAYS, proposedAllowance } from '../../../src/consortium/manifest/oprf-terms.js';
import { freeAddresses, PASSWORD } from '../../node/service/world.js';
import { figuresIn, paragraphsOf, textOf } from '../../package/documents.js';
import { build } from '../built.js';
import { addFingerprints } from '../fingerprints.js';
import { openShell, outputOf, type Run, said, withCarriedFiles } from '../shell.js';

const advice = withCarriedFiles(textOf('docs/guides/private-profile.md'))
  .split(/^## /m)
  .find((section) => section.startsWith('Lower the allowances'))!;
const members = withCarriedFiles(textOf('docs/guides/changes.md#change-the-members-or-the-schema'));

/** Returns the first command in a text that begins with these words. */
const commandIn = (text: string, words: string): string =>
  new RegExp(`^npx concordat ${words}.*`, 'm').exec(text)![0];

/** Divides the guide's allowances by 1,000, to fit the table of this test. */
const scaled = (text: string): string => text.replaceAll(/(=\d+)000\b/g, '$1');

const FOUNDERS = ['north', 'south', 'east', 'west'];
const ROWS = 100;
const { folder, variables, start } = openShell();
const expectDone = (runs: readonly Run[]) => Promise.all(runs.map((run) => outputOf(run)));

/** Writes the export for an epoch. One more row changes in each. */
function writeExport(epoch: number): void {
  const rows = Array.from({ length: ROWS }, (_, account) => `${account},${account < epoch ? 20 : 10}\n`);
  folder.write('export.csv', `account,balance\n${rows.join('')}`);
}

/** Seals an epoch, expects it to have the records of all these banks, and returns the OPRF outputs that each obtained. */
async function seal(banks: readonly string[], epoch: number): Promise<number[]> {
  writeExport(epoch);
  const nodes = banks.map((bank) =>
    start(`npx concordat node --config $BANK/node.json --until ${epoch}`, bank),
  );
  const outputs = await expectDone(nodes);
  return outputs.map((output) => {
    const lines = output.trim().split('\n');
    const events = lines.map((line) => JSON.parse(line));
    expect(output).not.toContain('OPRF outputs missing');
    expect(events.findLast(({ msg }) => msg === 'epoch sealed').inputs.sort()).toEqual(banks.toSorted());
    return events.reduce((sum, { obtained = 0 }) => sum + obtained, 0);
  });
}

/** Runs the command of a change at these banks, and returns once each only waits for its node. */
async function consent(banks: readonly string[], line: string): Promise<Run[]> {
  const runs = banks.map((bank) => start(line, bank));
  await said(runs, 'the node to switch');
  return runs;
}

/** Returns the allowances of the manifest that follows an epoch, by bank. */
function allowancesAfter(epoch: number): Record<string, number> {
  const { banks, oprf } = JSON.parse(folder.text(`north/successors/after-${epoch}.manifest.json`));
  return Object.fromEntries(banks.map(({ id }: { id: string }, i: number) => [id, oprf.allowances[i]]));
}

it('the guide states the guesses that its lower allowances permit, and the gain', () => {
  const allowances = commandIn(advice, 'node change').match(/(?<==)\d+/g)!;
  const lowered = guessBound(allowances.map(Number), 1, NOTICE_DAYS);
  const proposed = guessBound(Array(4).fill(proposedAllowance(100_000)), 1, NOTICE_DAYS);
  const claim = paragraphsOf(advice).find((paragraph) => paragraph.includes('guesses'))!;
  const figures = figuresIn(claim).map((figure) => Number(figure.replace(',', '')));
  expect(figures).toEqual([1, lowered, NOTICE_DAYS, proposed / lowered]);
});

describe('banks that lower their allowances after the first epoch', {
  tags: 'long',
  timeout: 600_000,
}, () => {
  beforeAll(async () => {
    build();
    const addresses = await freeAddresses(5);
    variables.ADDRESS = addresses[4]!;
    const fields = { account: { type: 'integer' }, balance: { type: 'integer' } };
    folder.write('schema.json', { name: 'accounts', version: 1, absence: 'vote', key: ['account'], fields });
    folder.write('consortium.json', {
      schema: 'schema.json',
      profile: 'private',
      banks: Object.fromEntries(FOUNDERS.map((bank, i) => [bank, addresses[i]])),
      epochs: { gatherMs: 600_000 },
    });
    await addFingerprints(folder.at('consortium.json'), PASSWORD);
    writeExport(0);
    const init = 'npx concordat node init consortium.json --bank $BANK --data export.csv --kdf-cost 10';
    await expectDone(FOUNDERS.map((bank) => start(init, bank)));
  }, 600_000);

  it('evaluate only their changes, and are not told to raise the allowances again now', async () => {
    expect(await seal(FOUNDERS, 0)).toEqual(Array(4).fill(2 * ROWS));

    const lowering = await consent(FOUNDERS, scaled(commandIn(advice, 'node change')));
    expect(await seal(FOUNDERS, 1)).toEqual([1, 1, 1, 1]);
    await expectDone(lowering);
    expect(allowancesAfter(0)).toEqual({ north: 2, south: 2, east: 2, west: 2 });

    const checked = await outputOf(start('npx concordat node check --config north/node.json'));
    expect(checked.replaceAll(/\s+/g, ' ')).toMatch(/new OPRF key\..* In such a change, raise/);
  });

  it('admit a bank whose allowance they name, and keep their own', async () => {
    const keygen = `${commandIn(members, 'node keygen')} --kdf-cost 10 --json 2>/dev/null`;
    variables.FINGERPRINT = JSON.parse(await outputOf(start(keygen))).fingerprint;
    const allowance = scaled(/central=\d+/.exec(advice)![0]);
    const line = `${commandIn(members, 'node add-bank')} --oprf-allowances ${allowance}`;
    const adding = FOUNDERS.map((bank) => start(line, bank));
    await said(adding, 'waiting for');
    const [, consortiumId, genesisId] = /--consortium-id\s+(\w+)\s+--genesis-id\s+(\w+)/.exec(
      adding[0]!.output,
    )!;
    Object.assign(variables, { CONSORTIUM_ID: consortiumId, GENESIS_ID: genesisId });
    const joining = start(commandIn(members, 'node join'));
    await said(adding, 'the node to switch');

    // The new bank's command ends only once the members' nodes have switched.
    writeExport(2);
    const nodes = FOUNDERS.map((bank) =>
      start('npx concordat node --config $BANK/node.json --until 2', bank),
    );
    await expectDone([...adding, joining]);
    const central = start('npx concordat node --config central/node.json --until 2');
    await expectDone([...nodes, central]);
    expect(central.output).not.toContain('OPRF outputs missing');
    expect(folder.json('north/results/000002/seal.json').inputs).toContain('central');
    expect(allowancesAfter(1)).toEqual({ north: 2, south: 2, east: 2, west: 2, central: ROWS });
  });

  it('remove a bank that has gone, and pay for their tables under the new key', async () => {
    const staying = ['north', 'south', 'east', 'central'];
    const allowances = staying.map((bank) => `${bank}=${ROWS}`).join();
    const line = `${commandIn(members, 'node remove-bank')} --oprf-allowances ${allowances}`;
    const removing = await consent(staying, line);
    expect(Math.min(...(await seal(staying, 3)))).toBeGreaterThanOrEqual(2 * ROWS);
    await expectDone(removing);
  });
});
