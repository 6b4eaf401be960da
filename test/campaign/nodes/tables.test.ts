import { expect, it } from 'vitest';
import type { EpochResult } from '../../../src/node/bank/types.js';
import { ResultChecker, tableOf } from './tables.js';

it('a row may be missing only if links are slow and its own dispute was not opened', async () => {
  const rows = tableOf(1).filter(({ k }) => k !== 1);
  function check(checker: ResultChecker, k: number): Promise<string | null> {
    const breaks = [{ key: { k }, reason: 'its versions were not opened', sides: [{}, {}] }];
    const result = { state: 'complete', epoch: 1, changesSince: 0, rows, breaks };
    return checker.check(result as unknown as EpochResult, [1]);
  }
  expect(await check(new ResultChecker({ extraRows: 0 }), 1)).toBeNull();
  expect(await check(new ResultChecker({ extraRows: 0 }), 0)).toBe('has the rows 0,0 3,0');
  expect(await check(new ResultChecker(), 1)).toBe('has the rows 0,0 3,0');
});
