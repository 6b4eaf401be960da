import { expect, it } from 'vitest';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { changesAgainstBase } from '../../../src/data/base/claims.js';
import { claimsRoot } from '../../../src/protocol/model/sketch/numbered-claims.js';
import { datasetOf, schema, sealed } from '../../node/records/tables.js';

it('an outsider who knows the seals and guesses the one change cannot recompute the digest of the claims', () => {
  const { empty } = memoryBases({ schema, oprf: null });
  const claims = changesAgainstBase(
    sealed(empty, datasetOf({ 1: 'a', 2: 'b' })),
    datasetOf({ 1: 'a', 2: 'c' }),
  );
  const fromSeal = { ...empty, summary: claims.base.summary } as typeof empty;
  expect(claimsRoot({ ...claims, base: fromSeal })).not.toEqual(claimsRoot(claims));
  expect(claims.base.blinding).not.toEqual(claims.base.summary.root);
});
