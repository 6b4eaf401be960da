// The files in version-5/ are the output of `concordat reconcile` under version 5 of the protocol.

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { verifySeal } from '../../../src/verify.js';
import { consortium } from '../fixtures/network.js';

const read = (name: string) =>
  JSON.parse(readFileSync(new URL(`version-5/${name}`, import.meta.url), 'utf8'));

it('names both versions when it refuses the manifest and seal of an earlier protocol version', async () => {
  await expect(verifySeal(read('manifest.json'), read('seal.json'))).rejects.toMatchObject({
    detail: { code: 'VERSION_UNSUPPORTED', what: 'protocol', found: 5, oldest: 10, needsUpgrade: false },
  });
});

it('refuses a seal of an earlier protocol version under a current manifest', async () => {
  const { manifest } = await consortium(4, 1);
  await expect(verifySeal(manifestDocument(manifest), read('seal.json'))).rejects.toMatchObject({
    code: 'SEAL_WRONG_CONSORTIUM',
  });
});
