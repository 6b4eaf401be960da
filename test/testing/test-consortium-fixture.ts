import { onTestFinished } from 'vitest';
import type { StateMachine } from '../../src/extensions/replication/core/operations/state-machine.js';
import { defineSchema } from '../../src/index.js';
import { createTestConsortium, type TestConsortiumOptions } from '../../src/testing/index.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  key: ['account'],
  absence: 'vote',
  fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
});
type Name = 'north' | 'south' | 'east' | 'west' | 'central';
export const BANKS: readonly Name[] = ['north', 'south', 'east', 'west'];
export const rowsWith = (balance: string) => [{ account: 1n, balance }];
export const machine: StateMachine = {
  kinds: { note: [1] },
  execute: (_, state, bank) => void state.set(bank, Uint8Array.of(1)),
};

export async function create(options: Partial<TestConsortiumOptions<typeof schema, Name>> = {}) {
  const consortium = await createTestConsortium({
    schema,
    banks: BANKS,
    records: rowsWith('1.00'),
    profile: 'shared',
    parameters: { statistics: 'none', delta: 100 },
    ...options,
  });
  onTestFinished(() => consortium.close());
  return consortium;
}

export async function all<T>(stream: AsyncIterable<T> | null): Promise<T[]> {
  const items = [];
  for await (const item of stream!) items.push(item);
  return items;
}
