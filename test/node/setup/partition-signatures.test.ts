import { expect, it, onTestFinished } from 'vitest';
import { manifestDigest } from '../../../src/consortium/manifest/manifest.js';
import { signatureDocument } from '../../../src/consortium/setup/setup-documents.js';
import { partition } from '../../../src/data/schema/partition.js';
import { exchangePartitions } from '../../../src/node/setup/partitions.js';
import { partitionBodies } from '../../../src/protocol/model/seal/partitions.js';
import { founded, KEYS, MANIFEST, until, World } from '../service/world.js';

const first = founded(KEYS.slice(0, 2), partition(MANIFEST.schema, 2)[0]!);
const digests = partitionBodies(first).map(manifestDigest);

/** Returns the list that a bank would send, with the signatures of `signer`. */
const listOf = (id: string, signer = 1) =>
  digests.map((consortiumId) =>
    signatureDocument({ id, consortiumId, signature: KEYS[signer]!.secrets.sign(consortiumId) }),
  );

/** Runs the round at bank a, which finds `list` as the file of bank b. */
function exchangeWith(list: object) {
  const folder = new World();
  onTestFinished(() => folder.remove());
  const send = (content: object) => folder.write('b.partitions.json', content);
  send(list);
  const statuses: string[] = [];
  const exchange = { bank: 'a', exchange: folder.path, onStatus: (line: string) => statuses.push(line) };
  return { manifests: exchangePartitions(first, exchange, KEYS[0]!.secrets), statuses, send };
}

it.each([
  ['lacks a partition', listOf('b').slice(0, 1)],
  ['has a signature too many', [...listOf('b'), ...listOf('b').slice(1)]],
  ['has the partitions in another order', listOf('b').reverse()],
  ['is that of another bank', listOf('a', 0)],
  ['is a single signature', listOf('b')[0]!],
])('a bank asks again for a list of signatures that %s, and accepts the right one', async (_, list) => {
  const { manifests, statuses, send } = exchangeWith(list);
  await until(() => statuses.length > 0);
  expect(statuses).toEqual([expect.stringContaining('Ask b for the file again')]);
  send(listOf('b'));
  expect((await manifests).map(({ consortiumId }) => consortiumId)).toEqual(digests);
});

it('a bank makes no manifests if a later partition was signed with other keys', async () => {
  const { manifests } = exchangeWith([listOf('b')[0], listOf('b', 2)[1]]);
  await expect(manifests).rejects.toThrow('the signature of b is not valid');
});
