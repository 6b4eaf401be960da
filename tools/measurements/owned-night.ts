// One night of a directory of accounts in which only the owners have changed rows.

import { brotliCompressSync } from 'node:zlib';
import { Dataset, parseSchema } from '../../src/index.js';
import { Simulation } from '../../src/sim/index.js';
import { Random } from '../../src/virtual/random.js';

const ROWS = 2000;
const text = { type: 'string' };
const schema = parseSchema({
  name: 'directory',
  version: 1,
  absence: 'vote',
  key: ['iban'],
  owner: { field: 'iban', from: 5, to: 12 },
  fields: {
    iban: text,
    name: text,
    bic: text,
    limit: { type: 'decimal', scale: 2 },
    updated: { type: 'timestamp' },
  },
});

/**
 * Returns the bytes of that night's epoch under `guarded`, and those of each owner sending its changed rows to all
 * others as CSV, compressed with brotli.
 * @throws if a change is not sealed
 */
export async function ownedNight(
  banks: number,
  changes: number,
): Promise<{ bytes: number; broadcast: number }> {
  const random = new Random(1);
  const draw = (count: number, from: string) =>
    Array.from({ length: count }, () => from[random.int(from.length)]).join('');
  const digits = (count: number) => draw(count, '0123456789');
  const word = () =>
    draw(1, 'BDFGHKLMRSW') + Array.from({ length: 3 }, () => draw(1, 'aeiou') + draw(1, 'dlmnrst')).join('');
  const details = (day: number) => ({
    bic: `${draw(4, 'ABCDEFGHIKLMNOPRSTUVW')}DE${draw(2, 'FHM23')}`,
    limit: `${draw(1, '123456789')}${digits(3)}00.00`,
    updated: new Date(Date.UTC(2030, 0, day, 0, 0, Number(digits(5)) % 86_400)).toISOString(),
  });

  const names = Array.from({ length: banks }, (_, bank) => `bank-${bank}`);
  const codes = names.map(() => digits(8));
  const rows = Array.from({ length: ROWS }, (_, i) => ({
    iban: `DE${digits(2)}${codes[i % banks]}${digits(10)}`,
    name: `${word()} ${word()}`,
    ...details(1),
  }));
  const changed = rows.slice(0, changes).map((row) => ({ ...row, ...details(2) }));
  const datasetsWith = (news: typeof changed) =>
    Object.fromEntries(
      names.map((name, bank) => [
        name,
        Dataset.fromObjects(
          schema,
          rows.map((row, i) => (i % banks === bank && news[i]) || row),
        ),
      ]),
    );

  const owners = Object.fromEntries(names.map((name, bank) => [name, [codes[bank]!]]));
  const simulation = await Simulation.create({
    schema,
    owners,
    datasets: datasetsWith([]),
    profile: 'guarded',
    seed: 1,
  });
  simulation.runEpoch();
  const result = simulation.runEpoch(datasetsWith(changed));
  const sealed = new Map(result.rows.map(({ iban, bic }) => [iban, bic]));
  if (changed.some(({ iban, bic }) => sealed.get(iban) !== bic)) throw new Error('A change was not sealed.');

  const csvs = names.map((_, bank) =>
    changed
      .filter((_, i) => i % banks === bank)
      .map((row) => Object.values(row).join())
      .join('\n'),
  );
  const broadcast = csvs.reduce((sum, csv) => sum + (banks - 1) * brotliCompressSync(csv).length, 0);
  return { bytes: result.report.byEpoch.at(-1)!.bytes.total, broadcast };
}
