import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { Dataset, type Entry } from '../../../src/data/records/dataset.js';
import type { Value } from '../../../src/data/schema/value.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import type { ReconcileRequest } from '../../../src/protocol/model/outcome/request.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import type { InvariantChecker } from '../../../src/sim/invariants/invariant-checker.js';
import { type Fabricated, violationsIn as judgeAll, LEDGER, withValue } from './checker-fixture.js';

type Row = readonly [id: bigint, text: string, amount: bigint, rate: bigint, owner: string, booked: bigint];
const dataset = (...rows: readonly Row[]): Dataset => Dataset.fromRecords(LEDGER, rows);
/** Key 1 is unanimous; key 2 is disputed, three honest banks and a Byzantine bank with four versions of it. */
const COMMON: Row = [1n, 'a', 1n, 1n, 'o', 1n];
const DATASETS = [
  dataset(COMMON, [2n, 'x', 100n, 10n, 'north', 1000n]),
  dataset(COMMON, [2n, 'x', 104n, 12n, 'east', 2000n]),
  dataset(COMMON, [2n, 'x', 110n, 14n, 'south', 3000n]),
  dataset(COMMON, [2n, 'y', 999n, 99n, 'west', 9000n]),
];
const entry = (bank: number, id: bigint): Entry =>
  DATASETS[bank]!.entries.find(({ values }) => values[0] === id)!;
const UNANIMOUS = entry(0, 1n);
/** Every rule's own value: the text of three, the lower middle amount, the mean of the middle two, east's owner. */
const DECIDED = {
  keyDigest: entry(0, 2n).keyDigest,
  values: [2n, 'x', 104n, 13n, 'east', undefined] as readonly (Value | undefined)[],
};
const keyName = `key ${toHex(DECIDED.keyDigest).slice(0, 8)}`;

const judge = (deviation: Partial<Fabricated> = {}): string[] =>
  judgeAll({ datasets: DATASETS, rows: () => [UNANIMOUS, DECIDED], ...deviation });
const decided = (field: string, value: Value | undefined): string[] =>
  judge({
    rows: () => [UNANIMOUS, withValue({ ...entry(0, 2n), values: DECIDED.values as Value[] }, field, value)],
  });
const unruly = (field: string): string[] =>
  ['north', 'east', 'south'].map(
    (bank) =>
      `result: epoch 0: ${bank} decided field ${field} of ${keyName} with a value that no rule allows`,
  );

describe('a disputed key', () => {
  it('raises no alarm when each field is decided by its rule', () => {
    expect(judge()).toEqual([]);
  });

  it.each([
    ['text', 'z'], // nobody says so
    ['text', 'y'], // a Byzantine bank alone says so
    ['amount', 99n], // below every honest number
    ['amount', 111n], // above
    ['rate', 9n],
    ['rate', 99n],
    ['owner', 'west'], // east is trusted before west, and holds it
    ['booked', 9000n], // the Byzantine bank's
    ['id', 3n], // the key itself
  ] as const)('must not be decided so that %s is %s', (field, value) => {
    expect(decided(field, value).filter((violation) => !violation.includes('minority'))).toEqual(
      unruly(field),
    );
  });

  it.each([
    ['amount', 100n],
    ['amount', 107n], // a number of nobody's within the honest range
    ['rate', 10n],
    ['booked', 3000n], // the newest of an honest bank
  ] as const)('may be decided so that %s is %s', (field, value) => {
    expect(decided(field, value)).toEqual([]);
  });

  it('must have a median that an honest majority holds', () => {
    const datasets = DATASETS.map((own, bank) =>
      bank < 3 ? dataset(COMMON, entry(bank, 2n).values.with(2, 104n) as unknown as Row) : own,
    );
    const rows = () => [UNANIMOUS, { ...DECIDED, values: DECIDED.values.with(2, undefined) }];
    const violations = judge({ datasets, rows });
    expect(violations.some((each) => each.includes('left field amount'))).toBe(true);
  });

  it('may take a Byzantine bank’s value if the rule trusts that bank', () => {
    const datasets = [...DATASETS.slice(0, 1), dataset(COMMON), ...DATASETS.slice(2)];
    const rows = () => [
      UNANIMOUS,
      withValue({ ...entry(0, 2n), values: DECIDED.values as Value[] }, 'owner', 'west'),
    ];
    expect(judge({ datasets, rows })).toEqual([]);
  });

  it('must take the value of honest holders that outvote all others', () => {
    for (const value of [undefined, 'y'] as const)
      expect(decided('text', value)).toContain(
        `result: epoch 0: north left field text of ${keyName} to a minority`,
      );
  });

  it('must be in the result when its versions are open, and need not when they are not', () => {
    const rows = () => [UNANIMOUS];
    expect(judge({ rows })).toContain(
      `result: epoch 0: north left ${keyName} undecided although its versions were opened`,
    );
    const request = (right: ReconcileRequest): ReconcileRequest => ({ ...right, versions: new Map() });
    expect(judge({ rows, request, facts: { timely: false } })).toEqual([]);
  });

  it('must be decided alike by all honest banks', () => {
    const other = withValue({ ...entry(0, 2n), values: DECIDED.values as Value[] }, 'amount', 100n);
    expect(judge({ rows: (bank) => [UNANIMOUS, bank === 1 ? other : DECIDED] })).toEqual([
      'result: epoch 0: east and north decided differently',
    ]);
  });

  it('is decided in any way by a reconcile function, but only with a certificate', () => {
    const wild = withValue({ ...entry(0, 2n), values: DECIDED.values as Value[] }, 'text', 'wild');
    const rows = (bank: number) => [UNANIMOUS, bank === 1 ? wild : DECIDED];
    const facts = { functionTimeLimitMs: 1 };
    expect(judge({ rows, facts })).toEqual(
      Array(3).fill(expect.stringContaining('holds a result that is neither sealed nor certified')),
    );
    expect(judge({ rows: () => [], facts }).filter((each) => each.startsWith('result:'))).toHaveLength(3);
  });
});

/** Replaces the versions of every row. */
const versionsOf =
  (alter: (versions: readonly (Entry | null)[]) => readonly (Entry | null)[]) =>
  (right: ReconcileRequest): ReconcileRequest => ({
    ...right,
    versions: new Map([...right.versions].map(([row, versions]) => [row, alter(versions)])),
  });
const of = (bank: number) => (given: Entry | null) =>
  given !== null && toHex(given.digest) === toHex(entry(bank, 2n).digest);

describe('the versions of a disputed key', () => {
  it('must include those of all honest inputs if messages are timely', () => {
    const request = versionsOf((all) => all.map((one) => (of(1)(one) ? null : one)));
    expect(judge({ request })).toContain(
      `inclusion: epoch 0: north was not given a version of ${keyName} that an honest input holds`,
    );
    expect(judge({ request, facts: { timely: false } })).toEqual([]);
  });

  it('need not include that of a Byzantine bank', () => {
    expect(judge({ request: versionsOf((all) => all.map((one) => (of(3)(one) ? null : one))) })).toEqual([]);
  });

  it('must be those that their holders have', () => {
    const request = versionsOf((all) => all.map((one) => (of(1)(one) ? entry(3, 2n) : one)));
    expect(judge({ request, facts: { timely: false } })).toContain(
      `result: epoch 0: north was given another version of ${keyName} than its holders have`,
    );
  });

  it('stay closed beyond the rate limit, for everybody', () => {
    const rows = () => [UNANIMOUS];
    expect(judge({ rows, facts: { rateLimit: 0 } })).toEqual([]);
    expect(judge({ facts: { rateLimit: 0 } })).toContainEqual(
      expect.stringMatching(/^result: epoch 0: north decided key [0-9a-f]{8} that the inputs leave open$/),
    );
    const opened = versionsOf(() => [entry(0, 2n)]);
    expect(judge({ rows, facts: { rateLimit: 0 }, request: opened })).toContain(
      'confidentiality: epoch 0: north was given versions of a row that stays closed',
    );
    const unshut = (right: ReconcileRequest): ReconcileRequest => ({ ...right, closed: new Map() });
    expect(judge({ rows, facts: { rateLimit: 0 }, request: unshut })).toContain(
      'result: epoch 0: north closes different rows than the disclosure rules require',
    );
  });

  it('must not be closed before the rate limit is reached', () => {
    const shut = (right: ReconcileRequest): ReconcileRequest => ({
      ...right,
      closed: new Map(right.table.rows.map((row) => [row, 'rate-limit'])),
    });
    expect(judge({ request: shut })).toContain(
      'result: epoch 0: north closes different rows than the disclosure rules require',
    );
  });
});

describe('the table', () => {
  const withColumn =
    (place: number, version: number) =>
    (right: ReconcileRequest): ReconcileRequest => {
      const rows = new Map(
        right.table.rows.map((row) => [row, { ...row, column: row.column.with(place, version) }]),
      );
      const moved = <T>(map: ReadonlyMap<(typeof right.table.rows)[number], T>) =>
        new Map([...map].map(([row, value]) => [rows.get(row)!, value]));
      return {
        ...right,
        table: { ...right.table, rows: [...rows.values()] },
        versions: moved(right.versions),
        local: moved(right.local),
      };
    };

  it('must list honest banks as they are', () => {
    for (const version of [0, 1])
      expect(judge({ request: withColumn(1, version) })).toContain(
        `result: epoch 0: the table has ${keyName} differently from what honest banks hold`,
      );
  });

  it('may list any version for a Byzantine bank, because its claims count as its data', () => {
    // The Byzantine bank says that it holds what north does, or nothing.
    const claims = (right: ReconcileRequest): ReconcileRequest =>
      withColumn(3, right.table.rows[0]!.column[0]!)(right);
    // The table shows the digests of the right column, of which other versions are opened.
    for (const request of [claims, withColumn(3, 0)]) {
      const alarms = judge({ request }).filter((alarm) => !alarm.endsWith('stay closed'));
      expect(alarms).toEqual([]);
    }
  });

  it('must conceal nothing', () => {
    const request = (right: ReconcileRequest): ReconcileRequest => ({
      ...right,
      table: { ...right.table, rows: [] },
      versions: new Map(),
      local: new Map(),
    });
    expect(judge({ request })).toContain(`result: epoch 0: the table conceals ${keyName}`);
  });
});

describe('opening a record', () => {
  const disclosed = (bank: number, id: bigint): Output => ({
    type: 'disclosed',
    epoch: 0,
    to: null,
    keyDigest: entry(bank, id).keyDigest,
  });
  const send = (message: unknown) => (checker: InvariantChecker) =>
    checker.onMessage(0, 1, message as Message);
  const release = send({ type: 'release', epoch: 0, slices: [] });
  const slot = { view: 0, index: 0 };
  const dealing = { signature: new Uint8Array(64) };
  const slicesFor = (index: number) =>
    send({ type: 'slices', epoch: 0, slot, dispersal: dealing, envelope: { slice: { index } } });

  it('is allowed for a disputed key after agreement', () => {
    expect(judge({ late: (checker) => checker.onOutput(0, disclosed(0, 2n)) })).toEqual([]);
    expect(judge({ late: release })).toEqual([]);
    expect(judge({ early: slicesFor(1) })).toEqual([]);
  });

  it('is a leak before the inputs are agreed', () => {
    expect(judge({ early: release })).toEqual([
      'confidentiality: epoch 0: north released slices before the inputs were agreed',
    ]);
    expect(judge({ early: (checker) => checker.onOutput(0, disclosed(0, 2n)) })).toEqual([
      'confidentiality: epoch 0: north opened a record before the inputs were agreed',
    ]);
  });

  it('is a leak if the key is not disputed or is beyond the rate limit', () => {
    const leak = 'confidentiality: epoch 0: north opened a record that it was not required to open';
    expect(judge({ late: (checker) => checker.onOutput(0, disclosed(0, 1n)) })).toEqual([leak]);
    const late = (checker: InvariantChecker) => checker.onOutput(0, disclosed(0, 2n));
    expect(judge({ late, rows: () => [UNANIMOUS], facts: { rateLimit: 0 } })).toEqual([leak]);
  });

  it('is a leak by the third holder of a version, where two suffice', () => {
    const datasets = [...DATASETS.slice(0, 1), DATASETS[0]!, DATASETS[0]!, DATASETS[3]!];
    const alike = [...datasets.slice(0, 1), dataset(COMMON), DATASETS[0]!, DATASETS[3]!];
    const rows = () => [UNANIMOUS, entry(0, 2n)];
    // Three of four settle it: nobody opens anything.
    expect(judge({ datasets, rows, late: (checker) => checker.onOutput(0, disclosed(0, 2n)) })).toHaveLength(
      1,
    );
    expect(
      judge({ datasets: alike, rows, late: (checker) => checker.onOutput(2, disclosed(0, 2n)) }),
    ).toEqual([]);
    expect(
      judge({ datasets: alike, rows, late: (checker) => checker.onOutput(1, disclosed(0, 2n)) }),
    ).toHaveLength(1);
  });

  it("is a leak when a bank is dealt another bank's slice", () => {
    expect(judge({ early: slicesFor(2) })).toEqual([
      "confidentiality: epoch 0: north sent east another bank's slice",
    ]);
  });

  it('is not reported if a Byzantine bank does it', () => {
    const early = (checker: InvariantChecker) => {
      checker.onMessage(3, 1, {
        type: 'release',
        epoch: 0,
        slices: [],
      } as unknown as Message);
      checker.onOutput(3, disclosed(3, 2n));
    };
    expect(judge({ early })).toEqual([]);
  });
});

describe('slots', () => {
  const drafts = (from: number, count: number) => (checker: InvariantChecker) => {
    for (let index = 0; index < count; index++) {
      const message = {
        type: 'draft',
        draft: { header: { epoch: 0, slot: { view: 0, index } }, commitments: [], openingSum: [] },
        inclusionRequests: [],
      };
      checker.onMessage(from, 1, message as unknown as Message);
    }
  };

  it('are at most four under an honest leader with one Byzantine bank, and one with none', () => {
    expect(judge({ early: drafts(0, 4) })).toEqual([]);
    const none = { honest: [0, 1, 2, 3] };
    expect(judge({ facts: none, early: drafts(0, 1) })).not.toContainEqual(expect.stringContaining('slots'));
    expect(judge({ facts: none, early: drafts(0, 2) })).toContain(
      'termination: epoch 0: honest north used 2 slots of view 0, where 1 suffice',
    );
  });

  it('follow one another under an honest leader', () => {
    const apart = (from: number) => (checker: InvariantChecker) => {
      for (const index of [0, 2]) {
        const draft = { header: { epoch: 0, slot: { view: 0, index } }, commitments: [], openingSum: [] };
        checker.onMessage(from, 1, { type: 'draft', draft, inclusionRequests: [] } as unknown as Message);
      }
    };
    expect(judge({ early: apart(0) })).toEqual([
      'termination: epoch 0: honest north left out slots of view 0',
    ]);
    expect(judge({ early: apart(3) })).toEqual([]);
    expect(judge({ facts: { timely: false }, early: apart(0) })).toEqual([]);
  });

  it('are counted for drafts, proposals and reproposals', () => {
    const early = (checker: InvariantChecker) => {
      drafts(0, 1)(checker);
      const header = { epoch: 0 };
      const slot = { view: 0, index: 1 };
      for (const what of [
        { type: 'proposal', header },
        { type: 'reproposal', contents: { draft: { header } } },
      ])
        checker.onMessage(0, 1, { ...what, slot } as unknown as Message);
    };
    expect(judge({ facts: { honest: [0, 1, 2, 3] }, early })).toContainEqual(
      expect.stringContaining('used 2 slots'),
    );
  });

  it('must not exceed the last slot of a view, even if messages are late', () => {
    expect(judge({ facts: { timely: false }, early: drafts(0, 5) })).toEqual([
      'termination: epoch 0: slot 4 of view 0, where 3 is the last',
    ]);
    expect(judge({ early: drafts(3, 9) })).toEqual([]);
  });
});

describe('statistics', () => {
  const figures = (bank: number): bigint[] => {
    const numbers = (f: number) => DATASETS[bank]!.entries.map(({ values }) => values[f] as bigint);
    const sum = (all: readonly bigint[]) => all.reduce((a, b) => a + b, 0n);
    return [2, 3].flatMap((f) => [2n, sum(numbers(f)), sum(numbers(f).map((x) => x * x))]);
  };
  const opened =
    (banks: readonly number[], totals: readonly bigint[]) =>
    (right: ReconcileRequest): ReconcileRequest => ({
      ...right,
      statistics: { banks: banks.map((bank) => right.banks[bank]!), totals },
    });
  const total = (banks: readonly number[]) =>
    figures(0).map((_, f) => banks.reduce((sum, bank) => sum + figures(bank)[f]!, 0n));

  it('raise no alarm when they are those of the datasets', () => {
    expect(judge({ request: opened([0, 1, 2], total([0, 1, 2])) })).toEqual([]);
    expect(judge({ request: opened([0, 1], total([0, 1])) })).toEqual([]);
  });

  it('are false when totals of honest banks are not their sums', () => {
    const wrong = total([0, 1, 2]).with(1, 7n);
    expect(judge({ request: opened([0, 1, 2], wrong) })).toContain(
      'result: epoch 0: north was given false totals of honest banks',
    );
  });

  it('may have any values if they include a Byzantine bank', () => {
    expect(judge({ request: opened([0, 3], [1n, 2n, 3n, 4n, 5n, 6n]) })).toEqual([]);
  });
});
