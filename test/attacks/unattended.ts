// Ways in which an owner's word could harm bank a if a program applied it, beside their harmless neighbours.

import { type Correction, Dataset } from '../../src/index.js';
import type { EpochResult } from '../../src/node/index.js';
import { defineAdversary } from '../../src/sim/index.js';
import { ensure } from './attack.js';
import { type Account, accountsOf, BANKS, Directory, ensureEntries, entriesOf } from './directory.js';

const TEN_EACH = BANKS.flatMap((bank) => accountsOf(bank, 10));
const BLOCKED = { state: 'blocked' };
const MASTER = { masterTable: true, minRows: 0 };

const laterResult = (): Promise<void> =>
  Directory.run({ rows: TEN_EACH }, async (directory) => {
    await directory.night();
    directory.put('b', accountsOf('b', 1, BLOCKED));
    const kept = await directory.night();
    await ensureEntries(kept, { 'b update applied': 1 });

    directory.put('b', accountsOf('b', 1));
    await ensureEntries(await directory.night(), {});
    const reread = await directory.consortium.banks.a!.result(kept.epoch);
    for (const result of [reread, kept]) await ensureEntries(result, { 'b update outdated': 1 });
    const { corrections, overwrites } = reread.correctionCounts!;
    ensure(corrections === 0 && overwrites === 1, 'the counts are those of a latest result');
  });

const agedOut = (masterTable: boolean, expected: string): Promise<void> =>
  Directory.run({ rows: TEN_EACH, config: { masterTable } }, async (directory) => {
    await directory.night();
    directory.drop('b', accountsOf('b', 2));
    await ensureEntries(await directory.night(), { [expected]: 2 });
  });

/** Each owner's deletes are few beside the whole table. */
const cutExports = (
  sizes: readonly number[],
  deletes: readonly number[],
  expected: Record<string, number>,
) => {
  const owners = BANKS.slice(1);
  const rows = [...accountsOf('a', 600), ...owners.flatMap((owner, i) => accountsOf(owner, sizes[i]!))];
  return Directory.run({ rows, config: MASTER }, async (directory) => {
    await directory.night();
    for (const [i, owner] of owners.entries()) directory.drop(owner, accountsOf(owner, deletes[i]!));
    await ensureEntries(await directory.night(), expected);
  });
};

const slicedDeletes = (): Promise<void> =>
  Directory.run(
    { rows: TEN_EACH, config: MASTER, parameters: { disclosureRateLimit: 4 } },
    async (directory) => {
      await directory.night();
      directory.drop('b', accountsOf('b', 10));
      directory.drop('c', accountsOf('c', 1));
      const other = { 'c delete applied': 1 };
      // The earlier slices are unresolved while their owner is pending.
      await ensureEntries(await directory.night(), { 'b delete pending': 4, ...other });
      await ensureEntries(await directory.night(), { 'b delete pending': 4, ...other });
      await ensureEntries(await directory.night(), { 'b delete many-deletes': 10, ...other });
    },
  );

const removedFlood = (): Promise<void> =>
  Directory.run(
    { rows: [...accountsOf('b', 2), ...accountsOf('d', 50)], config: MASTER },
    async (directory) => {
      await directory.night();
      directory.drop('d', accountsOf('d', 50));
      directory.put('a', accountsOf('nobody', 3));
      directory.put('b', accountsOf('b', 1, BLOCKED));
      const expected = {
        'b update applied': 1,
        'd delete many-deletes': 50,
        'nobody delete many-deletes': 3,
      };
      await ensureEntries(await directory.night(), expected);
      await ensureEntries(await directory.night(), expected);
    },
  );

const lookAlikes = (): Promise<void> =>
  Directory.run({ rows: TEN_EACH }, async (directory) => {
    await directory.night();
    const twins = ['\u00c5sa', 'A\u030asa', 'Asa\0'].map((id) => ['d', id, 'open']);
    const adversary = defineAdversary({
      name: 'look-alikes',
      records: ({ schema, entries }) =>
        Dataset.fromRecords(schema, [...entries.map(({ values }) => values), ...twins]),
    });
    directory.consortium.makeByzantine('d', adversary);
    directory.put('b', accountsOf('b', 1, BLOCKED));
    const expected = { 'b update applied': 1, 'd insert applied': 1, 'd insert spelling': 2 };
    await ensureEntries(await directory.night(), expected);
  });

/** The bank keeps the notes on which the owner abstains, and all texts together exceed the size of a record. */
const longRow = (): Promise<void> => {
  const text = { type: 'string', maxLength: 16_384 };
  const note = { ...text, optional: true, empty: 'abstain' };
  const fields = { state: text, first: note, second: note, third: note };
  const long = 'x'.repeat(text.maxLength);
  const rows = [...TEN_EACH, ...accountsOf('b', 1, { first: long, second: long, third: long })];
  return Directory.run({ rows, fields }, async (directory) => {
    await directory.night();
    directory.put('b', accountsOf('b', 2, { state: long }));
    await ensureEntries(await directory.night(), { 'b update applied': 1, 'b update spelling': 1 });
  });
};

const respelledKeys = (): Promise<void> => {
  const row = (home: string, id: string) => [{ home, id, state: 'open' }];
  const rows = [...TEN_EACH, ...row('b', 'ab'), ...row('c', 'x')];
  const owners = { a: ['a'], b: ['b'], c: ['c'], d: ['d', 'C'] };
  return Directory.run({ rows, owners, config: MASTER }, async (directory) => {
    await directory.night();
    directory.drop('b', row('b', 'ab'));
    directory.put('b', row('b', 'AB'));
    directory.drop('c', row('c', 'x'));
    directory.put('d', row('C', 'x'));
    const held = { 'b delete spelling': 1, 'b insert spelling': 1 };
    await ensureEntries(await directory.night(), { ...held, 'c delete applied': 1, 'C insert applied': 1 });
  });
};

const restoredOwner = (): Promise<void> => {
  const fields = {
    state: { type: 'string', resolve: { latest: 'day' } },
    day: { type: 'date', optional: true, empty: 'abstain' },
  };
  const rows = BANKS.flatMap((bank) => accountsOf(bank, 2, { day: '2030-01-02' }));
  return Directory.run({ rows, fields }, async (directory) => {
    await directory.night();
    for (const [owner, day] of Object.entries({ b: '2030-01-01', c: '2030-01-02', d: null })) {
      directory.put(owner, accountsOf(owner, 1, { ...BLOCKED, day }));
    }
    const expected = { 'b update older-date': 1, 'c update applied': 1, 'd update older-date': 1 };
    await ensureEntries(await directory.night(), expected);
  });
};

const ownEdit = (): Promise<void> => {
  const rows = BANKS.flatMap((bank) => accountsOf(bank, 3, { limit: 100 }));
  return Directory.run({ rows, fields: { limit: { type: 'integer' } } }, async (directory) => {
    await directory.night();
    directory.put('a', accountsOf('b', 1, { limit: 5 }));
    await directory.night();
    directory.put('b', accountsOf('b', 1, { ...BLOCKED, limit: 100 }));
    const result = await directory.night();
    await ensureEntries(result, { 'b update standing': 1 });
    const [{ decidedBy, ownFields, agreed }] = (await entriesOf(result)) as [Correction];
    const told = `${decidedBy} sets ${Object.keys(agreed!)}, of which the bank changed ${ownFields}`;
    ensure(told === 'owner sets state,limit, of which the bank changed limit', told);
  });
};

const emptyStart = (): Promise<void> =>
  Directory.run({ rows: [] }, async (directory) => {
    for (const bank of BANKS) directory.put(bank, accountsOf(bank, 2));
    const expected = { 'b insert standing': 2, 'c insert standing': 2, 'd insert standing': 2 };
    for (let night = 0; night < 2; night++) await ensureEntries(await directory.night(), expected);
  });

/** The first epoch names a break by its OPRF output, and the second by the plain digest of its key. */
const renamedBreaks = (): Promise<void> =>
  Directory.run(
    { rows: BANKS.flatMap((bank) => accountsOf(bank, 2)), profile: 'private' },
    async (directory) => {
      directory.put('a', [...accountsOf('b', 1, BLOCKED), ...accountsOf('c', 3)]);
      await directory.night();
      const entries = await entriesOf(await directory.night());
      const told = entries.map(({ type, standing, since }) => `${type} ${standing} ${since}`).sort();
      ensure(told.join() === 'delete unknown 0,update unknown 0', `the entries are ${told}`);
    },
  );

const toleratedCopy = (): Promise<void> => {
  const rows = BANKS.flatMap((bank) => accountsOf(bank, 2, { rate: 0 }));
  return Directory.run({ rows, fields: { rate: { type: 'integer', tolerance: '1' } } }, async (directory) => {
    await directory.night();
    directory.put('b', accountsOf('b', 1, { rate: 1 }));
    await ensureEntries(await directory.night(), {});
    directory.put('b', accountsOf('b', 1, { rate: 5 }));
    await ensureEntries(await directory.night(), { 'b update applied': 1 });
  });
};

/** Rejects unless the entries are these, each as its key, its reason, its standing and its own fields. */
async function ensureStandings(result: EpochResult, expected: readonly string[]): Promise<void> {
  const told = (await entriesOf(result)).map(({ key, heldBack, standing, ownFields }) =>
    [`${key.home}${key.id}`, heldBack ?? 'applied', standing, ...ownFields].join(' '),
  );
  ensure(told.sort().join('; ') === expected.join('; '), `the entries are ${told.join('; ')}`);
}

const version = (owner: string, number: number): Account[] => accountsOf(owner, 1, { state: `v${number}` });

/** The bank applies b's second version late, returns to c's from the third, and invents one of d's row. */
const lateCorrection = (): Promise<void> =>
  Directory.run({ rows: TEN_EACH }, async (directory) => {
    await directory.night();
    for (const owner of 'bcd') directory.put(owner, version(owner, 2));
    await directory.night();
    for (const owner of 'bcd') directory.put(owner, version(owner, 3));
    directory.put('a', version('c', 3));
    await directory.night(() => directory.put('a', version('b', 2)));

    directory.put('a', [...version('c', 2), ...version('d', 9)]);
    const expected = ['b0 applied behind', 'c0 standing own state', 'd0 standing own state'];
    for (let night = 0; night < 2; night++) await ensureStandings(await directory.night(), expected);
  });

/** The bank takes b's row from the first epoch and c's from the one that it misses, and invents d's. */
const filledCopy = (): Promise<void> =>
  Directory.run({ rows: [] }, async (directory) => {
    for (const bank of BANKS) directory.put(bank, version(bank, 1));
    await directory.night();
    directory.put('a', version('b', 1));
    for (const owner of 'bc') directory.put(owner, version(owner, 2));
    await directory.missedNight();

    directory.put('c', version('c', 3));
    directory.put('a', [...version('c', 2), ...version('d', 9)]);
    const expected = ['b0 applied behind', 'c0 applied behind', 'd0 standing own state'];
    for (let night = 0; night < 2; night++) await ensureStandings(await directory.night(), expected);
  });

/** The row has no owner, so the first epoch does not show whether the bank lagged or had changed it. */
const approvedVote = (): Promise<void> =>
  Directory.run({ rows: [...TEN_EACH, ...version('x', 1)] }, async (directory) => {
    directory.put('a', version('x', 0));
    await directory.night();
    directory.put('a', version('x', 1));
    for (const bank of 'bcd') directory.put(bank, version('x', 2));
    await ensureStandings(await directory.night(), ['x0 vote unknown']);
  });

const editedAmongDeletes = (reason: string, parameters = {}): Promise<void> =>
  Directory.run({ rows: TEN_EACH, config: MASTER, parameters }, async (directory) => {
    await directory.night();
    directory.put('a', accountsOf('b', 10, BLOCKED).slice(0, 9));
    await directory.night();
    directory.drop('b', accountsOf('b', 10));
    const deletes = (await entriesOf(await directory.night())).filter(({ type }) => type === 'delete');
    ensure(deletes.length > 1, 'the deletes are missing');
    for (const { key, heldBack, standing, ownFields } of deletes) {
      const told = [heldBack, standing, ...ownFields].join(' ');
      ensure(told === `${reason} ${key.id === '9' ? 'behind' : 'own state'}`, `b${key.id} is ${told}`);
    }
  });

/** The attacks by title. Each rejects if an entry is in the wrong list, or is held back for the wrong reason. */
export const UNATTENDED_ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  'an owner takes its news back in a later epoch': laterResult,
  "rows age out of an owner's export": async () => {
    await agedOut(false, 'b delete no-master-table');
    await agedOut(true, 'b delete applied');
  },
  "an owner's export loses most of its rows": () =>
    cutExports([10, 10, 1], [6, 5, 0], { 'b delete many-deletes': 6, 'c delete applied': 5 }),
  "an owner's export loses many rows": () =>
    cutExports([300, 300, 1010], [101, 100, 101], {
      'b delete many-deletes': 101,
      'c delete applied': 100,
      'd delete applied': 101,
    }),
  'a mass delete arrives in slices': slicedDeletes,
  'one owner removes most of the table': removedFlood,
  'an owner seals one key in two spellings': lookAlikes,
  'an update would make a row too long': longRow,
  'owners respell keys': respelledKeys,
  'an owner restores a backup': restoredOwner,
  "the bank has edited an owner's row": ownEdit,
  "the bank has edited rows among an owner's many deletes": async () => {
    await editedAmongDeletes('many-deletes');
    await editedAmongDeletes('pending', { disclosureRateLimit: 4 });
  },
  'a correction is applied just after the next export': lateCorrection,
  'the bank fills its copy, and misses the next epoch': filledCopy,
  'the bank takes the first vote, and the others move on': approvedVote,
  'the banks start with only their own rows': emptyStart,
  'a break of the first epoch lasts under the private profile': renamedBreaks,
  'an owner moves within a tolerance, and then beyond it': toleratedCopy,
};
