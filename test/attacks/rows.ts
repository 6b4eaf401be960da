// Attacks on the guard for composed rows. Byzantine banks follow the protocol with a false record, which they have chosen to
// combine the values of honest banks that disagree. The simulator's invariants judge the sealed row.

import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import { maxFaults } from '../../src/consortium/manifest/quorum.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import type { Value } from '../../src/data/schema/value.js';
import { sortedRows } from '../../src/protocol/model/outcome/result.js';
import type { Adversary } from '../../src/sim/adversaries/adversary.js';
import { SimulatedConsortium } from '../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../src/sim/network/presets.js';
import { searchRows } from '../model/rows/search.js';
import { ROW_WORLDS } from '../model/rows/worlds.js';
import type { Attacks } from './attack.js';

/** One disputed row. In its texts, `_` is an empty field and `?` an unresolved one. */
export interface RowAttack {
  readonly fields: Readonly<Record<string, object>>;
  /** The values of each bank. The last f banks are Byzantine. */
  readonly held: string;
  /** The row that protocol 12 seals. */
  readonly unguarded: string;
  /** The row that protocol 13 seals. */
  readonly guarded: string;
}

const INTEGER = { type: 'integer' };
const TEXT = { type: 'string' };
const ABSTAINS = { optional: true, empty: 'abstain' };
const paymentWith = (amount: object) => ({ amount: { ...INTEGER, ...amount }, currency: TEXT });
const TIPPED = '15000 JPY; 15000 JPY; 100 USD; 100 USD; 15000 USD';

export const ROW_ATTACKS: Readonly<Record<string, RowAttack>> = {
  'one bank tips two votes': {
    fields: paymentWith({}),
    held: TIPPED,
    unguarded: '15000 USD',
    guarded: '? ?',
  },
  'two votes lead each single rival by more than f': {
    fields: paymentWith({}),
    held: '15000 JPY; 15000 KRW; 100 USD; 101 USD; 15000 USD',
    unguarded: '15000 USD',
    guarded: '? ?',
  },
  'a median comes from another currency': {
    fields: paymentWith({ resolve: 'median' }),
    held: '15000 JPY; 15000 JPY; 100 USD; 100 JPY',
    unguarded: '100 JPY',
    guarded: '15000 JPY',
  },
  'a mean has two currencies': {
    fields: paymentWith({ resolve: 'trimmed-mean' }),
    held: '100 USD; 100 USD; 15000 JPY; 15000 USD',
    unguarded: '7550 USD',
    guarded: '100 USD',
  },
  'a median that most banks hold gets a tipped currency': {
    fields: paymentWith({ resolve: 'median' }),
    held: '15000 JPY; 15000 JPY; 15000 JPY; 100 USD; 100 USD; 15000 USD; 15000 USD',
    unguarded: '15000 USD',
    guarded: '15000 ?',
  },
  'a bank without a currency supplies the median for a tipped one': {
    fields: { amount: { ...INTEGER, resolve: 'median' }, currency: { ...TEXT, ...ABSTAINS } },
    held: '15000 JPY; 100 USD; 101 _; 100 JPY',
    unguarded: '100 JPY',
    guarded: '? JPY',
  },
  'a latest amount gets the currency of older records': {
    fields: { ...paymentWith({ resolve: { latest: 'day' } }), day: INTEGER },
    held: '100 USD 1; 100 USD 1; 15000 JPY 2; 15000 USD 2',
    unguarded: '15000 USD 2',
    guarded: '? USD ?',
  },
  "an honest authority's amount gets a tipped currency": {
    fields: paymentWith({ resolve: { authority: ['bank-0'] } }),
    held: TIPPED,
    unguarded: '15000 USD',
    guarded: '15000 ?',
  },
  'honest banks abstain on different fields of a group': {
    fields: {
      amount: { ...INTEGER, ...ABSTAINS },
      currency: { ...TEXT, ...ABSTAINS, resolve: { with: 'amount' } },
    },
    held: '15000 _; _ USD; _ _; 15000 USD',
    unguarded: '15000 USD',
    guarded: '? ?',
  },
  'the only honest bank with an amount has another currency': {
    fields: { amount: { ...INTEGER, ...ABSTAINS }, currency: TEXT },
    held: '15000 JPY; _ USD; _ USD; 15000 USD',
    unguarded: '15000 USD',
    guarded: '? USD',
  },
  'all banks abstain on the first field of a group': {
    fields: {
      fee: { ...INTEGER, ...ABSTAINS },
      reference: { ...TEXT, ...ABSTAINS, resolve: { with: 'fee' } },
      currency: { ...TEXT, resolve: { with: 'fee' } },
      amount: { ...INTEGER, ...ABSTAINS },
    },
    held: '_ r JPY _; _ _ JPY _; _ _ USD 100; _ _ USD 100; _ r JPY _',
    unguarded: '_ r JPY 100',
    guarded: '_ ? ? 100',
  },
  'a rounding lies below all honest ones': {
    fields: { amount: { ...INTEGER, tolerance: '5' } },
    held: '100; 101; 102; 97',
    unguarded: '97',
    guarded: '100',
  },
};

/** Returns a function that runs the epoch of an attack, under the newest protocol by default. */
export async function createRowRunner() {
  const suite = await loadSuite();
  const liar: Adversary = { name: 'liar', records: (dataset) => dataset };
  return ({ fields, held }: Pick<RowAttack, 'fields' | 'held'>, protocol?: number) => {
    const all = { id: INTEGER, ...fields };
    const schema = parseSchema({ name: 'payments', version: 1, absence: 'vote', key: ['id'], fields: all });
    const read = (text: string): Value => (text === '_' ? null : /^\d+$/.test(text) ? BigInt(text) : text);
    const banks = held.split('; ').map((text, bank) => ({
      id: `bank-${bank}`,
      dataset: Dataset.fromRecords(schema, [[1n, ...text.split(' ').map(read)]]),
    }));
    const faults = maxFaults(banks.length);
    const simulation = new SimulatedConsortium({
      protocol,
      schema,
      banks,
      faults,
      adversaries: new Map([...banks.keys()].slice(banks.length - faults).map((bank) => [bank, liar])),
      network: networkPreset('synchronous', { banks: banks.length }),
      parameters: { statistics: 'none' },
      suite,
      seed: 1,
    });
    const outcome = simulation.runEpoch().sealed[0]!.outcome!;
    const [, ...values] = sortedRows(outcome)[0]!.values;
    return {
      row: values.map((value) => (value === undefined ? '?' : (value ?? '_'))).join(' '),
      violations: simulation.checker.violations,
    };
  };
}

export async function rowAttacks(): Promise<Attacks> {
  const run = await createRowRunner();
  const epochs = Object.entries(ROW_ATTACKS).map(([title, attack]) => [title, () => run(attack).violations]);
  return {
    ...Object.fromEntries(epochs),
    // On a timely network only Byzantine versions are withheld, so this attack uses the model.
    "an honest bank's version is withheld": () => {
      const { found } = searchRows(ROW_WORLDS['three votes']!, 5);
      return found ? [`composed: ${found}`] : [];
    },
  };
}
