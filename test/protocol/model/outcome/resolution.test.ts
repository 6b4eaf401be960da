import { expect, it } from 'vitest';
import { Dataset } from '../../../../src/data/records/dataset.js';
import { reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import { answerSalt, callOf } from '../../../../src/protocol/model/outcome/resolution.js';
import { requestFor, schema, split } from './decide-fixture.js';

const request = { ...requestFor(split), hasFunction: true };

it('derives the salt of an answer from the list’s secret, which outsiders lack', () => {
  const outcome = reconcileByRules(request);
  const secret = outcome.list.secret.map((byte) => byte ^ 1);
  expect(answerSalt({ ...outcome, list: { ...outcome.list, secret } })).not.toEqual(answerSalt(outcome));
  expect(answerSalt(outcome)).not.toEqual(outcome.list.secret);
});

it.each([0, 2])('withholds version %i from the function if it has another key with a colliding id', (at) => {
  const row = request.table.rows[0]!;
  const versions = request.versions.get(row)!;
  const colliding = Dataset.fromRecords(schema, [[2n, 'Eve', 5n, null, null]]).entries[0]!;
  const attacked = { ...request, versions: new Map([[row, versions.with(at, colliding)]]) };
  const { keys } = callOf(0, { request: attacked, outcome: reconcileByRules(attacked) });
  expect(keys).toHaveLength(1);
  expect(keys[0]!.versions).toEqual(versions.map((entry, i) => (i === at ? null : entry!.values)));
});
