/** Ready-made matching rules. `docs/reference/matching-rules.md` says what each of them simplifies. */

import { schemaError } from '../schema/schema.js';

const CODE = { type: 'string', normalise: ['trim', 'upper'] } as const;
const CURRENCY = { ...CODE, maxLength: 3 } as const;
const OPTIONAL_CODE = { ...CODE, optional: true } as const;
const ID = { type: 'string', optional: true } as const;
const DATE = { type: 'date' } as const;

/** The time by which one party may book a payment later than the other. */
const LATE = { value_date: { businessDays: 5 } } as const;

/** The fields have the names of the columns that the readers of camt.053 and MT940 return. */
export const NOSTRO_RULES = {
  asOf: 'value_date',
  fields: {
    id: ID,
    account: { type: 'string' },
    currency: CURRENCY,
    value_date: DATE,
    amount: { type: 'decimal', scale: 3 },
    owner_reference: OPTIONAL_CODE,
    batch: OPTIONAL_CODE,
    information: { type: 'string', optional: true, maxLength: 4096 },
  },
  matching: {
    amount: 'amount',
    currency: 'currency',
    account: 'account',
    date: 'value_date',
    id: 'id',
    reference: 'owner_reference',
    referenceIn: 'information',
    maxToleratedTotal: '10',
    withdrawals: { maxAgeDays: 90 },
    mirror: { amount: 'negate' },
    calendar: { names: ['TARGET'] },
    // The passes go from the strongest evidence to the weakest, since each takes rows away from the next.
    passes: [
      { name: 'reference', equal: ['owner_reference'], window: { amount: { absolute: '0.01' }, ...LATE } },
      { name: 'split payment', equal: ['owner_reference'], group: 'owner_reference', window: LATE },
      {
        name: 'fee or delay',
        equal: ['owner_reference'],
        window: { amount: { absolute: '25' }, value_date: 31 },
        propose: 'always',
      },
      { name: 'reference only', key: ['owner_reference'], tolerance: LATE, ignore: ['batch'] },
      {
        name: 'amount and date',
        equal: [],
        group: 'batch',
        window: { value_date: { businessDays: 2 } },
        // Only a batch closes here, against the row that has its name as its reference.
        propose: 'unless-same-reference',
      },
      { name: 'amount alone', equal: [], group: 'batch', window: LATE, propose: 'always' },
    ],
  },
} as const;

/** The matching fields and tolerances of Delegated Regulation (EU) 2018/1229, Articles 5(3) and 6. */
const SECURITIES_RULES = {
  asOf: 'trade_date',
  fields: {
    counterparty: { type: 'string' },
    instruction: { type: 'string' },
    isin: { ...CODE, maxLength: 12 },
    trade_date: DATE,
    settlement_date: DATE,
    movement: { type: 'enum', values: ['DELI', 'RECE'] },
    quantity: { type: 'decimal', scale: 6, min: '0' },
    currency: { type: 'enum', values: ['EUR'] },
    amount: { type: 'decimal', scale: 2, min: '0' },
    common_reference: OPTIONAL_CODE,
  },
  matching: {
    counterparty: 'counterparty',
    id: 'instruction',
    amount: 'amount',
    currency: 'currency',
    date: 'settlement_date',
    mirror: { movement: { map: { DELI: 'RECE', RECE: 'DELI' } } },
    payer: { field: 'movement', value: 'RECE' },
    passes: [
      {
        name: 'matching fields',
        key: ['isin', 'trade_date', 'settlement_date', 'movement', 'quantity'],
        tolerance: {
          amount: { tiers: [{ upTo: '100000', absolute: '2' }, { absolute: '25' }] },
          common_reference: { ifBothFilled: true },
        },
      },
    ],
  },
} as const;

/** Pairing by UTI, as trade repositories do under Delegated Regulation (EU) 2022/1858, with example tolerances. */
const DERIVATIVES_RULES = {
  fields: {
    counterparty: { type: 'string' },
    id: ID,
    uti: { ...CODE, maxLength: 52 },
    upi: { ...OPTIONAL_CODE, maxLength: 12 },
    contract_type: {
      type: 'enum',
      values: ['CFDS', 'FRAS', 'FUTR', 'FORW', 'OPTN', 'SPDB', 'SWAP', 'SWPT', 'OTHR'],
    },
    asset_class: { type: 'enum', values: ['COMM', 'CRDT', 'CURR', 'EQUI', 'INTR'] },
    direction: { type: 'enum', values: ['BYER', 'SLLR', 'MAKE', 'TAKE'] },
    executed: { type: 'timestamp' },
    effective_date: DATE,
    expiration_date: { ...DATE, optional: true },
    currency: CURRENCY,
    notional: { type: 'decimal', scale: 5, min: '0' },
  },
  matching: {
    counterparty: 'counterparty',
    id: ['id', 'counterparty', 'uti'],
    local: ['id'],
    amount: 'notional',
    currency: 'currency',
    date: 'effective_date',
    mirror: { direction: { map: { BYER: 'SLLR', SLLR: 'BYER', MAKE: 'TAKE', TAKE: 'MAKE' } } },
    // The pairing status and the reconciliation status, with the codes of the ISO 20022 message auth.091.
    statuses: { reconciled: 'PARD RECO', withDifferences: 'PARD NREC', unpaired: 'UNPR NREC' },
    passes: [
      {
        name: 'UTI',
        key: ['uti'],
        tolerance: { notional: { relative: '0.000005' }, executed: { seconds: 3600 } },
      },
    ],
  },
} as const;

const RULES = new Map<string, object>([
  ['nostro', NOSTRO_RULES],
  ['securities', SECURITIES_RULES],
  ['derivatives', DERIVATIVES_RULES],
]);

/** The names of the ready-made matching rules. */
export const READY_RULES: readonly string[] = [...RULES.keys()];

/**
 * Returns a schema with ready-made matching rules, as JSON that you can change and pass to `parseSchema`. They are
 * starting points for an agreement between the parties, and do not implement a regulation in full.
 *
 * @param name `nostro` matches a camt.053 or MT940 statement against a ledger export. `securities` matches
 * settlement instructions in euros with the tolerances of CSDR. `derivatives` pairs trades by UTI, as under EMIR.
 * @throws `SCHEMA_INVALID` for another name
 * @category Matching rows
 * @experimental
 */
export function readyRules(name: string): Record<string, unknown> {
  const rules = RULES.get(name) ?? schemaError('name', `is none of ${READY_RULES.join(', ')}`);
  return JSON.parse(JSON.stringify({ name, version: 1, ...rules }));
}
