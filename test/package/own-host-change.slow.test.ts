// Follows "Change the manifest" in the docstring of `concordat/protocol`, with the keystores that `createConsortium` has made.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { keys } from '../../src/crypto/index.js';
import {
  assembleReconfiguration,
  Bank,
  ConfigurationHistory,
  loadManifest,
  loadSuite,
} from '../../src/protocol/index.js';
import { Programs } from '../node/lifecycle/programs.js';

const BANKS = ['a', 'b'];

it('banks with their own hosts change to a manifest that they have made in new folders', async () => {
  const programs = new Programs();
  const members = await programs.introduce(BANKS.join(''));
  await Promise.all(BANKS.map((bank) => programs.create(bank, members, { terms: { profile: 'shared' } })));
  const createSuccessor = (bank: string) => {
    const [folder, keystore] = [programs.at(`next-${bank}`), `${bank}.keystore.json`];
    cpSync(programs.at(`${bank}/${keystore}`), join(folder, keystore));
    return programs.create(bank, members, {
      folder,
      attempt: 'next',
      terms: { profile: 'shared', delta: 777 },
    });
  };
  await Promise.all(BANKS.map(createSuccessor));

  const suite = await loadSuite();
  const manifest = await loadManifest(JSON.parse(programs.text('a/manifest.json')));
  const successor = await loadManifest(JSON.parse(programs.text('next-a/manifest.json')));
  const secrets = BANKS.map((bank) =>
    keys.openKeystore(programs.text(`${bank}/${bank}.keystore.json`), programs.node(bank).password),
  );
  const signatures = secrets.flatMap((own, index) =>
    new Bank({ manifest, index, secrets: own, suite })
      .step({ type: 'reconfigure', epoch: 0, successor })
      .output.flatMap((each) => (each.type === 'reconfiguration-signed' ? [each.signed] : [])),
  );
  const history = new ConfigurationHistory(manifest, suite);
  history.reconfigure(assembleReconfiguration(manifest, successor, history.chain, signatures, suite));
  expect(history.manifest.parameters.delta).toBe(777);
  const next = { manifest: history.manifest, chain: history.chain, index: 0, secrets: secrets[0]!, suite };
  expect(() => new Bank(next)).not.toThrow();
});
