/**
 * Runs random histories through real banks, and compares every epoch with a full epoch: the first one of fresh banks
 * that have the same inputs and datasets. Only an unchanged row that is kept during an outage may differ.
 */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { equalBytes, toHex } from '../../src/crypto/encoding/bytes.js';
import type { Base } from '../../src/data/base/base.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { keyDigest } from '../../src/data/schema/record.js';
import type { SealedOutput } from '../../src/protocol/effects/effects.js';
import { isBaseRowId } from '../../src/protocol/model/conflict/base-version.js';
import { sortedRows } from '../../src/protocol/model/outcome/result.js';
import { checkReceipt } from '../../src/protocol/model/seal/receipts/check-receipt.js';
import { ReceiptIssuer } from '../../src/protocol/model/seal/receipts/issuer.js';
import { createPrivateConsortium } from '../attacks/private-consortium.js';
import { sweep } from '../sweep.js';
import { Hosts } from './fixtures/hosts.js';
import { consortium, type Fixture, LEDGER, Net } from './fixtures/network.js';

const BANKS = [0, 1, 2, 3];
const KEYS = [0, 1, 2, 3, 4, 5, 6, 7];
const EPOCHS = 6;
const HISTORIES = sweep(3, 40);

/** The versions of a record. Two of them share each amount or note, so disputes can be decided field by field. */
const VERSIONS = [
  [10n, 'a'],
  [10n, 'b'],
  [20n, 'a'],
  [30n, 'b'],
] as const;

/** The version of one key at each bank, or null if the bank lacks the key. */
type Holdings = readonly (number | null)[];

interface Step {
  /** The new holdings of each key, or null if they stay as they were. */
  readonly changes: readonly (Holdings | null)[];
  /** The bank that is down throughout the epoch, or that crashes and restarts `after` milliseconds into it. */
  readonly fault: {
    readonly type: 'absence' | 'crash';
    readonly bank: number;
    readonly after: number;
  } | null;
}

const anyHolding = fc.option(fc.nat(VERSIONS.length - 1), { freq: 3 });
const anyChange = fc.oneof(
  { weight: 3, arbitrary: fc.constant(null) },
  { weight: 2, arbitrary: anyHolding.map((held) => BANKS.map(() => held)) },
  { weight: 1, arbitrary: fc.tuple(anyHolding, anyHolding).map(([a, b]) => [a, b, b, a]) },
  { weight: 2, arbitrary: fc.tuple(...BANKS.map(() => anyHolding)) },
);
const anyFault = fc.record({
  type: fc.constantFrom('absence' as const, 'crash' as const),
  bank: fc.constantFrom(...BANKS),
  after: fc.integer({ min: 0, max: 1000 }),
});
const anyStep: fc.Arbitrary<Step> = fc.record({
  changes: fc.tuple(...KEYS.map(() => anyChange)),
  fault: fc.option(anyFault, { freq: 3 }),
});
const anyHistory = fc.array(anyStep, { minLength: EPOCHS, maxLength: EPOCHS });

function tableOf(holdings: readonly Holdings[], bank: number): Dataset {
  const records = holdings.flatMap((held, key) => {
    const version = held[bank] ?? null;
    return version === null ? [] : [[BigInt(key), ...VERSIONS[version]!]];
  });
  return Dataset.fromRecords(LEDGER, records);
}

const digestOf = (key: number): Uint8Array => keyDigest(LEDGER, [BigInt(key), 0n, '']);

const asSortedText = (items: readonly unknown[]): string[] =>
  items
    .map((item) => JSON.stringify(item, (_, value) => (typeof value === 'bigint' ? `${value}` : value)))
    .sort();

/** Returns what a bank learns from an epoch, without the ids and salts that differ from view to view. */
function learnt({ outcome, seal, inputs }: SealedOutput) {
  expect(outcome!.root).toEqual(seal.root);
  const breaks = outcome!.breaks.map(({ id: _, baseKey: _ofBase, entry, sides, ...rest }) => ({
    ...rest,
    record: entry?.values,
    sides: sides.map((side) => ({ ...side, entry: side.entry?.values })),
  }));
  const explanations = outcome!.explanations.map((each) => ({ ...each, keyDigest: toHex(each.keyDigest) }));
  return {
    inputs,
    rows: sortedRows(outcome!).map(({ values }) => values),
    breaks: asSortedText(breaks),
    explanations: asSortedText(explanations),
    totals: seal.totals,
    unopened: seal.unopened,
    statistics: outcome!.statistics,
  };
}

/** Returns the verified claim of each key's receipt. Under `private`, it is null for a key without a row. */
function receiptsOf({ manifest, suite }: Fixture, { seal, outcome }: SealedOutput) {
  const issuer = new ReceiptIssuer({ manifest, seal, ...outcome! });
  const present = sortedRows(outcome!).map(({ values }) => Number(values[0]));
  return KEYS.map((key) => {
    const issue = () => issuer.receipt([`${key}`], { absent: true });
    if (manifest.oprf && !present.includes(key)) {
      expect(issue).toThrow('the key has no row');
      return null;
    }
    const { claim } = checkReceipt(manifest, issue(), suite);
    expect('row' in claim).toBe(present.includes(key));
    return claim;
  });
}

const oprf = (await createPrivateConsortium()).under(5n);
const parameters = { statistics: 'on' } as const;
const privateTerms = { parameters, oprf: oprf.manifest.oprf! };
const profiles = [
  { profile: 'shared', fixture: await consortium(4, 1, { parameters }) },
  { profile: 'private', fixture: await consortium(4, 1, privateTerms) },
];

/** Returns the rows of the base that two of three inputs hold unchanged, and that the third lacks. */
function keptRows(base: Base, inputs: readonly Dataset[]) {
  if (inputs.length === BANKS.length) return [];
  return KEYS.map(digestOf).flatMap((digest) => {
    const row = base.find(digest);
    const held = inputs.flatMap((table) => table.get(digest) ?? []);
    const isKept = row && held.length === 2 && held.every(({ bytes }) => equalBytes(bytes, row.bytes));
    return isKept ? [held[0]!.values] : [];
  });
}

describe.each(profiles)('random histories under $profile', ({ profile, fixture }) => {
  const keepsRows = profile === 'private';
  /** The situations that the histories reached, which shows that the comparison is not vacuous. */
  const reached = new Set<string>();

  function startEpoch(net: Net, epoch: number, datasets: readonly Dataset[]) {
    for (const [bank, dataset] of datasets.entries()) net.input(bank, { type: 'start', dataset });
    const sealedAt = (bank: number) => net.output(bank, 'sealed').find((each) => each.epoch === epoch);
    return function finish(banks: readonly number[]): SealedOutput[] {
      net.run(300_000, () => banks.every(sealedAt));
      expect(banks.filter(sealedAt), 'the banks that sealed').toEqual(banks);
      return banks.map((bank) => sealedAt(bank)!);
    };
  }

  function noteSituations({ outcome, table }: SealedOutput, removedKeys: Set<number>): void {
    const { base, list } = outcome!;
    if (!list.inheritsRows) return;
    for (const key of KEYS) {
      const row = base.find(digestOf(key));
      if (row?.isSuspended) reached.add('suspended row');
      if (row && removedKeys.delete(key)) reached.add('returning key');
    }
    if (base.summary.leaves > base.summary.rows + 1) reached.add('tombstone');
    if (list.rows.some(({ values }) => values.includes(undefined))) reached.add('partial row');
    if (list.undecidedRows.length > 0) reached.add('undecided row');
    if (table!.rows.some(({ id }) => !isBaseRowId(id))) reached.add('contested new key');
  }

  function checkHistory(history: readonly Step[]): void {
    const net = new Hosts(fixture, {});
    const removedKeys = new Set<number>();
    let holdings: Holdings[] = KEYS.map(() => BANKS.map(() => 0));
    for (const [epoch, { changes, fault }] of history.entries()) {
      holdings = holdings.map((held, key) => changes[key] ?? held);
      const tables = BANKS.map((bank) => tableOf(holdings, bank));
      const datasets = profile === 'private' ? tables.map((table) => oprf.withOutputs(table)) : tables;
      const before = net.banks[0]!.base!;

      if (fault?.type === 'absence') net.crash(fault.bank);
      const finish = startEpoch(net, epoch, datasets);
      if (fault?.type === 'crash') {
        net.run(fault.after, () => net.banks[fault.bank]!.next.epoch > epoch);
        if (net.banks[fault.bank]!.next.epoch === epoch) net.restart(fault.bank, datasets[fault.bank]);
      }
      const { inputs } = finish(BANKS.filter((bank) => bank !== fault?.bank))[0]!;
      if (fault?.type === 'absence') net.restart(fault.bank, null);
      net.run(300_000, () => net.banks.every(({ next, base }) => next.epoch > epoch && base));
      expect(net.banks.map(({ base }) => base?.summary)).toEqual(
        BANKS.map(() => net.banks[0]!.base!.summary),
      );

      const sealed = inputs.map((bank) => net.output(bank, 'sealed').find((each) => each.epoch === epoch)!);
      const fresh = new Net(fixture, { absent: BANKS.filter((bank) => !inputs.includes(bank)) });
      const full = startEpoch(fresh, 0, datasets)(inputs);
      const inputTables = inputs.map((bank) => tables[bank]!);
      const kept = keepsRows ? keptRows(before, inputTables) : [];
      if (kept.length > 0) {
        reached.add('kept row');
        const rows = asSortedText([...learnt(full[0]!).rows, ...kept]);
        for (const each of sealed) expect(asSortedText(learnt(each).rows), `epoch ${epoch}`).toEqual(rows);
      } else {
        expect(sealed.map(learnt), `epoch ${epoch}`).toEqual(full.map(learnt));
        expect(receiptsOf(fixture, sealed[0]!), `epoch ${epoch}`).toEqual(receiptsOf(fixture, full[0]!));
      }

      noteSituations(sealed[0]!, removedKeys);
      for (const key of KEYS)
        if (before.find(digestOf(key)) && !sealed[0]!.outcome!.base.find(digestOf(key))) removedKeys.add(key);
      if (fault && epoch > 0) reached.add(fault.type);
    }
    if (BANKS.some((bank) => net.output(bank, 'base-fetched').length > 0)) reached.add('fetched base');
  }

  it('give the rows, breaks, totals, statistics and receipts of a full epoch', { timeout: 600_000 }, () => {
    fc.assert(fc.property(anyHistory, checkHistory), { numRuns: HISTORIES, endOnFailure: true });
    expect([...reached].sort()).toEqual([
      'absence',
      'contested new key',
      'crash',
      'fetched base',
      ...(keepsRows ? ['kept row'] : []),
      'partial row',
      'returning key',
      'suspended row',
      'tombstone',
      'undecided row',
    ]);
  });
});
