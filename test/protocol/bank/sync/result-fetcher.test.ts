import { expect, it } from 'vitest';
import { listOf, NOTE_BYTES, ScriptedFetcher } from '../../../node/fetching/scripted-fetcher.js';

const MIB = 2 ** 20;

it('fetches a list above 32 MiB from a single peer', () => {
  const count = 2100;
  const script = new ScriptedFetcher(count, listOf(count));
  expect(script.serve()).toBeGreaterThan(32 * MIB);
  script.storeBase(0);
  const [end] = script.outputs;
  expect(end?.type === 'result-round' && end.result?.list.rows.length).toBe(count);
});

it('refuses a length that the seal and the schema rule out', () => {
  const script = new ScriptedFetcher(1);
  expect(script.offer(5 * NOTE_BYTES)).toBe('result-part-invalid');
  expect(script.outputs).toMatchObject([{ result: null, answers: [], failed: [1] }]);
});

it('fetches the base first if only its rows can explain a length', () => {
  // Three inputs can have opened 48 MiB.
  const script = new ScriptedFetcher(10_000);
  expect(script.offer(100 * MIB)).toBeNull();
  expect([script.requests.length, script.fetcher.awaitedBase !== null]).toEqual([1, true]);
  script.storeBase(NOTE_BYTES);
  expect(script.requests).toMatchObject([{ part: 0 }, { part: 1 }]);
});
