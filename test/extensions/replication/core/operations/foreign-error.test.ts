import { expect, it } from 'vitest';
import {
  completeOperation,
  type OperationBatch,
} from '../../../../../src/extensions/replication/core/operations/operation.js';
import { executeBatch } from '../../../../../src/extensions/replication/core/operations/outcome.js';

/** Returns the outcome of an operation whose state machine throws this value. */
function outcomeAfter(thrown: unknown) {
  const execute = (): never => {
    throw thrown;
  };
  const operations = [completeOperation({ kind: 'any', payload: new Uint8Array(0) })];
  const batch = { bank: 0, number: 1, atomic: true, operations } as unknown as OperationBatch;
  const state = { get: () => null, scan: () => [], replace: () => null };
  return executeBatch(batch, state, { machine: { kinds: { any: [1] }, execute }, roles: null })[0];
}

it('a failure keeps its reason if the state machine imports another copy of the package', () => {
  const foreign = Object.assign(new Error(), { detail: { code: 'OPERATION_FAILED', reason: 'overdrawn' } });
  expect(outcomeAfter(foreign)).toEqual({ type: 'failed', code: 'overdrawn' });
  for (const other of [new Error('overdrawn'), null, undefined, { detail: null }])
    expect(outcomeAfter(other)).toEqual({ type: 'failed', code: 'exception' });
});
