// Follows "Change the manifest" in the docstring of `concordat/protocol`, with the keystores that `createConsortium` has made.
import { expect, it, onTestFinished, vi } from 'vitest';
import { keys } from '../../src/crypto/index.js';
import {
  assembleReconfiguration,
  Bank,
  ConfigurationHistory,
  loadManifest,
  loadSuite,
} from '../../src/protocol/index.js';
import { concordat } from '../cli/built.js';
import { fingerprintOptions } from '../cli/fingerprints.js';
import { Programs, SCHEMA } from '../node/lifecycle/programs.js';

const BANKS = ['a', 'b'];

it('banks with their own hosts change to a manifest that the manual commands have made', async () => {
  const programs = new Programs();
  const members = await programs.introduce(BANKS.join(''));
  await Promise.all(BANKS.map((bank) => programs.create(bank, members, { terms: { profile: 'shared' } })));
  onTestFinished(() => void vi.unstubAllEnvs());
  const run = async (line: string, bank = 'a') => {
    vi.stubEnv('CONCORDAT_PASSWORD', programs.node(bank).password);
    const { code, stderr } = await concordat(programs.at('.'), ...line.replaceAll('$BANK', bank).split(' '));
    expect(code, `${line}: ${stderr}`).toBe(0);
  };
  const keystore = '--keystore $BANK/$BANK.keystore.json';
  const filesOf = (kind: string) => BANKS.map((bank) => `${bank}/${bank}.${kind}.json`).join(' ');
  programs.write('schema.json', SCHEMA);
  for (const bank of BANKS) await run(`keygen ${keystore} --profile shared`, bank);
  await run(`manifest --schema schema.json --profile shared --delta 777 ${filesOf('pub')}`);
  const known = fingerprintOptions(programs.at('.'), filesOf('pub').split(' ')).join(' ');
  for (const bank of BANKS) await run(`reveal ${keystore} ${known} manifest.proposal.json`, bank);
  for (const bank of BANKS) await run(`sign ${keystore} manifest.proposal.json ${filesOf('reveal')}`, bank);
  await run(`manifest manifest.proposal.json ${filesOf('reveal')} ${filesOf('signature')}`);

  const suite = await loadSuite();
  const manifest = await loadManifest(JSON.parse(programs.text('a/manifest.json')));
  const successor = await loadManifest(JSON.parse(programs.text('manifest.json')));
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
