import { chmodSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { createKeystore, deriveSecrets, generateMnemonic } from '../../../src/crypto/public/keys.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { openBank } from '../../../src/node/bank/open-bank.js';
import { saveOprfShare } from '../../../src/node/setup/save-oprf-share.js';
import { ManifestSetup } from '../../../src/protocol/tasks/manifest-setup.js';
import { build } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { reservePort } from '../../ports.js';

const folder = new Folder();
afterAll(() => folder.remove());

const banks = ['east', 'north', 'south', 'west'];
const password = 'only for this test';
const schema = defineSchema({
  name: 'ids',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' } },
});
const keystoreOf = (bank: string): string => folder.at(`${bank}.keystore.json`);

function startSetup(bank: string): Promise<ManifestSetup> {
  const mnemonic = generateMnemonic();
  folder.write(`${bank}.keystore.json`, createKeystore(mnemonic, password, { cost: 10 }));
  chmodSync(keystoreOf(bank), 0o600);
  const terms = { name: 'Four', banks, schema, profile: 'private' as const, parameters: { delta: 30_000 } };
  return ManifestSetup.start({ ...terms, bank, secrets: deriveSecrets(mnemonic) });
}

it('a private consortium that was created from code seals an epoch with openBank', async ({
  onTestFinished,
}) => {
  build();
  const setups = await Promise.all(banks.map(startSetup));
  const keys = setups.map((setup) => setup.keys);
  const reveals = setups.map((setup) => setup.reveal(keys));
  expect(() => saveOprfShare(setups[0]!, keystoreOf('east'))).toThrow(
    expect.objectContaining({ code: 'SETUP_OUT_OF_ORDER' }),
  );
  const signatures = setups.map((setup) => setup.sign(reveals));
  for (const [i, bank] of banks.entries()) saveOprfShare(setups[i]!, keystoreOf(bank));
  const manifest = folder.write(
    'manifest.json',
    JSON.stringify(manifestDocument(setups[0]!.finish(signatures))),
  );

  const peers: Record<string, string> = {};
  for (const bank of banks) peers[bank] = `127.0.0.1:${await reservePort()}`;
  const open = async (bank: string) => {
    const config = {
      bank,
      manifest,
      keys: { keystore: keystoreOf(bank) },
      directory: folder.at(`${bank}-state`),
      results: folder.at(`${bank}-results`),
      ledger: folder.at(`${bank}-ledger`),
      listen: peers[bank]!,
      peers,
      oprfThreads: 1,
    };
    const records = () => [{ id: 7 }];
    const handle = await openBank({ config, schema, password, records, writeAheadLog: 'new' });
    onTestFinished(() => handle.close({ force: true }));
    return handle;
  };
  const handles = await Promise.all(banks.map(open));
  await Promise.all(handles.map((handle) => handle.requestEpoch()));
  const { value } = await handles[0]!.results()[Symbol.asyncIterator]().next();
  const rows = [];
  for await (const row of value!.rows!) rows.push(row);
  expect(rows).toEqual([{ id: 7n }]);
  expect(value).toMatchObject({ manifest: { profile: 'private', dryRun: false } });
});
