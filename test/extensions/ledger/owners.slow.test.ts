import { expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { identity } from '../../../src/crypto/keys/identity.js';
import { Ledger } from '../../../src/extensions/ledger/ledger.js';
import { entryFacts } from '../../../src/extensions/ledger/node/shown-entry.js';
import { ledgerOptionsOf } from '../../../src/extensions/ledger/node-options.js';
import { defineSchema } from '../../../src/index.js';
import { countOpenKeys } from '../../../src/protocol/model/outcome/totals.js';
import { awaitProcess } from '../../../src/testing/handle.js';
import { readSimulatedNode } from '../../campaign/nodes/files.js';
import { BANKS, TableCluster } from '../../node/bank/table-cluster.js';

const fields = { k: { type: 'string' }, v: { type: 'string' } } as const;
const owner = { field: 'k', from: 1, to: 1 } as const;
const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['k'], owner, fields });
const owners = { a: ['A'], b: ['B'] };

/** Returns an export with these rows of bank a. Bank b's row and one without an owner never change. */
const table = (rows: string): string => `B0,x X0,x A0,x ${rows}`.replaceAll(' ', '\n');
const MONDAY = table('A1,old A2,x');
const TUESDAY = table('A1,new A3,x');
const WEDNESDAY = table('A1,newer A3,x A4,x');

/** Reads and verifies a bank's ledger, and uses it on that bank's computer. */
function withLedger<T>(cluster: TableCluster, bank: string, use: (ledger: Ledger) => T): Promise<T> {
  const node = cluster.node(bank);
  const { config, consortium, suite } = readSimulatedNode(node, cluster.options.suite);
  const { process } = node.computer;
  const work = async (): Promise<T> => {
    const ledger = await new Ledger(ledgerOptionsOf(config, consortium, suite)).refresh();
    ledger.verify();
    return use(ledger);
  };
  return awaitProcess(process, process.enter(work));
}

/** Lists a bank's entries with their status, and with their state as the operator page words it. */
const entriesOf = (cluster: TableCluster, bank: string): Promise<string[]> =>
  withLedger(cluster, bank, (ledger) =>
    ledger
      .breaks()
      .map((line) => `${line.key} ${line.status} ${textOf(entryFacts(ledger, line).state)}`)
      .sort(),
  );

const textOf = (state: string | { readonly markup: string }): string =>
  typeof state === 'string' ? state : state.markup.replace(/<[^>]*>/g, '');

const entriesWith = (status: string): string[] =>
  ['A1', 'A2', 'A3'].map((key) => `${key} ${status} decided by its owner`);

/** Lets two people resolve the first entry of a ledger. */
function resolveFirst(cluster: TableCluster, ledger: Ledger): void {
  const scheme = cluster.options.suite.identity as typeof identity;
  const keys = { nora: new Uint8Array(32).fill(7), nils: new Uint8Array(32).fill(8) };
  const may = ['propose', 'approve'];
  const people = Object.entries(keys).map(([name, key]) => ({
    name,
    key: toHex(scheme.publicKey(key)),
    may,
  }));
  const secrets = cluster.generations[0]!.secrets[BANKS.indexOf(ledger.options.bank)]!;
  ledger.act({ type: 'policy', people }, (message) => secrets.sign(message, scheme));
  const { id } = ledger.breaks()[0]!;
  ledger.act({ type: 'propose', by: 'nora', break: id, reason: 'timing' }, (text) =>
    scheme.sign(keys.nora, text),
  );
  ledger.act({ type: 'approve', by: 'nils', break: id }, (text) => scheme.sign(keys.nils, text));
}

it.each([
  ['guarded', 'present', WEDNESDAY],
  ['private', 'present', WEDNESDAY],
  ['guarded', 'away', null],
] as const)(
  'under %s, only a bank that lags has entries, which are cleared once it follows, with the owner %s',
  async (profile, _, lastExport) => {
    const oprf = profile === 'private' ? {} : undefined;
    const cluster = new TableCluster({ schema, profile, oprf, parameters: { owners } });
    await cluster.sealRows([MONDAY, MONDAY, MONDAY, MONDAY]);
    await cluster.sealRows([TUESDAY, MONDAY, MONDAY, MONDAY]);
    for (const bank of BANKS) expect(await entriesOf(cluster, bank)).toEqual([]);

    await cluster.sealRows([TUESDAY, TUESDAY, TUESDAY, MONDAY]);
    expect(await entriesOf(cluster, 'd')).toEqual(entriesWith('open'));
    await withLedger(cluster, 'd', (ledger) => resolveFirst(cluster, ledger));
    await cluster.sealRows([TUESDAY, TUESDAY, TUESDAY, MONDAY]);
    expect(await entriesOf(cluster, 'd')).toEqual(entriesWith('open').with(0, entriesWith('resolved')[0]!));

    await cluster.sealRows([lastExport, TUESDAY, TUESDAY, TUESDAY]);
    expect(await entriesOf(cluster, 'd')).toEqual(entriesWith('cleared'));
    for (const bank of lastExport ? 'abc' : 'bc') expect(await entriesOf(cluster, bank)).toEqual([]);
  },
);

it('a row that only its owner holds counts as open exactly if it is refused', async () => {
  const cluster = new TableCluster({ schema, parameters: { owners, maxOwnedRows: 4 } });
  const openKeysAfter = async (ofOwner: string, ofOther = MONDAY): Promise<number> => {
    const epoch = await cluster.sealRows([ofOwner, MONDAY, MONDAY, ofOther]);
    return countOpenKeys(cluster.json('b', `results/00000${epoch}/seal.json`).totals, 'vote');
  };
  expect(await openKeysAfter(`${MONDAY}\nA3,x`, `${MONDAY}\nA8,x\nX1,x`)).toBe(0);
  expect(await openKeysAfter(`${MONDAY}\nA3,x\nA4,x\nA5,x`)).toBe(2);
});
