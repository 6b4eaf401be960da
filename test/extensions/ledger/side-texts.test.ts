import { expect, it } from 'vitest';
import { sideTexts } from '../../../src/extensions/ledger/export.js';

it.each([
  ['(existence)', 'none', ['present: a', 'none: b']],
  ['(existence)', 'other', ['agreed: a', 'other: b']],
  ['(record)', 'none', ['agreed: a', 'none: b']],
])('the sides of a break about %s, in which a bank holds %s, are %j', (field, holds, texts) => {
  const sides = [
    { banks: ['a'], holds: 'agreed', value: null },
    { banks: ['b'], holds, value: null },
  ];
  expect(sideTexts({ field, sides } as never)).toEqual(texts);
});
