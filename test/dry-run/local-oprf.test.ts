import { expect, it } from 'vitest';
import { evaluateLocally, localTranscript } from '../../src/dry-run/local-oprf.js';
import { verifyOprfTranscript } from '../../src/protocol/oprf/transcript.js';
import { datasetOf, FOUNDED, suite } from '../node/oprf/harness.js';

const host = { pause: async () => {}, onMessages() {} };
const datasetsOf = (size: number) => FOUNDED.secrets.map(() => datasetOf(size));

it('gives every bank the same outputs for the same records', async () => {
  const { datasets, oprf } = await evaluateLocally(FOUNDED, suite, datasetsOf(2), host);
  const digests = datasets.map(({ entries }) => entries.map(({ digest }) => digest));
  expect(digests).toEqual(digests.map(() => digests[0]));
  expect(digests[0]).not.toContainEqual(datasetOf(2).entries[0]!.digest);
  expect(oprf.got).toEqual([4, 4, 4, 4]);
});

it('fails, and does not wait for ever, if the allowances cannot pay for a dataset', async () => {
  await expect(evaluateLocally(FOUNDED, suite, datasetsOf(11), host)).rejects.toThrow('allowances');
});

it('makes a transcript that verifies', () => {
  const digest = new Uint8Array(32).fill(7);
  expect(verifyOprfTranscript(FOUNDED.manifest, localTranscript(FOUNDED, suite, digest)).input).toEqual(
    digest,
  );
});
