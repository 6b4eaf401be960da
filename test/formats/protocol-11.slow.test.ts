// The files in protocol-11/ are those that release 1.0.0-rc.5 recorded: signed documents, and one node's folder and backup.

import { cpSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { verifyReceipt, verifySeal } from '../../src/verify.js';
import { concordat, refusal } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { openBanks, unpackFolders } from './banks.js';
import { RELEASES } from './releases.js';

const folder = new Folder();
afterAll(() => folder.remove());
cpSync(join(import.meta.dirname, 'protocol-11'), folder.path, { recursive: true });
cpSync(join(RELEASES[0]!.folder, 'shared'), folder.at('new'), { recursive: true });
unpackFolders(readFileSync(folder.at('nodes.zip')), folder.path);

/** Lists every path, with the time of its last change. */
const listing = () =>
  readdirSync(folder.path, { recursive: true, encoding: 'utf8' }).map(
    (name) => `${name} ${statSync(folder.at(name)).mtimeMs}`,
  );

describe('the files of protocol 11 stay untouched, and', () => {
  const before = listing();
  afterEach(() => expect(listing()).toEqual(before));

  it.each([
    'verify --manifest manifest.json seal.json',
    'verify --manifest manifest.json receipt.json --successors successors --receipt',
    'verify --manifest manifest.json decision.json --decision',
    'verify --manifest manifest.json audit.json --successors successors --audit',
    'verify --manifest west/manifest.json --history west/results',
    'verify --manifest new/manifest.json new/seal.json --successors successors',
    'node --config west/node.json',
    'node --config west/node.json --log lost',
    'node check --config west/node.json',
    'node change --config west/node.json --protocol 12',
    'node recover --config west/node.json',
    'node backup backup.tar.gz --config west/node.json',
    'node restore backup.tar.gz --out restored',
    'export --config west/node.json --out table',
    'receipt west/results/000000 --manifest west/manifest.json --key 1 --out row.json',
    'breaks list --config west/node.json',
    'breaks verify --config west/node.json',
    'log verify west/state/from-0 --manifest west/manifest.json --bank west',
  ])('are of an unknown version to `%s`', async (line) => {
    const { code, stderr } = await concordat(folder.path, ...line.split(' '));
    expect(stderr).toMatch(
      /version \d+, and this release reads (version \d+|versions 12 to 15): that version was never published/,
    );
    expect(code).toBe(2);
  });

  it('are of an unknown version to the library', async () => {
    const manifest = folder.json('manifest.json');
    const detail = {
      code: 'VERSION_UNSUPPORTED',
      what: 'protocol',
      found: 11,
      oldest: 12,
      needsUpgrade: false,
    };
    await expect(verifySeal(manifest, folder.json('seal.json'))).rejects.toMatchObject({ detail });
    await expect(verifyReceipt(manifest, folder.json('receipt.json'))).rejects.toMatchObject({
      code: detail.code,
    });
    await expect(openBanks(folder.path, ['west'], () => [])).rejects.toThrow('it has protocol version 11');
  });

  it('include a seal that belongs to no current manifest', async () => {
    const run = await concordat(folder.path, 'verify', '--manifest', 'new/manifest.json', 'seal.json');
    expect(refusal(run, 1)).toContain('belongs to another manifest');
  });
});
