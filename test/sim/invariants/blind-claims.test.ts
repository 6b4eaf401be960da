import { expect, it } from 'vitest';
import { compareBytes } from '../../../src/crypto/encoding/bytes.js';
import { tagOf } from '../../../src/protocol/model/conflict/blind-claims.js';
import { SketchKey } from '../../../src/protocol/model/sketch/sketch-key.js';
import type { InclusionRequestMessage } from '../../../src/protocol/wire/messages.js';
import { provenByTag } from '../../../src/sim/invariants/blind-claims.js';
import { sampleDataset } from '../../protocol/fixtures/network.js';

it('a tag proves its keys to the checker only if it has their digests, and names its sender', () => {
  const sketchKey = new Uint8Array(32).fill(7);
  const key = new SketchKey(sketchKey);
  const receiver = sampleDataset({}, 4);
  const claimed = receiver.entries
    .slice(0, 2)
    .map(({ keyDigest }) => ({ keyDigest, id: key.keyId(keyDigest) }))
    .sort((a, b) => compareBytes(a.id, b.id));
  const ids = claimed.map(({ id }) => id);
  const digests = claimed.map(({ keyDigest }) => keyDigest);
  const proven = (tag: Uint8Array) =>
    provenByTag({ rows: ids, tag } as unknown as InclusionRequestMessage, 3, sketchKey, receiver);

  expect(proven(tagOf(sketchKey, digests, 3)).map(({ keyDigest }) => keyDigest)).toEqual(digests);
  expect(proven(tagOf(sketchKey, ids, 3))).toEqual([]);
  expect(proven(tagOf(sketchKey, digests, 2))).toEqual([]);
});
