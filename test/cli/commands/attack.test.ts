import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/protocol/seal/documents.js';
import { consortium } from '../../protocol/fixtures/network.js';
import { concordat } from '../built.js';

const cwd = mkdtempSync(`${tmpdir()}/concordat-attack-`);
afterAll(() => rmSync(cwd, { recursive: true }));

it('refuses to attack without --staging, or with an unknown strategy or trigger', async () => {
  const manifest = manifestDocument((await consortium(4, 1)).manifest);
  const peers = Object.fromEntries([0, 1, 2, 3].map((i) => [`bank-${i}`, `127.0.0.1:${1 + i}`]));
  const node = {
    bank: 'bank-0',
    keys: { keystore: 'keystore.json' },
    listen: peers['bank-0'],
    peers,
    data: { source: 'records.csv' },
  };
  for (const [name, json] of Object.entries({ manifest, node }))
    writeFileSync(`${cwd}/${name}.json`, JSON.stringify(json));
  for (const [message, ...args] of [
    ['consortium for tests', 'silent'],
    ['consortium for tests', 'silent', '--staging=00'],
    ['no adversary', 'kind'],
    ['--trigger', 'silent', '--trigger={'],
    ['--trigger', 'silent', '--trigger={"kind":"after","received":"rumour"}'],
  ])
    expect(await concordat(cwd, 'attack', ...args)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(message!),
    });
});
