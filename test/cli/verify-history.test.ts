// Histories that the conformance vectors cannot express: those with a manifest that has no table, and those of a break ledger.
import { mkdirSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { genesisChain, parentOf } from '../../src/consortium/manifest/chain.js';
import { certificateCodec } from '../../src/crypto/bls/certificate.js';
import { encode } from '../../src/crypto/encoding/encoding.js';
import { NO_TABLE } from '../../src/data/schema/schema.js';
import { Ledger } from '../../src/extensions/ledger/ledger.js';
import { checkpointDigest } from '../../src/extensions/replication/core/linear/checkpoints.js';
import { votersOf } from '../../src/extensions/replication/core/linear/context.js';
import { headerRoot } from '../../src/extensions/replication/core/state/layout.js';
import { logReconfiguration } from '../../src/extensions/replication/node/rules.js';
import { epochFolder } from '../../src/node/results/folders.js';
import { writeReconfiguration } from '../../src/node/service/reconfiguration.js';
import { manifestDocument, sealDocument } from '../../src/protocol/index.js';
import { reconfigurationDocument } from '../../src/protocol/model/seal/reconfiguration-document.js';
import type { Consortium } from '../../src/virtual/consortium.js';
import { sealOf } from '../conformance/generator/seal-builder.js';
import { aggregate, bytesOf, consortiumOf, signLink, solo, suite } from '../conformance/signing.js';
import { concordat } from './built.js';
import { Folder } from './folder.js';

const tableless = consortiumOf('tableless', 'a', { schema: NO_TABLE });
const fresh = consortiumOf('fresh', 'a', { emptyStart: true });
const other = bytesOf('other');

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
  for (const name of ['links', 'ledger']) mkdirSync(folder.at(name));
});
afterEach(() => folder.remove());

/** Writes a seal into the results. Returns its document, and the parent of the next seal. */
function writeSeal(
  consortium: Consortium,
  epoch: number,
  { parent = consortium.manifest.consortiumId, root = bytesOf('root') } = {},
) {
  const seal = sealOf(consortium, { root }, { ...genesisChain(consortium.manifest), epoch, parent });
  const document = sealDocument(consortium.manifest, seal);
  const path = epochFolder('results', epoch);
  mkdirSync(folder.at(path), { recursive: true });
  folder.write(`${path}/seal.json`, document);
  return { document, next: parentOf(epoch, seal.commit.value, root) };
}

describe('concordat verify --history', () => {
  /** Closes the log of the manifest without a table, and seals the first epoch of its successor. */
  function addTable(epoch: number): void {
    const header = {
      index: 1,
      operations: 0,
      state: other,
      audit: other,
      successor: fresh.manifest.consortiumId,
    };
    const digest = checkpointDigest(votersOf(tableless.manifest), { index: 1, root: headerRoot(header) });
    const proof = encode(certificateCodec(1), { signers: [0], signature: aggregate(tableless, [0], digest) });
    writeReconfiguration(folder.at('links'), epoch, logReconfiguration(fresh.manifest, { header, proof }));
    writeSeal(fresh, epoch);
  }

  function verify({ manifest }: Consortium) {
    folder.write('manifest.json', manifestDocument(manifest));
    return concordat(
      folder.path,
      ...'verify results --history --manifest manifest.json --successors links'.split(' '),
    );
  }

  it('accepts a consortium that began without a table', async () => {
    addTable(1);
    expect(await verify(tableless)).toMatchObject({ code: 0, stdout: expect.stringContaining('1 seal') });
  });

  it('refuses an unknown member in the link from a manifest without a table', async () => {
    addTable(1);
    folder.alter('links/1.succession.json', { isPlaceholder: true });
    expect(await verify(tableless)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('unknown member'),
    });
  });

  it('refuses seals on both sides of a manifest without a table, because nothing joins them', async () => {
    const terms = {
      predecessor: solo.manifest.consortiumId,
      epoch: 1,
      successor: tableless.manifest,
      signatures: [],
    };
    const link = reconfigurationDocument(signLink(solo, terms, [0]), writeSeal(solo, 0).document);
    writeReconfiguration(folder.at('links'), 1, link);
    addTable(2);
    expect(await verify(solo)).toMatchObject({ code: 2, stderr: expect.stringContaining('two chains') });
  });
});

describe('the audit of a break ledger, after a recovery that skipped epochs 1 and 2', () => {
  async function audit() {
    const ledger = new Ledger({
      bank: 'a',
      results: folder.at('results'),
      ledger: folder.at('ledger'),
      suite,
      manifestAt: (epoch) => (epoch < 3 ? solo : fresh).manifest,
      isSkipped: (epoch) => epoch === 1 || epoch === 2,
    });
    await ledger.refresh();
    return ledger.verify();
  }

  it.each([0, 1, 2])(
    'refuses a past that retired keys have replaced, with %i seals in the gap',
    async (unseen) => {
      function writePast(root: Uint8Array): Uint8Array {
        const { next } = writeSeal(solo, 0, { root });
        let parent = next;
        for (let epoch = 1; epoch <= unseen; epoch++) parent = writeSeal(solo, epoch, { parent }).next;
        return next;
      }
      writeSeal(fresh, 3, { parent: writePast(bytesOf('genuine')) });
      expect(await audit()).toMatchObject({ seals: 2 + unseen, missing: 0 });
      writePast(other);
      await expect(audit()).rejects.toThrow('epoch 3 does not follow');
    },
  );
});
