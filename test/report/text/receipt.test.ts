import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadManifest, loadSuite } from '../../../src/protocol/index.js';
import { configurationInForce } from '../../../src/protocol/model/seal/reconfiguration-document.js';
import { describeReceipt } from '../../../src/report/text/receipt.js';
import { RELEASES } from '../../formats/releases.js';

const recorded = (name: string) =>
  JSON.parse(readFileSync(join(RELEASES.at(-1)!.folder, 'private', name), 'utf8'));

it('the description of a real node’s receipt gives the signed time of its run', async () => {
  const suite = await loadSuite();
  const genesis = await loadManifest(recorded('manifest.json'));
  const links = [recorded('successors/1.succession.json')];
  const { manifest } = configurationInForce(genesis, links, recorded('receipt.json'), suite).configuration;
  const { run } = recorded('seal.json');
  const { json, facts } = describeReceipt(manifest, recorded('receipt.json'), suite);
  expect(json).toMatchObject({ run });
  expect(facts).toContainEqual(['Run', expect.stringContaining(new Date(run).toJSON())]);
});
