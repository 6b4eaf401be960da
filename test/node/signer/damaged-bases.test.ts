import { expect, it, onTestFinished, vi } from 'vitest';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { epochRequestCodec } from '../../../src/node/host/signer-requests.js';
import { LocalSigner } from '../../../src/node/signer/local-signer.js';
import { openBaseStore } from '../../../src/node/storage/base-store.js';
import { Folder } from '../../cli/folder.js';
import { consortium } from '../../protocol/fixtures/network.js';
import { damageBases } from '../storage/damage-bases.js';

it('a signer stops when its host asks for a damaged page, so that its next start sets the store aside', async () => {
  const { manifest, suite, secrets } = await consortium(1, 0);
  const folder = new Folder();
  const onFailure = vi.fn();
  const own = { bank: manifest.banks[0]!.id, secrets: secrets[0]!, directory: folder.at('signer') };
  const signer = await LocalSigner.open({ ...own, manifest, suite, record: 'new', anchor: null, onFailure });
  onTestFinished(() => signer.close().finally(() => folder.remove()));
  const path = folder.at('signer/epochs/bases');
  const bases = openBaseStore(path, manifest);
  const changes = { salt: new Uint8Array(32), records: [], removed: [], suspended: [] };
  const { root } = bases.empty.apply(changes).summary;
  bases.close();
  damageBases(path, 'UPDATE pages SET checksum = checksum + 1');
  const request = encode(epochRequestCodec, { type: 'base-parts', root, height: 0, indices: [0] });
  await expect(signer.call('epochs', request)).rejects.toThrow('is damaged');
  expect(onFailure).toHaveBeenCalledOnce();
});
