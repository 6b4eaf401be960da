import { expect, it } from 'vitest';
import { explainFields } from '../../../../src/protocol/model/outcome/explanations.js';
import { reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import { intern } from '../../../../src/protocol/model/outcome/request.js';
import { account, VOTE } from './outcome-fixture.js';
import { requestOf } from './reconcile-fixture.js';

const IDS = [1, 2, 3, 4, 5, 6];
const outcomeOf = (faults: number, owners: ((id: number) => string)[]) => {
  const tables = owners.map((ownerOf) => IDS.map((id) => account(id, ownerOf(id))));
  return reconcileByRules(requestOf(VOTE, faults, tables, { opened: () => true }));
};
const right = (id: number) => `owner ${id}`;
const wrong = (id: number) => `other ${id}`;

it.each([
  ['disputed', 0, [right, wrong]],
  ['settled', 1, [right, right, right, wrong]],
  ['disputed', 1, [right, right, right, wrong, wrong, wrong]],
])(
  '%s keys with the same votes share one list of decisions, but have their own values (f = %i)',
  (keyClass, faults, owners) => {
    const { explanations } = outcomeOf(faults, owners);
    expect(explanations.map((each) => each.class)).toEqual(IDS.map(() => keyClass));
    expect(new Set(explanations.map(({ fields }) => fields)).size).toBe(1);
    for (const each of explanations) {
      const valueIn = (name: string) => explainFields(VOTE, each).find(({ field }) => field === name)!.value;
      expect(valueIn('balance')).toBe(100n * (valueIn('id') as bigint));
    }
  },
);

it('keys on which different banks dissent do not share their decisions', () => {
  const owners = [0, 1, 2].map((bank) => (id: number) => (id % 3 === bank ? wrong(id) : right(id)));
  const { explanations } = outcomeOf(0, owners);
  expect(explanations).toHaveLength(IDS.length);
  for (const { values, fields } of explanations)
    expect(fields[1]).toMatchObject({ field: 'owner', dissenters: [`bank-${Number(values[0]) % 3}`] });
});

it('forgets interned values once there are many, so that random differences do not fill the memory', () => {
  const request = requestOf(VOTE, 0, [[], []]);
  const first = intern(request, [0]);
  expect(intern(request, [0])).toBe(first);
  for (let i = 1; i <= 1024; i++) intern(request, [i]);
  expect(intern(request, [0])).not.toBe(first);
});
