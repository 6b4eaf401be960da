import { expectTypeOf, it } from 'vitest';
import { type ErrorCode, isConcordatError, type ReconcileOptions } from '../../src/index.js';
import type { OpenBankOptions } from '../../src/node/index.js';
import type { TestConsortiumOptions } from '../../src/testing/index.js';

it('a misspelt error code fails to compile', () => {
  isConcordatError(null, 'EPOCH_HALTED');
  // @ts-expect-error: there is no such code.
  isConcordatError(null, 'EPOCH_HALTD');
});

it('every onError receives an error with such a code', () => {
  type Listener = (ReconcileOptions | OpenBankOptions | TestConsortiumOptions)['onError'];
  expectTypeOf<Parameters<NonNullable<Listener>>[0]['code']>().toEqualTypeOf<ErrorCode>();
});
