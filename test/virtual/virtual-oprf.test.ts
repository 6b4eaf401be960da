import { expect, it } from 'vitest';
import { verifyOprfTranscript } from '../../src/protocol/model/oprf/transcript.js';
import { setUpReconcile } from '../../src/virtual/options.js';
import { runLocally } from '../../src/virtual/run-locally.js';
import { localTranscript } from '../../src/virtual/virtual-oprf.js';
import { datasetOf, FOUNDED, suite } from '../node/oprf/fixture.js';

/** Makes a dry run in which four banks have the same records, and buckets of 20 tokens. */
async function recordOf(size: number) {
  const datasets = [...'abcd'].map((id) => ({ id, dataset: datasetOf(size) }));
  const setup = await setUpReconcile({
    schema: FOUNDED.manifest.schema,
    datasets,
    seed: 1,
    profile: 'private',
  });
  const limited = { ...setup, oprfLimits: { allowances: [5, 5, 5, 5] } };
  return (await runLocally(limited, setup.banks, { clock: () => 0 })).record;
}

it('gives every bank the same outputs for the same records', async () => {
  const { datasets, oprf } = await recordOf(2);
  const digests = datasets.map(({ entries }) => entries.map(({ digest }) => digest));
  expect(digests).toEqual(digests.map(() => digests[0]));
  expect(digests[0]).not.toContainEqual(datasetOf(2).entries[0]!.digest);
  expect(oprf!.got).toEqual([4, 4, 4, 4]);
});

it('fails, and does not wait for ever, if the allowances cannot pay for a dataset', async () => {
  await expect(recordOf(11)).rejects.toThrow('allowances');
});

it('makes a transcript that verifies', () => {
  const digest = new Uint8Array(32).fill(7);
  expect(verifyOprfTranscript(FOUNDED.manifest, localTranscript(FOUNDED, suite, digest)).input).toEqual(
    digest,
  );
});
