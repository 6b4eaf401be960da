/** A table that the benchmark writes in each format. */
export interface SampleTable {
  readonly name: string;
  readonly rows: number;
  /** The definition of its schema. */
  readonly schema: object;
  /** Returns a row as a program would hand it to `JSON.stringify` or to a spreadsheet library. */
  row(id: number): Record<string, string | number | boolean | Date>;
}

const DAY_MS = 86_400_000;
const CITIES = ['Zürich', 'London', 'Łódź', 'New York', '東京'];
const TERMS = { name: 'sample', version: 1, absence: 'vote', key: ['id'] } as const;

const payments = (rows: number): SampleTable => ({
  name: `${rows.toLocaleString('en')} payments of 8 columns`,
  rows,
  schema: {
    ...TERMS,
    fields: {
      id: { type: 'integer' },
      account: { type: 'string' },
      amount: { type: 'decimal', scale: 2 },
      currency: { type: 'string' },
      booked: { type: 'date' },
      settled: { type: 'boolean' },
      city: { type: 'string' },
      memo: { type: 'string' },
    },
  },
  row: (id) => ({
    id,
    account: `DE${String((id * 7919) % 5003).padStart(20, '0')}`,
    amount: (((id * 104_729) % 2_000_003) - 1_000_000) / 100,
    currency: id % 3 === 0 ? 'USD' : 'EUR',
    booked: new Date((20_000 + (id % 365)) * DAY_MS),
    settled: id % 7 !== 0,
    city: CITIES[id % CITIES.length]!,
    memo: id % 20 === 0 ? `order "${id}"` : `invoice ${id} of the last quarter`,
  }),
});

export const TABLES: readonly SampleTable[] = [
  {
    name: '50,000 rows of 2 columns',
    rows: 50_000,
    schema: { ...TERMS, fields: { id: { type: 'integer' }, name: { type: 'string' } } },
    row: (id) => ({ id, name: `name ${id}` }),
  },
  payments(20_000),
  payments(1000),
];
