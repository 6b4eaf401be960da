import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { MessageSizeChecker } from '../../../src/sim/invariants/amplification.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' } },
});
const datasets = [10, 20].map((size) =>
  Dataset.fromRecords(
    schema,
    Array.from({ length: size }, (_, i) => [BigInt(i)]),
  ),
);

function alarmsAt(messages: readonly Message[], baseRows = 0): string[] {
  const alarms: string[] = [];
  const facts = {
    ids: ['a', 'b'],
    faults: 0,
    schema,
    rateLimit: 16,
    honest: [0, 1],
    timely: true,
  };
  const alarm = (guarantee: string, what: string) => alarms.push(`${guarantee}: ${what}`);
  const checker = new MessageSizeChecker(facts, datasets, alarm, baseRows);
  for (const message of messages) checker.onMessage(0, 1, message);
  return alarms;
}

const common = (bytes: number) =>
  ({ type: 'common-sketch', symbols: new Uint8Array(bytes) }) as unknown as Message;
const records = (count: number) => ({ type: 'records', records: Array(count) }) as unknown as Message;
const refusal = (bytes: number) =>
  ({
    type: 'refusal',
    inclusionRequests: [{ rows: [], symbols: new Uint8Array(bytes) }],
  }) as unknown as Message;

describe('what an honest bank sends about twenty records', () => {
  it('may be as long as the list of those records, and may be repeated a few times', () => {
    expect(alarmsAt([common(24 * 20), records(40), records(40), refusal(512)])).toEqual([]);
  });

  it('is reported when it is longer', () => {
    expect(alarmsAt([common(24 * 20 + 1)])).toEqual([
      'bytes: a sends the common records in 481 bytes, where 480 suffice',
    ]);
    expect(alarmsAt([refusal(1e5)])).toEqual([
      expect.stringMatching(/^bytes: a sends an inclusion request in 100000 bytes/),
    ]);
  });

  it('may also list the removal of each row of the base, and no more', () => {
    expect(alarmsAt([common(24 * 50), common(24 * 50 + 1)], 30)).toEqual([
      'bytes: a sends the common records in 1201 bytes, where 1200 suffice',
    ]);
  });

  it('is reported when records go to one bank over and over', () => {
    expect(alarmsAt([records(40), records(40), records(1)])).toEqual([
      'bytes: a sends records to b in 81 records, where 80 suffice',
    ]);
  });
});
