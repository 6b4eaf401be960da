import { describe, expect, it } from 'vitest';
import { dryRun } from '../../../src/cli/dry-run.js';
import { defineSchema } from '../../../src/index.js';

/** Reconciles a column `fee`, which each bank gives as cells between spaces, with `-` for an empty one. */
async function causeOf(columns: readonly string[]) {
  const fields = {
    id: { type: 'integer' },
    name: { type: 'string' },
    fee: { type: 'integer', optional: true },
  } as const;
  const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['id'], fields });
  const datasets = columns.map((column, bank) => ({
    id: `bank-${bank}`,
    dataset: column.split(' ').flatMap((cell, id) => {
      const row = { id: String(id), name: 'Ada', fee: cell === '-' ? null : cell };
      return cell === 'absent' ? [] : row;
    }),
  }));
  return (await dryRun({ schema, datasets, seed: 1 } as never)).disputeCause;
}

const FULL = '1 2 3 4 5 6';
const BLANK = '- - - - - -';

describe('the field behind most disputes', () => {
  it.each([
    ['one of two banks never fills it', [FULL, BLANK], ['bank-1']],
    [
      'three of six banks never fill it',
      [BLANK, FULL, BLANK, FULL, FULL, BLANK],
      ['bank-0', 'bank-2', 'bank-5'],
    ],
    ['one of three banks never fills it, and the others differ', [FULL, '7 7 7 7 7 7', BLANK], ['bank-2']],
    ['a bank fills it in one disputed row', [FULL, '- - - - - 9'], []],
    ['two banks leave it empty in turn', ['1 - 3 - 5 -', '- 2 - 4 - 6'], []],
    ['a bank lacks one of the rows', [FULL, '7 7 7 7 7 7', '- - - - - absent'], []],
  ])('names the banks at which it is always empty if %s', async (_, columns, emptyAt) => {
    expect(await causeOf(columns)).toEqual({ field: 'fee', keys: 6, emptyAt });
  });

  it('counts only the rows that differ', async () => {
    expect(await causeOf([FULL, '- - - - - 6'])).toEqual({ field: 'fee', keys: 5, emptyAt: ['bank-1'] });
  });

  it.each([
    ['fewer than five rows differ', ['1 2 3 4', '- - - -']],
    ['only half of the rows differ', [`${FULL} ${BLANK}`, `${BLANK} ${BLANK}`]],
  ])('is not named if %s', async (_, columns) => {
    expect(await causeOf(columns)).toBeNull();
  });
});
