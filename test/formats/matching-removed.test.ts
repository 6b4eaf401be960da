// Everything that a release wrote for bilateral matching is refused with one error, which suggests no forgery.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { readConfig } from '../../src/node/service/config.js';
import { expectCurrentState } from '../../src/node/storage/state-version.js';
import { readSchemaFile } from '../../src/sources/schema-file.js';
import { verifyReceipt, verifySeal } from '../../src/verify.js';
import { build, concordat } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { unpackFolders } from './banks.js';

const RELEASE = join(import.meta.dirname, 'releases/1.0.0-rc.2');
const REMOVED = expect.objectContaining({ code: 'MATCHING_REMOVED' });
const ONE_LINE = /^[^\n]*: it is for bilateral matching, which was removed after [^\n]*\n$/;

const read = (name: string) => JSON.parse(readFileSync(join(RELEASE, `${name}.json`), 'utf8'));

function temporaryFolder(): Folder {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  return folder;
}

beforeAll(() => build());

it('a schema with matching rules is refused for them, and not for its missing key', () => {
  const schema = {
    name: 'payments',
    version: 1,
    fields: { amount: { type: 'integer' } },
    matching: { amount: 'amount' },
  };
  expect(() => parseSchema(schema)).toThrow(REMOVED);
  const folder = temporaryFolder();
  folder.write('schema.json', schema);
  expect(() => readSchemaFile(folder.at('schema.json'))).toThrow(REMOVED);
});

it.each([
  ['matching/manifest', 'shared/seal', verifySeal],
  ['shared/manifest', 'matching/pair-1', verifySeal],
  ['shared/manifest', 'matching/receipt', verifyReceipt],
])('%s with %s is neither valid nor invalid', async (manifest, document, verify) => {
  await expect(verify(read(manifest), read(document))).rejects.toThrow(REMOVED);
  const { code, stdout, stderr } = await concordat(
    RELEASE,
    'verify',
    `${document}.json`,
    '--manifest',
    `${manifest}.json`,
    '--json',
  );
  expect(code).toBe(2);
  expect(stderr).toMatch(ONE_LINE);
  expect(JSON.parse(stdout)).toMatchObject({ valid: null, code: 'MATCHING_REMOVED' });
});

describe('a node for matching', () => {
  function recordedNodes(): Folder {
    const folder = temporaryFolder();
    unpackFolders(readFileSync(join(RELEASE, 'nodes.zip')), folder.path);
    return folder;
  }

  it.each(['node check', 'node run', 'breaks list'])('is refused by `%s` in one line', async (command) => {
    const { code, stderr } = await concordat(recordedNodes().at('left'), ...command.split(' '));
    expect([code, stderr]).toEqual([2, expect.stringMatching(ONE_LINE)]);
  });

  it('has a state folder that no other node can take over', () => {
    expect(() => expectCurrentState(recordedNodes().at('left/state'))).toThrow(REMOVED);
  });

  it.each([
    { maxSurplusRows: 1 },
    { data: { source: 'rows.csv', export: 'full' } },
    { data: { source: 'rows.csv', cancelledWhere: ['state = X'] } },
  ])('is recognised by the setting %j', (setting) => {
    const folder = temporaryFolder();
    folder.write('node.json', { bank: 'left', keys: { keystore: 'keystore.json' }, ...setting });
    expect(() => readConfig(folder.at('node.json'))).toThrow(REMOVED);
  });
});
