import { expect, it } from 'vitest';
import { MAX_LIST_BYTES, ResultFetcher } from '../../../../src/protocol/bank/sync/result-fetcher.js';
import { OFFER } from '../../../../src/protocol/wire/result-messages.js';

/** Lets the only peer offer a list just above the limit, and returns the refusal and the outputs. */
function offerLongList(disputed: number) {
  const outputs: unknown[] = [];
  const context = {
    manifest: { size: 4, faults: 1, parameters: { delta: 200 } },
    sender: { send: () => {} },
    outbox: { timer: () => {}, output: (output: unknown) => outputs.push(output) },
  };
  const fetcher = new ResultFetcher(context as never, null as never, () => 1);
  const seal = { header: { epoch: 0, inputs: [0, 1, 2] }, totals: { settled: 0, disputed, unvouched: 0 } };
  fetcher.begin({ seal: seal as never, hasList: false }, [1]);
  const offer = { epoch: 0, part: OFFER, length: MAX_LIST_BYTES + 1, resolution: null };
  return { refusal: fetcher.onPart(1, { ...offer, bytes: new Uint8Array(0) }), outputs };
}

it('counts the offer of a list that is too long to fetch as an answer', () => {
  expect(offerLongList(200_000)).toMatchObject({
    refusal: null,
    outputs: [{ result: null, answers: [{ peer: 1 }], failed: [] }],
  });
});

it('refuses a length that the seal rules out', () => {
  expect(offerLongList(1)).toMatchObject({
    refusal: 'result-part-invalid',
    outputs: [{ result: null, answers: [], failed: [1] }],
  });
});
